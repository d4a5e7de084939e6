import { openCamera } from "./camera.js";
import { colours, typicalSpeed } from "./colour.js";
import { open } from "./frames.js";

const SCALE_MEMORY = 0.95; // of the speed that has full colour, from one of a camera's pairs to the next

const find = (id) => document.getElementById(id);
const networks = await (await fetch("networks.json")).json(); // [{name, preset or weights or file, size: [height, width], bins}]
const kindOf = (network) => (network.file ? "network" : "preset"); // by ONNX Runtime, or by the core
const chosen = () => networks[find("network").selectedIndex];
const HINT = find("vector").textContent, START = find("camera").textContent;
const runners = {};
let source = null, camera = null, shown = null, asked = 0;

for (const kind of new Set(networks.map(kindOf))) {
  runners[kind] = await import(`./${kind}.js`);
  await runners[kind].ready;
  find(`by-${kind}`).hidden = false;
}
for (const { name } of networks) find("network").add(new Option(name));
find("choice").hidden = networks.length < 2;
find("camera").hidden = kindOf(chosen()) === "network";
if (!runners.network) find("kind").textContent = "Speed";

function say(text, wrong = false) {
  find("status").textContent = text;
  find("status").classList.toggle("wrong", wrong);
}

const complain = (error) => say(error.message, true);

async function take(files) {
  if (!files.length) return;
  stopCamera();
  asked++;
  say("Reading …");
  source = await open([...files], networks.some((network) => network.bins));
  find("time").max = source.duration;
  find("time").value = 0;
  find("moment").hidden = !source.duration;
  find("pictures").classList.remove("camera");
  await show();
}

async function show() {
  const number = ++asked, seconds = Number(find("time").value);
  find("seconds").textContent = `${seconds.toFixed(2)} s`;
  const pair = await source.pair(seconds);
  if (number !== asked) return; // a later moment is asked for
  showFrames(pair);
  say("Computing the flow; the first time takes longer …");
  await new Promise((resolve) => setTimeout(resolve, 20)); // lets the browser show that
  await showFlow(pair, number);
}

function showFrames(pair) {
  pair.forEach((frame, index) => paint(`frame${index + 1}`, frame.width, frame.height, (context) => context.drawImage(frame, 0, 0)));
  find("tools").hidden = find("pictures").hidden = false;
}

// Whether it is shown: not if another pair is asked for meanwhile. `least`: of the speed that has full colour.
async function showFlow(pair, number, least = 0) {
  const network = chosen(), { width, height } = pair[0];
  const { flow, time } = await runners[kindOf(network)].estimate(network, ...pair);
  if (number !== asked) return false;
  find("vector").textContent = HINT;
  shown = { flow, width, height, largest: Math.max(typicalSpeed(flow), least) };
  paint("flow", width, height, (context) => context.putImageData(colours(flow, width, height, shown.largest), 0, 0));
  const took = time < 1000 ? `${time.toFixed(0)} ms` : `${(time / 1000).toFixed(2)} s`;
  say(`${network.name}: ${took} for this pair of ${width}×${height}, on this computer.`);
  document.body.dataset.done = number;
  return true;
}

// Pair after pair until the camera is stopped; frames that come while one is computed are left out.
async function watch() {
  const number = ++asked;
  say("Waiting for the camera …");
  const own = await openCamera(chosen().size);
  if (number !== asked) return own.stop();
  camera = own;
  find("camera").textContent = "Stop the camera";
  try {
    for (let pair, least = 0; (pair = await own.next()); least = SCALE_MEMORY * shown.largest) {
      if (!(await showFlow(pair, ++asked, least))) break;
      const kept = pair;
      source = { duration: 0, pair: async () => kept };
      find("moment").hidden = true;
      find("pictures").classList.add("camera");
      showFrames(pair);
    }
    if (camera === own) say("The camera has stopped sending frames; connect it and start it again.", true);
  } finally {
    if (camera === own) stopCamera();
  }
}

function stopCamera() {
  camera?.stop();
  camera = null;
  find("camera").textContent = START;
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

const again = () => source && !camera && show().catch(complain);
find("files").addEventListener("change", (event) => take(event.target.files).catch(complain));
find("time").addEventListener("change", again);
find("network").addEventListener("change", () => {
  find("camera").hidden = kindOf(chosen()) === "network"; // a network takes seconds
  if (find("camera").hidden) stopCamera();
  again();
});
find("camera").addEventListener("click", () => (camera ? stopCamera() : watch().catch(complain)));
for (const kind of ["dragover", "dragleave", "drop"]) {
  document.addEventListener(kind, (event) => {
    event.preventDefault();
    find("drop").classList.toggle("over", kind === "dragover");
    if (kind === "drop") take(event.dataTransfer.files).catch(complain);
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
take(find("files").files).catch(complain); // chosen while the page was loading
