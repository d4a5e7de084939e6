import { openCamera } from "./camera.js";
import { colours, typicalSpeed, wheel } from "./colour.js";
import { isImage, open, still } from "./frames.js";

const SCALE_MEMORY = 0.95; // of the speed that has full colour, from one of a camera's pairs to the next
const FROM_CAMERA = ["camera", "camera"];
const TIME_TO_READ = 8000; // milliseconds for which a camera's figures do not replace an error
const WHEEL = 160; // pixels a side, twice as many as are shown

const find = (id) => document.getElementById(id);
const networks = await (await fetch("networks.json")).json(); // [{name, preset or weights or file, size: [height, width], bins}]
const kindOf = (network) => (network.file ? "network" : "preset"); // by ONNX Runtime, or by the core
const chosen = () => networks[find("network").selectedIndex];
const HINT = find("vector").textContent, START = find("camera").textContent;
const runners = {};
let source = null, camera = null, shown = null, shownSeconds = 0, asked = 0;
let waiting = null; // a single image as `open` gave it, until the second one is dropped
let reading = Promise.resolve(); // single images are opened in the order in which they came
let drops = 0, taken = 0; // how many inputs were offered, and the number of the last one that was accepted
let complained = -Infinity; // when the last error was shown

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

function complain(error) {
  complained = performance.now();
  say(error.message, true);
}

// New files replace the input, unless they are refused.
async function take(dropped) {
  if (!dropped.length) return;
  const number = ++drops, files = [...dropped].sort((a, b) => a.name.localeCompare(b.name, undefined, { numeric: true }));
  say("Reading …");
  const read = () => open(files, networks.some((network) => network.bins)).then(joinWaiting);
  const opened = await (files.length === 1 && isImage(files[0]) ? (reading = reading.then(read, read)) : read());
  if (number < taken) return;
  taken = number;
  stopCamera();
  await show(opened, 0);
}

// A single image is frame 2 of the one that waits, if both have one size. Otherwise it waits itself.
function joinWaiting(opened) {
  const first = waiting;
  waiting = null;
  if (!opened.single) return opened;
  if (first?.single.whole === opened.single.whole) return still([first.single, opened.single], [first.name, opened.name]);
  waiting = opened;
  if (!first) throw new Error("Expected two images or one video, got 1 file. If it is the first image, drop the second one.");
  throw new Error(`${first.name} has ${first.single.whole}, and ${opened.name} has ${opened.single.whole}. Both images must `
    + `have the same size, so ${opened.name} is frame 1 now; drop the second one.`);
}

// What is shown stays until the new flow is there, so an input that is refused leaves it as it is.
async function show(input, seconds) {
  const number = ++asked, pair = await input.pair(seconds);
  if (number !== asked) return; // a later moment is asked for
  say("Computing the flow; the first time takes longer …");
  await new Promise((resolve) => setTimeout(resolve, 20)); // lets the browser show that
  if (await showFlow(pair, number)) showFrames(input, pair, seconds);
}

function showFrames(input, pair, seconds = 0) {
  [source, shownSeconds] = [input, seconds];
  pair.forEach((frame, index) => {
    paint(`frame${index + 1}`, frame.width, frame.height, (context) => context.drawImage(frame, 0, 0));
    find(`name${index + 1}`).textContent = input.names[index];
  });
  Object.assign(find("time"), { max: input.duration, value: seconds });
  find("seconds").textContent = `${seconds.toFixed(2)} s`;
  find("moment").hidden = !input.duration;
  find("swap").hidden = Boolean(input.duration) || input.names === FROM_CAMERA;
  find("tools").hidden = find("pictures").hidden = false;
  document.body.classList.add("shows");
  document.body.style.setProperty("--aspect", pair[0].width / pair[0].height);
}

