"""Render the sample camera: room.mp4, and in room_test/ later pairs with exact flow in KITTI's layout.

pip install bpy==5.0.1 av "opencv-python-headless<4.12"    # Blender; in a Python 3.11 environment of its own
python scripts/sample_camera/render.py data
python scripts/sample_camera/render.py runs/room_1080p --size 1080x1920    # the same camera, sharp and large
"""

import argparse
from pathlib import Path
from typing import Any

import av
import bpy
import cv2
import numpy as np
from light import bake, switch_on
from mathutils.bvhtree import BVHTree
from room import BALL_RADIUS, furnish, toys

WIDTH, HEIGHT, FOCAL, RATE = 512, 384, 430, 20
CLIP = range(120)
TEST = range(140, 220, 10)  # the first frames of the pairs
PATH = np.array(
    [  # seconds; x, y, z in metres; degrees to the left of +y, and upward
        (0, -0.9, -1.8, 1.45, -8, -12),
        (1.5, -0.3, -1.7, 1.5, 8, -13),
        (2.8, 0.1, -1.5, 1.45, 32, -9),
        (3.8, -0.1, -1.3, 1.45, -34, -8),
        (5, -0.5, -1.0, 1.4, -60, -9),
        (6, -0.9, -0.8, 1.35, -82, -8),
        (7, -1.4, -0.7, 1.25, -88, -9),
        (8.5, -1.3, -1.3, 1.15, -52, -10),
        (9.6, -0.5, -1.8, 1.15, -2, -9),
        (11, 0.7, -1.7, 1.2, 30, -10),
    ]
)


class Stage:
    """The lit room with its toys and the camera, whose frames have `size` (H,W) and always the same angle across."""

    def __init__(self, cache: Path, bake_samples: int = 32, size: tuple[int, int] = (HEIGHT, WIDTH)):
        bpy.ops.wm.read_factory_settings(use_empty=True)
        self.cache, self.scene, self.size = cache, bpy.context.scene, size
        render, cycles = self.scene.render, self.scene.cycles
        render.engine, render.use_persistent_data, render.dither_intensity = "CYCLES", True, 0
        render.resolution_y, render.resolution_x, render.resolution_percentage = *size, 150
        render.image_settings.compression = 0
        cycles.use_denoising = cycles.use_adaptive_sampling = cycles.use_light_tree = False
        self.scene.view_settings.view_transform = "Standard"
        self.room = furnish()
        bake(self.room, bake_samples)
        self.ball, self.lantern = toys()
        switch_on(self.room, self.ball)
        cycles.samples, cycles.filter_width = 1, 0.01  # a regular grid gives cleaner edges than a few random samples
        bpy.ops.object.camera_add()
        self.camera = self.scene.camera = bpy.context.object
        self.camera.data.sensor_fit = "HORIZONTAL"
        self.camera.data.lens = FOCAL / WIDTH * self.camera.data.sensor_width

    def pose(self, frame: int) -> None:
        """Put everything where it is in that frame."""
        time, window = frame / RATE, np.hanning(201)
        around = time + np.linspace(-0.4, 0.4, len(window))
        *place, yaw, pitch = (np.average(np.interp(around, PATH[:, 0], row), weights=window) for row in PATH.T[1:])
        hertz, phase = np.random.default_rng(1).uniform((0.5, 0), (4, 1), (5, 6, 2)).T
        tremor = (np.sin(2 * np.pi * (hertz * time + phase)) / hertz).sum(1)
        self.camera.location = place + 0.004 * tremor[:3]
        self.camera.rotation_euler = np.radians((90 + pitch, 0, yaw) + 0.25 * tremor[3:])
        rolled = 0.2 - 1.5 * np.cos(0.6 * time + 0.5)
        self.ball.location = (rolled, 0.1, BALL_RADIUS + 0.45 * abs(np.sin(3.6 * time)))
        self.ball.rotation_euler = (0.9, rolled / BALL_RADIUS / 2, 0)
        self.lantern.rotation_mode = "ZYX"
        self.lantern.rotation_euler = (0.12 * np.cos(2.9 * time), 0.22 * np.sin(2.9 * time), 0.8 * time)
        bpy.context.view_layer.update()

    def photograph(self, frame: int) -> np.ndarray:
        """(H,W,3) uint8 BGR, with shot noise and read noise of about three gray levels together."""
        file = self.cache / "{}x{}".format(*self.size) / f"{frame:04d}.png"
        if not file.exists():
            self.pose(frame)
            self.scene.cycles.seed, self.scene.render.filepath = frame, str(file.resolve())
            bpy.ops.render.render(write_still=True)
        light = cv2.GaussianBlur((np.asarray(cv2.imread(str(file))) / 255) ** 2.2, (5, 5), 0.8)
        light = cv2.resize(light, self.size[::-1], interpolation=cv2.INTER_AREA)
        noisy = np.random.default_rng(frame).normal(light, np.sqrt(light / 1500 + 0.001**2))
        return (255 * noisy.clip(0, 1) ** (1 / 2.2)).round().astype(np.uint8)

    def geometry(self, frame: int) -> tuple[Any, np.ndarray]:
        """All faces in the camera's coordinates, and for each the (4,4) matrix that took it there from its object's."""
        self.pose(frame)
        points: list[Any] = []
        faces, matrices = [], []
        for one in (self.room, self.ball, self.lantern):
            matrix = self.camera.matrix_world.inverted() @ one.matrix_world
            faces += [[len(points) + index for index in face.vertices] for face in one.data.polygons]
            points += [matrix @ vertex.co for vertex in one.data.vertices]
            matrices += [np.array(matrix, float)] * len(one.data.polygons)
        return BVHTree.FromPolygons(points, faces), np.array(matrices)

    def flow(self, frame: int) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
        """The flow (H,W,2) of each pixel's centre, where it is known (all but the sky), and where it stays visible."""
        (faces1, matrices1), (faces2, matrices2) = self.geometry(frame), self.geometry(frame + 1)
        height, width = self.size
        centre, focal = np.array([width - 1, height - 1]) / 2, FOCAL * width / WIDTH
        pixels, ones = np.dstack(np.meshgrid(range(width), range(height))), np.ones(self.size)
        points, face = cast(faces1, np.dstack([(pixels - centre) / (focal, -focal), -ones]))
        moved = np.einsum("hwij,hwj->hwi", (matrices2 @ np.linalg.inv(matrices1))[face, :3], np.dstack([points, ones]))
        target = moved[..., :2] / -moved[..., 2:] * (focal, -focal) + centre
        in_front = np.linalg.norm(cast(faces2, moved)[0] - moved, axis=-1) < 0.005
        return target - pixels, face >= 0, (face >= 0) & in_front & (abs(target - centre) <= centre).all(-1)


