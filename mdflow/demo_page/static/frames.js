// What was dropped, as pairs of frames of one size.

const LARGEST = 1280; // the longer side of what is shown and written: larger frames are shrunk to it
const LARGEST_BINNED = 4096; // the same on a page with a network that bins the frames itself
const SHORTEST = 0.004, LONGEST = 2.1; // seconds that a frame of a film may last
const NEAR = 0.0165; // seconds: in less than this no frame is expected behind a longer one
const ANIMATED = 0.1; // seconds for which browsers show a frame of an animation that states no time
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

export const isImage = (file) => file.type.startsWith("image/");

// {pair(seconds) -> [canvas, canvas], duration, names of both frames}; two images last 0 seconds, and keep their order.
// For a single image it is {single: canvas, name}.
export async function open(files, bins = false) {
  const longest = bins ? LARGEST_BINNED : LARGEST;
  const other = files.find((file) => !/^(image\/|video\/|audio\/|$)/.test(file.type)); // a system may not know an ending
  if (other) throw new Error(`${other.name} is neither an image nor a video; drop two images or one video.`);
  if (files.length === 1) {
    const [file] = files;
    if (!isImage(file)) return film(file, longest);
    return (await animation(file, longest)) ?? { single: await image(file, longest), name: file.name };
  }
  if (files.length > 2 || files.some((file) => file.type.startsWith("video/"))) {
    throw new Error(`Expected two images or one video, got ${files.length} files.`);
  }
  const pair = await Promise.all(files.map((file) => image(file, longest)));
  if (pair[0].whole !== pair[1].whole) {
    const sizes = files.map((file, index) => `${file.name} has ${pair[index].whole}`).join(", and ");
    throw new Error(`Both images must have the same size, but ${sizes}; crop or resize one of them.`);
  }
  return still(pair, files.map((file) => file.name));
}

// An animated GIF, PNG or WebP as a video; null for another image, and where the browser decodes only the first frame.
async function animation(file, longest) {
  if (!(await globalThis.ImageDecoder?.isTypeSupported(file.type))) return null;
  const decoder = new ImageDecoder({ data: await file.arrayBuffer(), type: file.type });
  const count = await Promise.all([decoder.tracks.ready, decoder.completed])
    .then(() => decoder.tracks.selectedTrack.frameCount, () => 0);
  if (count < 2) return null;
  const at = async (frameIndex) => {
    const { image: frame } = await decoder.decode({ frameIndex }).catch(() => {
      throw new Error(`Frame ${frameIndex + 1} of ${file.name} is damaged or cut off; get the file again.`);
    });
    const { displayWidth: width, displayHeight: height, timestamp, duration } = frame;
    const canvas = drawn(frame, width, height, longest / Math.max(width, height));
    frame.close();
    return { canvas, end: (timestamp + duration) / 1e6 };
  };
  const duration = (await at(count - 1)).end || count * ANIMATED;
  const pair = async (seconds) => {
    const first = Math.min(Math.floor((seconds / duration) * count), count - 2);
    return [(await at(first)).canvas, (await at(first + 1)).canvas];
  };
  return { duration, names: [file.name, "its next frame"], pair };
}

// Whether an MP4 or MOV file ends within one of its boxes, each of which begins with its length.
async function isCutOff(file) {
  for (let place = 0, length; place + 16 <= file.size; place += length) {
    const head = await file.slice(place, place + 16).arrayBuffer(), numbers = new DataView(head);
    const kind = new TextDecoder().decode(head.slice(4, 8));
    length = numbers.getUint32(0) === 1 ? Number(numbers.getBigUint64(8)) : numbers.getUint32(0);
    if (length < 8 || (place === 0 && kind !== "ftyp")) return false;
    if (place + length > file.size) return ["mdat", "moov", "moof"].includes(kind); // some phones add data of their own
  }
  return false;
}

async function film(file, longest) {
  if (await isCutOff(file)) throw new Error(`${file.name} is cut off, as after a stopped download; get the whole file.`);
  const video = document.createElement("video");
  video.muted = true;
  video.preload = "auto"; // or "loadeddata" comes before any frame is decoded
  video.src = URL.createObjectURL(file);
  const noPicture = new Error(`${file.name} has no picture that this browser can decode, as happens with sound alone, `
    + "ProRes or an iPhone's HEVC; convert it to MP4 (H.264) or WebM.");
  const ready = (event, failure) => new Promise((resolve, reject) => {
    video.addEventListener(event, resolve, { once: true });
    video.onerror = () => reject(failure);
  });
  await ready("loadeddata", noPicture);
  if (!video.videoWidth) throw noPicture; // the browser would play its sound alone
  const at = async (seconds) => {
    if (video.error) { // after an error it answers nothing until it is loaded again
      video.load();
      await ready("loadeddata", noPicture);
    }
    const moment = Math.min(seconds, video.duration).toFixed(2);
    const sought = ready("seeked", new Error(`${file.name} is damaged or cut off at ${moment} s; choose another moment.`));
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
  const stampAt = (seconds) => at(seconds).then(() => timing(video)?.timestamp ?? NaN);
  const first = await pair(0);
  if (first[0] === first[1] && (await stampAt(0)) === (await stampAt(video.duration))) {
    throw new Error(`${file.name} has a single frame; drop a longer video, or two images.`);
  }
  let last = Promise.resolve(); // the film is at one moment at a time
  const inTurn = (seconds) => (last = last.catch(() => {}).then(() => (seconds ? pair(seconds) : first)));
  return { duration: video.duration, names: [file.name, "its next frame"], pair: inTurn };
}

// {timestamp, duration} of the video's picture in microseconds; null without a picture, or if the browser does not tell.
function timing(video) {
  try {
    const frame = new VideoFrame(video), { timestamp, duration } = frame;
    frame.close();
    return { timestamp, duration };
  } catch {
    return null;
  }
}

// Whether the picture is of another time than the video's: on a busy machine "seeked" comes before the new one.
function lags(video) {
  if (!globalThis.VideoFrame) return false;
  const shown = timing(video);
  if (!shown) return true; // there is no picture yet
  const since = video.currentTime * 1e6 - shown.timestamp;
  return since < -2 || since > (shown.duration || Infinity) + 2; // microseconds are rounded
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
