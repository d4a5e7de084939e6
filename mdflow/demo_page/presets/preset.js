// A preset or a .mdflow file in a worker, so that the page answers while it computes.

const worker = new Worker(new URL("worker.js", import.meta.url));
const waiting = []; // the worker answers in turn
const answer = () => new Promise((resolve, reject) => waiting.push({ resolve, reject }));
let broken = null;

worker.onmessage = ({ data }) => (data.error ? waiting.shift().reject(new Error(data.error)) : waiting.shift().resolve(data));
worker.onerror = (event) => {
  broken = new Error(event.message ?? "worker.js did not load");
  for (const { reject } of waiting.splice(0)) reject(broken);
};

// Its first answer says that it has the module.
export const ready = answer();

// The flow of two canvases: x and y of each pixel in turn; and the preset's milliseconds.
export async function estimate({ preset, weights = "presets.mdflow" }, frame1, frame2) {
  if (broken) throw broken;
  const { width, height } = frame1;
  const frames = [frame1, frame2].map((frame) => frame.getContext("2d").getImageData(0, 0, width, height).data);
  worker.postMessage({ preset, weights, width, height, frames }, frames.map((pixels) => pixels.buffer));
  return answer();
}
