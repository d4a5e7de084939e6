// The C library (core/include/mdflow.h) as WebAssembly. There every field of a struct has four bytes.

importScripts("mdflow.js");

const RGBA = 3, ERROR_BYTES = 512;
const files = new Map(); // the bytes of each file of weights
let core, current = { key: null, context: 0 }; // one context: it keeps its working memory

async function fetched(name) {
  const response = await fetch(name);
  if (!response.ok) throw new Error(`${name}: ${response.status} ${response.statusText}`);
  return new Uint8Array(await response.arrayBuffer());
}

async function start() {
  const wasmBinary = await fetched("mdflow.wasm");
  if (!WebAssembly.validate(wasmBinary)) {
    throw new Error("mdflow.wasm is damaged, or this browser's WebAssembly lacks SIMD or exceptions and needs an update");
  }
  core = await createMdflow({ wasmBinary });
  return {};
}

// The result of work(memory), whose blocks are freed afterwards. The heap's arrays are new whenever it has grown.
function withMemory(work) {
  const blocks = [];
  const room = (size) => {
    blocks.push(core._malloc(size));
    if (!blocks.at(-1)) throw new Error("There is not enough memory; close other pages, or take smaller frames.");
    return blocks.at(-1);
  };
  const copy = (array) => {
    const address = room(array.byteLength);
    core.HEAPU8.set(new Uint8Array(array.buffer), address);
    return address;
  };
  const call = (action, ...values) => {
    const error = room(ERROR_BYTES);
    if (action(...values, error)) throw new Error(core.UTF8ToString(error));
  };
  try {
    return work({ room, copy, call, struct: (...fields) => copy(Uint32Array.from(fields)) });
  } finally {
    for (const block of blocks) core._free(block);
  }
}

// Without a preset, the file's first plan runs.
async function contextOf(file, preset) {
  const key = `${file} ${preset}`;
  if (key === current.key) return current.context;
  if (!files.has(file)) files.set(file, await fetched(file));
  const weights = files.get(file);
  core._mdflow_destroy(current.context);
  current = { key: null, context: 0 };
  return withMemory(({ copy, call, struct }) => {
    const name = preset ? copy(new TextEncoder().encode(`${preset}\0`)) : 0, place = struct(0);
    call(core._mdflow_create, struct(name, 0, copy(weights), weights.length, 1, 0, 0), place);
    current = { key, context: core.HEAPU32[place / 4] };
    return current.context;
  });
}

async function compute({ preset, weights, width, height, frames }) {
  const context = await contextOf(weights, preset), count = 2 * width * height;
  return withMemory(({ room, copy, call, struct }) => {
    const images = frames.map((pixels) => struct(copy(pixels), width, height, 4 * width, RGBA));
    const flow = room(4 * count), begin = performance.now();
    call(core._mdflow_compute, context, ...images, 0, struct(flow, 0, 0, 0, 0, 0));
    return { time: performance.now() - begin, flow: core.HEAPF32.slice(flow / 4, flow / 4 + count) };
  });
}

const reply = (promise) => promise.then(
  (result) => postMessage(result, result.flow ? [result.flow.buffer] : []),
  (error) => postMessage({ error: error.message ?? String(error) }),
);
let last = reply(start());
onmessage = ({ data }) => (last = reply(last.then(() => compute(data))));