// Whether it is shown: not if another pair is asked for meanwhile. `least`: of the speed that has full colour.
async function showFlow(pair, number, least = 0) {
  const network = chosen(), { width, height } = pair[0];
  const { flow, time, seen } = await runners[kindOf(network)].estimate(network, ...pair);
  if (number !== asked) return false;
  find("vector").textContent = HINT;
  shown = { flow, width, height, largest: Math.max(typicalSpeed(flow), least) };
  paint("flow", width, height, (context) => context.putImageData(colours(flow, width, height, shown.largest), 0, 0));
  find("largest").textContent = shown.largest.toFixed(1);
  find("shrunk").textContent = shrinking(pair[0], seen);
  const took = time < 1000 ? `${time.toFixed(0)} ms` : `${(time / 1000).toFixed(2)} s`;
  const keepsError = camera && performance.now() - complained < TIME_TO_READ;
  if (!keepsError) say(`${network.name}: ${took} for this pair of ${width}×${height}, on this computer.`);
  document.body.dataset.done = number;
  return true;
}

// What there is to say of a frame's size. `seen`: the width and height at which an ONNX network saw it.
function shrinking({ whole, width, height }, seen) {
  const size = `${width}×${height}`, sentences = [];
  if (whole !== size) sentences.push(`The frames were shrunk from ${whole} to ${size}; shown and saved vectors are in these pixels.`);
  if (seen?.[0] < width) sentences.push(`The network saw the frames shrunk to ${seen.join("×")}, and its flow was enlarged.`);
  return sentences.join(" ");
}

async function swap() {
  const [frame1, frame2] = await source.pair(0), [name1, name2] = source.names;
  await show(still([frame2, frame1], [name2, name1]), 0);
}

// Pair after pair until the camera is stopped; frames that come while one is computed are left out.
async function watch() {
  const number = ++asked;
  [taken, complained] = [++drops, -Infinity];
  say("Waiting for the camera …");
  const own = await openCamera(chosen().size);
  if (number !== asked) return own.stop();
  camera = own;
  find("camera").textContent = "Stop the camera";
  try {
    for (let pair, least = 0; (pair = await own.next()); least = SCALE_MEMORY * shown.largest) {
      if (!(await showFlow(pair, ++asked, least))) break;
      showFrames(still(pair, FROM_CAMERA), pair);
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

function again() {
  if (!source || camera) return;
  show(source, Number(find("time").value)).catch((error) => {
    find("time").value = shownSeconds;
    complain(error);
  });
}
function takeChosen() {
  const files = [...find("files").files];
  find("files").value = ""; // or the same files could not be chosen again
  take(files).catch(complain);
}
find("files").addEventListener("change", takeChosen);
find("swap").addEventListener("click", () => swap().catch(complain));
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
function showVector(event) {
  if (!shown) return;
  const box = event.target.getBoundingClientRect();
  const place = (share, length) => Math.min(Math.max(Math.floor(share * length), 0), length - 1);
  const x = place((event.clientX - box.left) / box.width, shown.width);
  const y = place((event.clientY - box.top) / box.height, shown.height);
  const [dx, dy] = shown.flow.subarray(2 * (y * shown.width + x));
  find("vector").textContent = `(${x}, ${y}) moves by ${dx.toFixed(1)}, ${dy.toFixed(1)} px`;
}
find("flow").addEventListener("pointermove", showVector);
find("flow").addEventListener("pointerdown", showVector); // a tap moves no pointer
find("flo").addEventListener("click", () => {
  if (!shown) return;
  const head = new ArrayBuffer(12), view = new DataView(head);
  view.setFloat32(0, 202021.25, true);
  view.setInt32(4, shown.width, true);
  view.setInt32(8, shown.height, true);
  download("flow.flo", new Blob([head, shown.flow]));
});
find("png").addEventListener("click", () => find("flow").toBlob((content) => download("flow.png", content)));
paint("wheel", WHEEL, WHEEL, (context) => context.putImageData(wheel(WHEEL), 0, 0));
document.body.dataset.ready = "yes";
takeChosen(); // chosen while the page was loading
