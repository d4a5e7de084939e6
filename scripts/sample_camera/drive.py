"""Render the sample dashcam: drive.mp4, and in drive_test/ pairs of a later stretch with exact flow in KITTI's layout.

python scripts/sample_camera/drive.py data
"""

import argparse
import tempfile
from collections.abc import Iterable
from pathlib import Path

import av
import cv2
import numpy as np
import roadside
from cards import View, look_up, noise
from traffic import traffic

WIDTH, HEIGHT, FOCAL, RATE = 640, 360, 500, 30
CLIP = range(150)
LATER = range(180, 265)  # the frames that pass through the codec for the test pairs
TEST = range(190, 265, 12)  # the first frames of the pairs
EXPOSURE, SAMPLES = 1 / 200, 8  # seconds, and the instants of that time that a frame averages
CRF = "23"  # x264's default quality
JPEG = cv2.IMWRITE_JPEG_QUALITY, 92, cv2.IMWRITE_JPEG_OPTIMIZE, 1
PNG = cv2.IMWRITE_PNG_COMPRESSION, 9, cv2.IMWRITE_PNG_FILTER, cv2.IMWRITE_PNG_FILTER_SUB
EYE = 1.3  # metres between the camera and the road
PIXELS = np.dstack([*np.meshgrid(range(WIDTH), range(HEIGHT)), np.ones((HEIGHT, WIDTH))]).astype(np.float32)
LENS = np.array([(FOCAL, 0, (WIDTH - 1) / 2), (0, -FOCAL, (HEIGHT - 1) / 2), (0, 0, 1)])


def on_the_road(offset: float, z: float, height: float = 0, turn: Iterable[float] = (0, 0, 0)) -> np.ndarray:
    """The (4,4) pose of a body that follows the road, turned further by radians about x, y and z."""
    heading = np.arctan(roadside.bend(z + 0.5) - roadside.bend(z - 0.5))
    pose = np.eye(4)
    pose[:3, :3] = cv2.Rodrigues(np.array([0, heading, 0]))[0] @ cv2.Rodrigues(np.array([*turn], float))[0]
    pose[:3, 3] = roadside.bend(z) + offset, height, z
    return pose


def camera(time: float) -> np.ndarray:
    """The camera's pose. The car drives at 79 to 101 km/h, drifts in its lane, and nods on its springs."""
    hertz, phase = np.random.default_rng(1).uniform((0.8, 0), (4, 1), (5, 4, 2)).T
    nod, yaw, roll, lift = (np.sin(2 * np.pi * (hertz * time + phase)) / hertz).sum(1)
    turn = np.radians((-1 + 0.12 * nod, 1.2 + 0.02 * yaw, 0.4 + 0.08 * roll))
    return on_the_road(0.2 * np.sin(0.7 * time), 25 * time - 3 / 0.9 * np.sin(0.9 * time), EYE + 0.005 * lift, turn)


