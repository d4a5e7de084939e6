"""The page in a browser: only what is where, and what calls what; the work is the desk's (needs the extra demo)."""

import time
from collections.abc import Callable, Iterator
from functools import partial
from html import escape
from pathlib import Path
from typing import Any

import gradio
from starlette.middleware import Middleware

from mdflow.demo_page.desk import Desk, Dropped, Networks, Wish, made_up_images
from mdflow.demo_page.guard import LOOPBACK, Guard
from mdflow.demo_page.upload import check_size
from mdflow.demo_page.viewing import Viewing
from mdflow.errors import InputError
from mdflow.system.stopping import stop_signal

VIEWER = Path(__file__).parent / "viewer"
NOTHING = "nothing"
SIDES = [256, 384, 512, 768, 1024]
SECONDS_BETWEEN_VIEWS = 0.7
KEEP_SECONDS = 3600
GREETING = "# mdflow\nOptical flow of your own video: drop a video or images and choose a network."
STYLE = """
.gradio-container { max-width: 1500px !important; }
#message { flex-grow: 0 !important; gap: 4px; }
#message > :not(:has(p)) { display: none; }
#message p, #names p { margin: 0 2px; overflow-wrap: anywhere; }
#message .wrong { padding: 10px 14px; border-radius: 8px; border-left: 4px solid #dc2626; background: #dc262614; }
footer { display: none !important; }
"""
SYSTEM = ("ui-sans-serif", "system-ui", "sans-serif")


