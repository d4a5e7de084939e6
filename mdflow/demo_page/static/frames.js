// What was dropped, as pairs of frames of one size.

const LARGEST = 1280; // the longer side of what is shown and written: larger frames are shrunk to it
const LARGEST_BINNED = 4096; // the same on a page with a network that bins the frames itself
const SHORTEST = 0.004, LONGEST = 2.1; // seconds that a frame of a film may last
const NEAR = 0.0165; // seconds: in less than this no frame is expected behind a longer one
const PATIENCE = 250; // milliseconds that a film's picture may lag behind its events

// A canvas of the frame, shrunk by the scale if that is below 1; its `whole` is the size before, such as "1920×1080".
export function drawn(source, width, height, largestScale) {
  const scale = Math.min(largestScale, 1);
  const canvas = Object.assign(document.createElement("canvas"), { whole: `${width}×${height}` });
  [canvas.width, canvas.height] = [width, height].map((side) => Math.max(Math.round(side * scale), 1));
  canvas.getContext("2d", { willReadFrequently: true }).drawImage(source, 0, 0, canvas.width, canvas.height);
  return canvas;
}

async function image(file, longest) {
  try {
    const bitmap = await createImageBitmap(file);
    return drawn(bitmap, bitmap.width, bitmap.height, longest / Math.max(bitmap.width, bitmap.height));
  } catch {
    throw new Error(`This browser cannot read ${file.name} as an image; save it as JPEG or PNG.`);
  }
}

// Frames that are there already, as `open` gives them.
export const still = (pair, names) => ({ duration: 0, names, pair: async () => pair });

// {pair(seconds) -> [canvas, canvas], duration, names of both frames}; two images last 0 seconds, and keep their order.
export async function open(files, bins = false) {
  const longest = bins ? LARGEST_BINNED : LARGEST;
  const films = files.filter((file) => file.type.startsWith("video/"));
  if (films.length === 1 && files.length === 1) return film(films[0], longest);
  if (films.length || files.length !== 2) {
    const got = files.length === 1 ? "1 file. If it is the first image, drop the second one" : `${files.length} files`;
    throw new Error(`Expected two images or one video, got ${got}.`);
  }
  const pair = await Promise.all(files.map((file) => image(file, longest)));
  if (pair[0].whole !== pair[1].whole) {
    const sizes = files.map((file, index) => `${file.name} has ${pair[index].whole}`).join(", and ");
    throw new Error(`Both images must have the same size, but ${sizes}; crop or resize one of them.`);
  }
  return still(pair, files.map((file) => file.name));
}

async function film(file, longest) {
  const video = document.createElement("video");
  video.muted = true;
  video.preload = "auto"; // or "loadeddata" comes before any frame is decoded
  video.src = URL.createObjectURL(file);
  const ready = (event) => new Promise((resolve, reject) => {
    video.addEventListener(event, resolve, { once: true });
    video.addEventListener("error", () => reject(new Error(
      `This browser cannot play ${file.name}; convert it to MP4 (H.264) or WebM.`)), { once: true });
  });
  await ready("loadeddata");
  const at = async (seconds) => {
    const sought = ready("seeked");
    video.currentTime = Math.max(Math.min(seconds, video.duration), 0);
    await sought;
    for (let waited = 0; waited < PATIENCE && lags(video); waited += 5) await new Promise((go) => setTimeout(go, 5));
    return drawn(video, video.videoWidth, video.videoHeight, longest / Math.max(video.videoWidth, video.videoHeight));
  };
  if (video.duration === Infinity) await at(Number.MAX_SAFE_INTEGER); // a browser's own recording does not say it
  const pair = async (seconds) => {
    const frame = await at(seconds), next = await neighbour(frame, (later) => at(seconds + later));
    if (next || seconds + LONGEST < video.duration) return [frame, next ?? frame];
    return [(await neighbour(frame, (earlier) => at(seconds - earlier))) ?? frame, frame];
  };
  let last = Promise.resolve(); // the film is at one moment at a time
  const names = [file.name, "its next frame"];
  return { duration: video.duration, names, pair: (seconds) => (last = last.catch(() => {}).then(() => pair(seconds))) };
}

// Whether the picture is of another time than the video's: on a busy machine "seeked" comes before the new one.
function lags(video) {
  if (!globalThis.VideoFrame) return false;
  try {
    const frame = new VideoFrame(video), since = video.currentTime * 1e6 - frame.timestamp, lasts = frame.duration;
    frame.close();
    return since < -2 || since > (lasts || Infinity) + 2; // microseconds, which are rounded
  } catch {
    return true; // there is no picture yet
  }
}

// The nearest frame that is another picture, or null; away(seconds) gives the frame so far from this one.
// Browsers do not tell a film's frame rate, and it may vary.
async function neighbour(frame, away) {
  const pixels = (canvas) => new Uint32Array(canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data.buffer);
  const own = pixels(frame);
  let same = 0, other = Infinity, found = null;
  while (other - same > NEAR) {
    const distance = found ? (same + other) / 2 : 2 * same || SHORTEST;
    if (distance > LONGEST) break;
    const candidate = await away(distance);
    if (pixels(candidate).every((value, place) => value === own[place])) same = distance;
    else [other, found] = [distance, candidate];
  }
  return found;
}
