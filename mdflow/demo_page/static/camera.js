// A camera, as pairs of the frame that was taken last and the newest one.

import { drawn } from "./frames.js";

const REASONS = {
  NotAllowedError: "This page may not use the camera; allow it in the browser's settings for this site.",
  NotFoundError: "No camera was found; connect one, or drop two images or a video.",
  NotReadableError: "The camera does not start; close other programs that use it.",
};

// {next() -> [canvas, canvas], or null once it is off; stop()}. Larger frames are shrunk to fit the size.
export async function openCamera([height, width]) {
  if (!navigator.mediaDevices) throw new Error("Browsers give a camera only to pages from https:// or from localhost.");
  const stream = await navigator.mediaDevices.getUserMedia({ video: { width, height } }).catch((error) => {
    throw new Error(REASONS[error.name] ?? `The camera cannot be opened (${error.message}).`);
  });
  const [track] = stream.getVideoTracks();
  const video = Object.assign(document.createElement("video"), { muted: true, playsInline: true, srcObject: stream });
  let last = null, wake = () => {};
  const stop = () => {
    track.stop();
    wake();
  };
  track.addEventListener("ended", stop); // unplugged
  video.play().catch(stop);

  async function next() {
    while (track.readyState === "live") {
      await new Promise((resolve) => {
        wake = resolve;
        if (video.requestVideoFrameCallback) video.requestVideoFrameCallback(resolve);
        else setTimeout(resolve, 1000 / (track.getSettings().frameRate || 30));
      });
      if (track.readyState !== "live" || !video.videoWidth) continue;
      const before = last, scale = Math.min(width / video.videoWidth, height / video.videoHeight);
      last = drawn(video, video.videoWidth, video.videoHeight, scale);
      if (before?.width === last.width && before.height === last.height) return [before, last]; // a phone may be turned
    }
    return null;
  }
  return { next, stop };
}