class Page:
    """The controls, and what happens when something is dropped, chosen or pressed. `blocks` is what Gradio serves."""

    def __init__(self, desk: Desk) -> None:
        self.desk = desk
        # Gradio would ask its makers' server for news and tell it of the launch.
        self.blocks = gradio.Blocks(title="mdflow", analytics_enabled=False, delete_cache=(KEEP_SECONDS, KEEP_SECONDS))
        with self.blocks:
            gradio.Markdown(GREETING)
            with gradio.Row():
                with gradio.Column(scale=1, min_width=290):
                    self.make_controls(list(desk.networks), desk.limits.frames)
                with gradio.Column(scale=4, min_width=480):
                    # Two lines, so that the progress of a run does not replace the refusal of another file.
                    with gradio.Column(elem_id="message"):
                        self.refusal, self.message = gradio.HTML("", padding=False), gradio.HTML("", padding=False)
                    self.viewer = make_viewer(desk.limits.megabytes)
            self.wire()

    def make_controls(self, names: list[str], frames: int) -> None:
        """The left column."""
        self.files = gradio.File(label="Video or images", file_count="multiple", height=170, elem_id="files")
        self.names = gradio.HTML("", elem_id="names")
        self.swap = gradio.Button("Swap the frames", size="sm", visible=False, elem_id="swap")
        with gradio.Row():
            self.start = gradio.Button("Show the flow", variant="primary", scale=2, min_width=160, elem_id="start")
            self.stop = gradio.Button("Stop", min_width=80, elem_id="stop")
        self.sample = gradio.Button("Try a synthetic scene", size="sm", elem_id="sample")
        with gradio.Group():
            self.network = gradio.Dropdown(names, value=names[0], label="Network", elem_id="network")
            self.other = gradio.Dropdown([NOTHING, *names], value=NOTHING, label="Compare with", elem_id="other")
        with gradio.Accordion("Frames and size", open=False):
            self.first = gradio.Number(0, label="First frame", precision=0, minimum=0, elem_id="first")
            self.count = gradio.Slider(2, frames, min(Wish.count, frames), step=1, label="Frames", elem_id="count")
            self.longest = gradio.Dropdown(SIDES, value=Wish.longest, label="Longest side in pixels", elem_id="longest")
        with gradio.Accordion("Your own weights", open=False):
            self.weights = gradio.File(label="A .safetensors file of mdflow", height=130, elem_id="weights")

    def wire(self) -> None:
        """Say which control calls which method."""
        dropped = gradio.State(Dropped(), time_to_live=KEEP_SECONDS)
        brought = gradio.State({}, time_to_live=KEEP_SECONDS)
        shown = gradio.State(None, time_to_live=KEEP_SECONDS, delete_callback=self.desk.forget)
        # Private: the page is for people, and offers programs no interface.
        quiet: dict[str, Any] = {"api_visibility": "private", "show_progress": "hidden"}
        # A box that holds a file takes no drop, so each is emptied as soon as its files have arrived.
        held = [dropped, shown]
        taken = [self.files, self.refusal, self.message, *held, self.names, self.swap, self.viewer, self.first]
        self.files.upload(self.take_files, [*held, self.files], taken, **quiet)
        made_up = self.sample.click(self.take_scene, held, taken, **quiet)
        swapped = self.swap.click(self.take_swapped, held, taken, **quiet)
        wish = [dropped, self.network, self.other, self.first, self.count, self.longest, brought, shown]
        # By default Gradio drops a press while the run before it ends its last pair.
        starts = partial(self.start.click, trigger_mode="multiple"), made_up.then, swapped.then
        result = [self.viewer, self.refusal, self.message, shown]
        running = [start(self.show_flow, wish, result, concurrency_id="flow", **quiet) for start in starts]
        self.stop.click(lambda: say("Stopped. Finished pairs are kept."), None, self.message, cancels=running, **quiet)
        self.viewer.too_large(self.refuse_large, None, self.refusal, **quiet)
        changed = [self.weights, self.network, self.other, brought, self.refusal, self.message]
        self.weights.upload(self.bring_weights, [self.weights, brought], changed, **quiet)

    def take_files(self, dropped: Dropped, shown: Viewing | None, files: list[str] | None) -> tuple:
        """`take` of a drop."""
        return self.take(self.desk.drop, dropped, shown, [Path(file) for file in files or []])

    def take_scene(self, dropped: Dropped, shown: Viewing | None) -> tuple:
        """`take` of a synthetic scene."""
        return self.take(self.desk.take, dropped, shown, made_up_images(self.desk.folder / "scene"))

    def take_swapped(self, dropped: Dropped, shown: Viewing | None) -> tuple:
        """`take` of the input in the other order."""
        return self.take(self.desk.take, dropped, shown, dropped.paths[::-1])

    def take(
        self, way: Callable[[Dropped, list[Path]], str], dropped: Dropped, shown: Viewing | None, files: list[Path]
    ) -> tuple:
        """The emptied box, both lines, the input, the view, the names, the button that swaps, the viewer, First frame.

        A new input clears the result and the first frame of the one before. A refusal changes only its own line.
        """
        first = 0 if dropped.paths else gradio.skip()
        try:
            message = say(way(dropped, files))
        except InputError as error:
            return None, say_error(error), gradio.skip(), dropped, *[gradio.skip()] * 5
        self.desk.forget(shown)
        paths = dropped.paths
        labels = {1: ["Input"], 2: ["Frame 1", "Frame 2"]}.get(len(paths), ["First", "Last"])
        names = [f"{label}: {path.name}" for label, path in zip(labels, paths[:1] + paths[-1:], strict=False)]
        swap = gradio.update(visible=len(paths) == 2)
        return None, "", message, dropped, None, "".join(map(say, names)), swap, without_result(), first

    def refuse_large(self, event: gradio.EventData) -> str:
        """The refusal when the browser held a file back."""
        try:
            check_size(event.name, event.megabytes, self.desk.limits)
        except InputError as error:
            return say_error(error)
        return say("")

    def bring_weights(self, path: str, brought: Networks) -> tuple:
        """The emptied box, both lists of networks, all that the person brought, and both lines."""
        try:
            name, network = self.desk.bring(Path(path), brought)
        except InputError as error:
            return None, *[gradio.skip()] * 3, say_error(error), gradio.skip()
        brought = {**brought, name: network}
        names = [*self.desk.networks, *brought]
        lists = gradio.update(choices=names, value=name), gradio.update(choices=[NOTHING, *names])
        form = f"in its preset {speed}" if (speed := network._setup.preset.speed) else "without a preset"
        return None, *lists, brought, "", say(f"{name}: chosen as the network. It runs {form}.")

    def show_flow(
        self,
        dropped: Dropped,
        network: str,
        other: str,
        first: float | None,
        count: float,
        longest: int,
        brought: Networks,
        shown: Viewing | None,
    ) -> Iterator[tuple]:
        """The viewer's value, both lines and the view, again and again while pairs are added.

        What is `shown` stays until the first new pair replaces it, so a refused run leaves it as it is.
        A new input ends the run.
        """
        networks = [network] if other in (NOTHING, network) else [network, other]
        wish = Wish(dropped.paths, networks, int(first or 0), int(count), int(longest))
        yield gradio.skip(), "", say("Reading the frames ..."), shown
        view, started, told = None, time.monotonic(), -SECONDS_BETWEEN_VIEWS
        try:
            for view in self.desk.look(wish, brought):
                if dropped.paths is not wish.paths:
                    break
                seconds = time.monotonic() - started
                if view.finished or seconds - told >= SECONDS_BETWEEN_VIEWS:
                    told = seconds
                    yield address(view), gradio.skip(), say(progress(view, seconds)), view
                    self.desk.forget(shown)
        except InputError as error:
            yield address(view) if view else gradio.skip(), say_error(error), "", view or shown
        if dropped.paths is not wish.paths:
            # The last pair may have reached the page after the new input did. Its files go with the next result.
            yield without_result(), gradio.skip(), say(dropped.sentence), view


