import { colours } from "./colour.js";
import { open } from "./frames.js";
import { estimate } from "./network.js";

const find = (id) => document.getElementById(id);
const networks = await (await fetch("networks.json")).json(); // [{name, file, size: [height, width]}]
const HINT = find("vector").textContent;
let source = null, shown = null, asked = 0;

for (const { name } of networks) find("network").add(new Option(name));
find("choice").hidden = networks.length < 2;

function say(text, wrong = false) {
  find("status").textContent = text;
  find("status").classList.toggle("wrong", wrong);
}

async function take(files) {
  if (!files.length) return;
  try {
    say("Reading …");
    source = await open([...files]);
    find("time").max = source.duration;
    find("time").value = 0;
    find("moment").hidden = !source.duration;
    await show();
  } catch (error) {
    say(error.message, true);
  }
}

async function show() {
  const number = ++asked, seconds = Number(find("time").value);
  find("seconds").textContent = `${seconds.toFixed(2)} s`;
  const pair = await source.pair(seconds);
  if (number !== asked) return; // a later moment is asked for
  pair.forEach((frame, index) => paint(`frame${index + 1}`, frame.width, frame.height, (context) => context.drawImage(frame, 0, 0)));
  find("tools").hidden = find("pictures").hidden = false;
  say("Computing the flow; the first time takes longer …");
  await new Promise((resolve) => setTimeout(resolve, 20)); // lets the browser show that
  const { name, file, size } = networks[find("network").selectedIndex];
  const { flow, time } = await estimate(file, size, ...pair);
  if (number !== asked) return;
  find("vector").textContent = HINT;
  shown = { flow, width: pair[0].width, height: pair[0].height };
  paint("flow", shown.width, shown.height, (context) => context.putImageData(colours(flow, shown.width, shown.height), 0, 0));
  say(`${name}: ${(time / 1000).toFixed(2)} s for this pair of ${shown.width}×${shown.height}, on this computer.`);
  document.body.dataset.done = number;
}

function paint(id, width, height, draw) {
  const canvas = find(id);
  [canvas.width, canvas.height] = [width, height];
  draw(canvas.getContext("2d"));
}

function download(name, content) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(content);
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 1000);
}

const again = () => source && show().catch((error) => say(error.message, true));
find("files").addEventListener("change", (event) => take(event.target.files));
find("time").addEventListener("change", again);
find("network").addEventListener("change", again);
for (const kind of ["dragover", "dragleave", "drop"]) {
  document.addEventListener(kind, (event) => {
    event.preventDefault();
    find("drop").classList.toggle("over", kind === "dragover");
    if (kind === "drop") take(event.dataTransfer.files);
  });
}
find("flow").addEventListener("pointermove", (event) => {
  if (!shown) return;
  const box = event.target.getBoundingClientRect();
  const x = Math.min(Math.floor(((event.clientX - box.left) / box.width) * shown.width), shown.width - 1);
  const y = Math.min(Math.floor(((event.clientY - box.top) / box.height) * shown.height), shown.height - 1);
  const [dx, dy] = shown.flow.subarray(2 * (y * shown.width + x));
  find("vector").textContent = `(${x}, ${y}) moves by ${dx.toFixed(1)}, ${dy.toFixed(1)} px`;
});
find("flo").addEventListener("click", () => {
  if (!shown) return;
  const head = new ArrayBuffer(12), view = new DataView(head);
  view.setFloat32(0, 202021.25, true);
  view.setInt32(4, shown.width, true);
  view.setInt32(8, shown.height, true);
  download("flow.flo", new Blob([head, shown.flow]));
});
find("png").addEventListener("click", () => find("flow").toBlob((content) => download("flow.png", content)));
document.body.dataset.ready = "yes";
take(find("files").files); // chosen while the page was loading
