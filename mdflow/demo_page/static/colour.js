// Flow by colour: the hue is the direction, white is standing still (Baker et al., IJCV 2011), as mdflow's pictures.

const PLACES = [0, 15, 21, 25, 36, 49, 55];
const COLOURS = [[255, 0, 0], [255, 255, 0], [0, 255, 0], [0, 255, 255], [0, 0, 255], [255, 0, 255], [255, 0, 0]];

function hue(angle) {
  const place = ((angle / (2 * Math.PI) + 1) % 1) * PLACES.at(-1);
  const next = Math.max(PLACES.findIndex((one) => one > place), 1);
  const share = (place - PLACES[next - 1]) / (PLACES[next] - PLACES[next - 1]);
  return COLOURS[next].map((value, channel) => (1 - share) * COLOURS[next - 1][channel] + share * value);
}

const STEPS = 4096; // of the angle: neighbours differ by less than one level of a colour
const HUES = Float32Array.from(Array.from({ length: STEPS }, (_, step) => hue((2 * Math.PI * step) / STEPS)).flat());

// The speed in pixels that 99 % of the vectors stay below, at least 1: what has full colour.
export function typicalSpeed(flow) {
  const speeds = [];
  const step = 2 * Math.max(Math.round(flow.length / 20000), 1);
  for (let i = 0; i < flow.length; i += step) speeds.push(Math.hypot(flow[i], flow[i + 1]));
  return Math.max(speeds.sort((a, b) => a - b)[Math.floor(0.99 * (speeds.length - 1))], 1);
}

// flow: x and y of each pixel in turn. largest: the speed that has full colour.
export function colours(flow, width, height, largest) {
  const picture = new ImageData(width, height), { data } = picture;
  for (let i = 0; i < width * height; i++) {
    const x = flow[2 * i], y = flow[2 * i + 1];
    const share = Math.min(Math.sqrt(x * x + y * y) / largest, 1);
    const step = Math.round((STEPS * Math.atan2(y, x)) / (2 * Math.PI)) & (STEPS - 1);
    for (let c = 0; c < 3; c++) data[4 * i + c] = 255 - share * (255 - HUES[3 * step + c]);
    data[4 * i + 3] = 255;
  }
  return picture;
}

// The legend: the colour of each direction and speed, in a disc whose rim is the speed that has full colour.
export function wheel(size) {
  const flow = new Float32Array(2 * size * size), middle = (size - 1) / 2;
  for (let i = 0; i < size * size; i++) flow.set([(i % size) - middle, Math.floor(i / size) - middle], 2 * i);
  return colours(flow, size, size, middle);
}
