// A network's ONNX file in ONNX Runtime: frames of any size in, their flow out.

import * as ort from "./ort.wasm.min.js";

const beside = (name) => new URL(name, import.meta.url).href;
ort.env.wasm.wasmPaths = { mjs: beside("ort-wasm-simd-threaded.js"), wasm: beside("ort-wasm-simd-threaded.wasm") };
ort.env.wasm.numThreads = 1; // more need headers that a plain web server does not send

const sessions = new Map();

async function session(file) {
  if (!sessions.has(file)) sessions.set(file, await ort.InferenceSession.create(file));
  return sessions.get(file);
}

// The frame in the middle of the size that the file takes, as (1,3,H,W); a stretched copy lies around it.
function planes(frame, place) {
  const canvas = new OffscreenCanvas(place.width, place.height);
  const context = canvas.getContext("2d", { willReadFrequently: true });
  context.drawImage(frame, 0, 0, place.width, place.height);
  context.drawImage(frame, place.left, place.top, place.inner[0], place.inner[1]);
  const { data } = context.getImageData(0, 0, place.width, place.height);
  const pixels = place.width * place.height, result = new Uint8Array(3 * pixels);
  for (let i = 0; i < pixels; i++) for (let c = 0; c < 3; c++) result[c * pixels + i] = data[4 * i + c];
  return new ort.Tensor("uint8", result, [1, 3, place.height, place.width]);
}

function placeIn([height, width], frame) {
  const scale = Math.min(width / frame.width, height / frame.height);
  const inner = [frame.width, frame.height].map((side) => Math.max(Math.round(side * scale), 1));
  return { width, height, inner, left: (width - inner[0]) >> 1, top: (height - inner[1]) >> 1 };
}

// The flow at the frames' size and in their pixels: x and y of each pixel in turn; the network's milliseconds;
// and the width and height at which the network saw the frames.
export async function estimate({ file, size }, frame1, frame2) {
  const place = placeIn(size, frame1);
  const run = await session(file);
  const begin = performance.now();
  const { flow } = await run.run({ image1: planes(frame1, place), image2: planes(frame2, place) });
  const time = performance.now() - begin;
  return { flow: enlarged(flow.data, place, frame1.width, frame1.height), time, seen: place.inner };
}

function enlarged(data, { width, height, inner, left, top }, outWidth, outHeight) {
  const result = new Float32Array(2 * outWidth * outHeight), plane = width * height;
  const scale = [outWidth / inner[0], outHeight / inner[1]];
  const clamp = (value, most) => Math.min(Math.max(value, 0), most);
  for (let row = 0, out = 0; row < outHeight; row++) {
    const y = clamp((row + 0.5) / scale[1] - 0.5, inner[1] - 1), y0 = Math.floor(y), y1 = Math.min(y0 + 1, inner[1] - 1);
    for (let column = 0; column < outWidth; column++) {
      const x = clamp((column + 0.5) / scale[0] - 0.5, inner[0] - 1), x0 = Math.floor(x);
      const x1 = Math.min(x0 + 1, inner[0] - 1), a = x - x0, b = y - y0;
      const at = (xx, yy) => (yy + top) * width + xx + left;
      for (let c = 0; c < 2; c++) {
        const from = data.subarray(c * plane);
        const upper = (1 - a) * from[at(x0, y0)] + a * from[at(x1, y0)];
        const lower = (1 - a) * from[at(x0, y1)] + a * from[at(x1, y1)];
        result[out++] = scale[c] * ((1 - b) * upper + b * lower);
      }
    }
  }
  return result;
}