def cast(faces: Any, rays: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """The point (H,W,3) and the face (H,W) that each ray from the origin meets; face -1 where it meets none."""
    found = []
    for ray in rays.reshape(-1, 3).tolist():
        point, _, face, _ = faces.ray_cast((0, 0, 0), ray)
        found.append((*ray, -1) if face is None else (*point[:], face))
    hits = np.reshape(found, (*rays.shape[:2], 4))
    return hits[..., :3], hits[..., 3].astype(int)


def write_clip(stage: Stage, file: Path) -> None:
    """H.264 that keeps much of the noise."""
    with av.open(str(file), "w") as video:
        stream = video.add_stream("libx264", RATE, {"crf": "18", "tune": "grain", "threads": "1"})
        assert isinstance(stream, av.VideoStream)
        stream.cctx.height, stream.cctx.width = stage.size
        for frame in CLIP:
            video.mux(stream.encode(av.VideoFrame.from_ndarray(stage.photograph(frame), "bgr24")))
        video.mux(stream.encode())


def write_pairs(stage: Stage, folder: Path) -> None:
    """Frames are JPEG, since noise makes a PNG six times as large; flow is stored to 1/64 px."""
    for name in ("image_2", "flow_occ", "flow_noc"):
        (folder / name).mkdir(parents=True, exist_ok=True)
    for index, frame in enumerate(TEST):
        for later in (0, 1):
            file = folder / "image_2" / f"{index:06d}_1{later}.jpg"
            cv2.imwrite(str(file), stage.photograph(frame + later), (cv2.IMWRITE_JPEG_QUALITY, 93))
        flow, known, visible = stage.flow(frame)
        for name, valid in (("flow_occ", known), ("flow_noc", visible)):
            stored = np.dstack([valid, (64 * flow[..., ::-1] * valid[..., None]).round() + 2**15]).astype(np.uint16)
            cv2.imwrite(str(folder / name / f"{index:06d}_10.png"), stored, (cv2.IMWRITE_PNG_COMPRESSION, 9))


def main() -> None:
    """Render what the cache lacks, and write the pairs and the clip."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", type=Path, help="the folder for room.mp4 and room_test/")
    parser.add_argument(
        "--cache", type=Path, default="runs/render", help="rendered frames; remove after a change of scene"
    )
    parser.add_argument("--size", default=f"{HEIGHT}x{WIDTH}", metavar="HxW", help="of the frames; both even")
    arguments = parser.parse_args()
    height, width = map(int, arguments.size.split("x"))
    stage = Stage(arguments.cache, size=(height, width))
    write_pairs(stage, arguments.out / "room_test" / "training")
    write_clip(stage, arguments.out / "room.mp4")


if __name__ == "__main__":
    main()