def without_result() -> dict[str, float]:
    """The viewer's value for a new input. It differs each time, so that the viewer learns of each."""
    return {"input": time.monotonic()}


def make_viewer(megabytes: int) -> gradio.HTML:
    """The viewer of the folder viewer, fed by its value; it also stops files above that size before they are sent."""
    nothing = "The frames, their flow, occlusion and confidence will appear here."
    return gradio.HTML(
        value={},
        html_template=f'<div class="stage"><div class="nothing">{nothing}</div></div>',
        css_template=(VIEWER / "viewer.css").read_text(encoding="utf-8"),
        js_on_load=(VIEWER / "viewer.js").read_text(encoding="utf-8"),
        apply_default_css=False,
        elem_id="viewer",
        megabytes=megabytes,
    )


def say(text: str) -> str:
    """A line of plain text as HTML: a file's name must not be taken for mark-up."""
    return f"<p>{escape(text)}</p>"


def say_error(error: InputError) -> str:
    """The line with the sentence of an error."""
    return f'<div class="wrong">{say(str(error))}</div>'


def address(view: Viewing) -> dict:
    """What the viewer shows, and where the server has its files (relative, so that a proxy may add a path)."""
    return {**view.describe(), "files": f"gradio_api/file={view.folder}"}


def progress(view: Viewing, seconds: float) -> str:
    """A sentence on how far it is."""
    done = len(view.pairs)
    if view.finished:
        return f"{done} pair(s) in {seconds:.0f} s."
    return f"Pair {done} of {view.total} ..."


def serve(desk: Desk, host: str, port: int | None) -> None:
    """Answer browsers until interrupted; InputError when the address cannot be used."""
    page = Page(desk).blocks
    url = launch(page, desk, host, port)
    print(f"The page is at {url} (press Ctrl+C to stop).", flush=True)
    if host not in LOOPBACK:
        print("Anyone who can reach this machine over the network can use it.", flush=True)
    # Asked to end (SIGTERM) it ends as by Ctrl+C: what was uploaded is removed.
    with stop_signal() as asked_to_stop:
        while not asked_to_stop():
            time.sleep(0.2)
    page.close(verbose=False)


def launch(page: gradio.Blocks, desk: Desk, host: str, port: int | None) -> str:
    """Start the server in a thread of its own and return the page's address."""
    guard = Middleware(Guard, folder=desk.folder, local=host in LOOPBACK)
    theme = gradio.themes.Soft(
        font=[gradio.themes.Font(name) for name in SYSTEM], font_mono=gradio.themes.Font("monospace")
    )
    try:
        _, url, _ = page.queue(default_concurrency_limit=1).launch(
            server_name=host,
            server_port=port,
            share=False,
            prevent_thread_lock=True,
            quiet=True,
            show_error=True,
            inbrowser=False,
            ssr_mode=False,
            mcp_server=False,
            enable_monitoring=False,
            run_history=False,
            pwa=False,
            footer_links=[],
            allowed_paths=[str(desk.folder)],
            max_file_size=f"{desk.limits.megabytes}mb",
            app_kwargs={"middleware": [guard]},
            theme=theme,
            css=STYLE,
        )
    except OSError as error:
        at = f"{host}:{port}" if port else host
        raise InputError(f"The page cannot be served at {at}: {error}; choose another --port or --host.") from error
    return url