class Drive:
    """The road with its traffic, seen over a bonnet."""

    def __init__(self) -> None:
        rng = np.random.default_rng(0)
        trees = roadside.trees(rng)
        self.landscape, self.vehicles = roadside.furniture(rng) + trees, traffic()
        self.ground, self.sky = roadside.ground(rng, trees), roadside.sky(rng)
        across, down = (PIXELS[..., 0] - 0.53 * WIDTH) / WIDTH, PIXELS[..., 1]
        self.below_edge = down - (HEIGHT - 42 + 70 * across**2 + 260 * across**4)  # pixels below the bonnet's edge
        crease = np.tanh((abs(across) - 0.2 - 0.004 * self.below_edge) * 70)
        gloss = (
            0.3 * np.exp(-self.below_edge.clip(0) / 9) + 0.1 - 0.035 * crease + noise(rng, down.shape, (1, 1, 0.008))
        )
        self.bonnet = (24, 30, 44) + gloss[..., None] * (130, 155, 190)
        self.vignette = (1 - 0.45 * (across**2 + (down / WIDTH - 0.28) ** 2))[..., None]

    def poses(self, time: float) -> list[np.ndarray]:
        """For each body the (4,4) matrix from its own coordinates to the camera's."""
        world = np.linalg.inv(camera(time))
        return [world] + [
            world @ on_the_road(offset + 0.12 * np.sin(0.8 * time + z), z + speed * time)
            for _, offset, z, speed in self.vehicles
        ]

    def view(self, time: float, shift: Iterable[float] = (0, 0), dither: float = 0.5) -> View:
        """One instant without the bonnet, with the pixel grid shifted by a fraction of a pixel."""
        lens = LENS.copy()
        lens[:2, 2] += [*shift]
        view = self._ground_and_sky(time, lens, dither)
        bodies = [self.landscape, *(cards for cards, *_ in self.vehicles)]
        for body, (cards, pose) in enumerate(zip(bodies, self.poses(time), strict=True)):
            view.draw(cards, lens @ pose[:3], body, dither)
        return view

    def _ground_and_sky(self, time: float, lens: np.ndarray, dither: float) -> View:
        pose = camera(time)
        (eye_x, eye_y, eye_z), rays = pose[:3, 3].tolist(), (pose[:3, :3] @ np.linalg.inv(lens)).astype(np.float32)
        x, y, z = (a * PIXELS[0, :, 0] + (b * PIXELS[:, :1, 1] + c) for a, b, c in rays)
        scale = roadside.SKY_FOCAL / z
        colour = look_up(self.sky, 0.45 * roadside.SKY[1] + x * scale, roadside.SKY[0] - y * scale)
        nearness = np.maximum(-y / eye_y, 0)
        top = int(nearness.any(1).argmax())
        depth = 1 / np.maximum(nearness[top:], 1 / 3000)
        along = eye_z + z[top:] * depth
        offset = eye_x + x[top:] * depth - roadside.bend(along).astype(np.float32)
        ground = self._surface(offset, along, depth[:, WIDTH // 2], dither)
        for cards, lane, start, speed in self.vehicles:
            half, length = cards[0].axes[0, 0] / 2, cards[-1].axes[2, 0]
            beyond = abs(along[:, WIDTH // 2] - start - speed * time - length / 2) < length + 2
            if beyond.any():
                aside = abs(offset[beyond] - lane - 0.12 * np.sin(0.8 * time + start) + 0.2) - half - 0.35
                outside = np.maximum(aside, abs(along[beyond] - start - speed * time - length / 2) - length / 2 - 0.2)
                ground[beyond] = ground[beyond] * (0.6 + 2.5 * outside).clip(0.24, 1)[..., None]
        np.copyto(colour[top:].view(np.uint32), ground.view(np.uint32), where=nearness[top:, :, None] > 0)
        return View(colour, nearness, np.zeros((HEIGHT, WIDTH), np.uint8))

    def _surface(self, offset: np.ndarray, along: np.ndarray, depths: np.ndarray, dither: float) -> np.ndarray:
        """The ground's colours at these places, in each row from the level that suits the row's depth."""
        inner = roadside.LEFT + roadside.MARGIN, roadside.LEFT + roadside.ACROSS * roadside.GROUND[1] - roadside.MARGIN
        kept = offset.clip(*inner)
        folded = roadside.MARGIN - abs(abs(offset - kept) % (2 * roadside.MARGIN) - roadside.MARGIN)
        columns = (kept + 0.95 * np.copysign(folded, offset) - roadside.LEFT) / roadside.ACROSS
        levels = (np.log2(depths / 9) + dither).clip(0, len(self.ground) - 1).astype(int)
        colour = np.empty((*offset.shape, 4), np.uint8)
        for level in np.unique(levels).tolist():
            rows = levels == level
            x, y = (columns[rows] + 0.5) / 2**level - 0.5, (along[rows] / roadside.ALONG + 0.5) / 4**level - 0.5
            colour[rows] = look_up(self.ground[level], x, y % len(self.ground[level]), cv2.BORDER_WRAP)
        return colour

    def photograph(self, frame: int) -> np.ndarray:
        """(H,W,3) uint8 RGB, with motion blur, haze, a soft lens, and sensor noise of about two gray levels."""
        total, haze = np.zeros((HEIGHT, WIDTH, 4), np.float32), np.zeros((HEIGHT, WIDTH), np.float32)
        for sample in range(SAMPLES):
            instant, dx, dy, dither = ((sample * np.array((1, 3, 5, 7)) + (0, 1, 6, 2)) % SAMPLES + 0.5) / SAMPLES
            view = self.view(frame / RATE + EXPOSURE * (instant - 0.5), (dx - 0.5, dy - 0.5), dither)
            total += view.colour
            haze += (view.nearness > 0) * np.float32(0.6) / (1 + 500 * view.nearness)
        picture = total[..., :3] / SAMPLES
        picture += haze[..., None] / SAMPLES * (np.array(roadside.HAZE, np.float32) - picture)
        mirrored = look_up(cv2.blur(picture, (9, 9)), PIXELS[..., 0], 170 - 4 * self.below_edge)
        picture += (self.below_edge + 0.5).clip(0, 1)[..., None] * (self.bonnet + 0.08 * mirrored - picture)
        noise = 2 * np.random.default_rng(frame).standard_normal(picture.shape, np.float32)
        noisy = cv2.GaussianBlur(picture, (0, 0), 0.5) * self.vignette + noise
        return np.asarray(noisy.round().clip(0, 255), np.uint8)

    def flow(self, frame: int) -> tuple[np.ndarray, np.ndarray]:
        """The flow (H,W,2) of each pixel's centre, also where it leaves the frame, and where it stays visible."""
        now, then = frame / RATE, (frame + 1) / RATE
        first, second, bonnet = self.view(now), self.view(then), self.below_edge > 0
        motions = np.array(self.poses(then)) @ np.linalg.inv(self.poses(now))
        points = np.dstack([PIXELS @ np.linalg.inv(LENS).T, first.nearness])
        moved = np.einsum("hwij,hwj->hwi", motions[first.body, :3], points) @ LENS.T
        x, y = moved[..., 0] / moved[..., 2], moved[..., 1] / moved[..., 2]
        covered = look_up(second.nearness, x, y) > 1.05 * first.nearness / moved[..., 2] + 0.001
        inside = (x >= 0) & (x <= WIDTH - 1) & (y >= 0) & (y <= HEIGHT - 1) & (look_up(self.below_edge, x, y) <= 0)
        return np.where(bonnet[..., None], 0, np.dstack([x, y]) - PIXELS[..., :2]), bonnet | (inside & ~covered)


def film(drive: Drive, frames: range, file: Path) -> None:
    """Write frames as H.264."""
    with av.open(str(file), "w") as video:
        stream = video.add_stream("libx264", RATE, {"crf": CRF, "threads": "1"})
        assert isinstance(stream, av.VideoStream)
        stream.cctx.height, stream.cctx.width = HEIGHT, WIDTH
        for frame in frames:
            video.mux(stream.encode(av.VideoFrame.from_ndarray(drive.photograph(frame), "rgb24")))
        video.mux(stream.encode())


def write_pairs(drive: Drive, folder: Path) -> None:
    """Frames are decoded from a video of the later stretch, and kept as JPEG; flow is stored to 1/64 px."""
    for name in ("image_2", "flow_occ", "flow_noc"):
        (folder / name).mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as scratch:
        film(drive, LATER, file := Path(scratch) / "later.mp4")
        with av.open(str(file)) as video:
            decoded = [frame.to_ndarray(format="bgr24") for frame in video.decode(video=0)]
    for index, frame in enumerate(TEST):
        for later in (0, 1):
            file = folder / "image_2" / f"{index:06d}_1{later}.jpg"
            cv2.imwrite(str(file), decoded[LATER.index(frame + later)], JPEG)
        flow, visible = drive.flow(frame)
        for name, valid in (("flow_occ", np.ones_like(visible)), ("flow_noc", visible)):
            stored = np.dstack([valid, (64 * flow[..., ::-1] * valid[..., None]).round() + 2**15]).astype(np.uint16)
            cv2.imwrite(str(folder / name / f"{index:06d}_10.png"), stored, PNG)


def main() -> None:
    """Write the pairs and the clip."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", type=Path, help="the folder for drive.mp4 and drive_test/")
    out, drive = parser.parse_args().out, Drive()
    write_pairs(drive, out / "drive_test" / "training")
    film(drive, CLIP, out / "drive.mp4")


if __name__ == "__main__":
    main()
