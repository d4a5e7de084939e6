"""Flow for laboratories, read back by ImageJ, by tifffile and by the csv module."""

import csv
from fractions import Fraction
from pathlib import Path

import av
import numpy as np
import pytest
from films import encode
from programs import output_of, program

from mdflow.commands import main, predict
from mdflow.data.io import write_image
from mdflow.errors import InputError
from mdflow.inference.outputs import measurements
from mdflow.inference.outputs.measurements import (
    FlowStack,
    Quantity,
    Scale,
    VectorTable,
    read_pixel_size,
    read_quantity,
)

tifffile = pytest.importorskip("tifffile")
FLOW = np.random.default_rng(0).normal(0, 5, (40, 50, 2)).astype(np.float32)
MICRONS = Scale(Quantity(0.5, "um"), Quantity(0.25, "s"))  # a pixel a frame is 2 um/s


def written(output, *flows):
    for number, flow in enumerate(flows):
        output.write(str(number), flow)
    output.close()


@pytest.mark.parametrize("largest", [measurements.LARGEST_PLAIN_TIFF, 0], ids=["small", "beyond 4 GB"])
def test_a_stack_has_the_flow_in_its_units(tmp_path, monkeypatch, largest):
    monkeypatch.setattr(measurements, "LARGEST_PLAIN_TIFF", largest)
    written(FlowStack(tmp_path / "flow.tif", 3, MICRONS), FLOW, 2 * FLOW, -FLOW)
    with tifffile.TiffFile(tmp_path / "flow.tif") as file:
        assert file.is_imagej and not file.is_bigtiff
        assert file.series[0].axes == "TCYX"
        found = file.asarray()
        assert file.imagej_metadata["unit"] == "um" and file.imagej_metadata["finterval"] == 0.25
        assert file.imagej_metadata["vunit"] == "um/s"
        assert file.pages[0].resolution == (2, 2)
    for place, factor in enumerate((2, 4, -2)):
        assert np.allclose(found[place], factor * FLOW.transpose(2, 0, 1))


IMAGEJ = Path("/usr/share/java/ij.jar")
SHOW = """public class Show { public static void main(String[] files) { for (String file : files) {
    ij.ImagePlus image = new ij.io.Opener().openImage(file);
    ij.measure.Calibration scale = image.getCalibration();
    System.out.print(image.getNChannels() + " " + image.getNFrames() + " " + scale.pixelWidth + " "
        + scale.frameInterval + " " + scale.getTimeUnit() + " " + scale.getValueUnit());
    for (int plane = 1; plane <= image.getStackSize(); plane++)
        for (float value : (float[]) image.getStack().getPixels(plane)) System.out.print(" " + value);
    System.out.println();
} } }"""


@pytest.mark.skipif(not IMAGEJ.exists(), reason="not installed: ImageJ")
def test_imagej_opens_a_stack(tmp_path, monkeypatch):
    program("javac")
    flows = np.stack([FLOW, 2 * FLOW, -FLOW])[:, :5, :7]
    written(FlowStack(tmp_path / "small.tif", 3, MICRONS), *flows)
    written(FlowStack(tmp_path / "one.tif", 3, MICRONS), flows[0])
    monkeypatch.setattr(measurements, "LARGEST_PLAIN_TIFF", 0)
    written(FlowStack(tmp_path / "large.tif", 3, MICRONS), *flows)
    (tmp_path / "Show.java").write_text(SHOW)
    files = [tmp_path / name for name in ("Show.java", "small.tif", "one.tif", "large.tif")]
    lines = output_of("java", "-Djava.awt.headless=true", "-cp", IMAGEJ, *files).decode().splitlines()
    for line, pairs in zip(lines, (3, 1, 3), strict=True):
        words = line.split()
        assert words[:6] == ["2", str(pairs), "0.5", "0.25", "s", "um/s"]
        assert np.array_equal(np.array(words[6:], np.float32), 2 * flows[:pairs].transpose(0, 3, 1, 2).ravel())


def test_a_stack_has_one_size(tmp_path):
    stack = FlowStack(tmp_path / "flow.tif", 2, Scale())
    stack.write("a", FLOW)
    with pytest.raises(InputError, match="'b' has another size"):
        stack.write("b", FLOW[:9])
    stack.close()


@pytest.mark.parametrize(
    ("times", "flags", "speeds"),
    [
        ([0, 40, 80, 160, 200, 320], "--interval 40ms", [1, 1, 1 / 2, 1, 1 / 3]),  # dropped frames
        ([0, 40, 120, 200, 280, 360], "--interval 40ms", [1, *[1 / 2] * 4]),  # most at half the rate
        ([0, 40, 80, 160, 200, 240], "--interval 1ms", [40, 40, 20, 40, 40]),  # slow motion
        ([0, 40, 80, 160, 200], "--interval 40ms --step 2", [1 / 2, 1 / 3, 1 / 3]),
        ([0, 4, 8, 13, 17, 21], "--interval 4ms", [10] * 5),  # 240 a second, rounded
        ([0, 40, 80, 160], "", [40] * 3),  # per frame
    ],
)
def test_speeds_follow_the_times_of_the_frames(tmp_path, monkeypatch, capsys, times, flags, speeds):
    film = encode(tmp_path / "film.mkv", np.zeros((len(times), 16, 16, 3), np.uint8), times)
    monkeypatch.setattr(predict, "choose_predictor", lambda _: lambda *_, **__: np.full((16, 16, 2), 40, np.float32))
    assert main(["predict", str(film), "-o", str(tmp_path / "out"), "--format=tif", "--grid=16", *flags.split()]) == 0
    assert np.loadtxt(tmp_path / "out" / "vectors.csv", delimiter=",", skiprows=1)[:, 3] == pytest.approx(speeds, 1e-4)
    assert tifffile.imread(tmp_path / "out" / "flow.tif")[:, 0, 0, 0] == pytest.approx(speeds)
    assert ("uneven" in capsys.readouterr().out) == (times[1] == 40)


def test_a_stack_without_units_has_pixels_a_frame(tmp_path):
    written(FlowStack(tmp_path / "flow.tif", 1, Scale()), FLOW)
    assert np.array_equal(tifffile.imread(tmp_path / "flow.tif").reshape(2, 40, 50), FLOW.transpose(2, 0, 1))


def test_a_table_has_the_mean_of_each_cell_at_its_centre(tmp_path):
    written(VectorTable(tmp_path / "vectors.csv", 20, MICRONS), FLOW, FLOW)
    with (tmp_path / "vectors.csv").open(newline="") as file:
        header, *rows = csv.reader(file)
    assert header == ["pair", "x [um]", "y [um]", "u [um/s]", "v [um/s]"]
    assert len(rows) == 2 * 2 * 2
    rows = np.array(rows, float)
    assert rows[:4, 1:3].tolist() == [[5, 5], [15, 5], [5, 15], [15, 15]]
    assert np.allclose(rows[6, 3:], 2 * FLOW[20:, :20].mean((0, 1)), rtol=1e-4)


def test_a_grid_coarser_than_the_frames_is_said(tmp_path):
    table = VectorTable(tmp_path / "vectors.csv", 64, Scale())
    with pytest.raises(InputError, match="A grid of 64 pixels has no cell in frames of 50x40"):
        table.write("0", FLOW)
    table.close()


@pytest.mark.parametrize(
    ("text", "value", "unit"),
    [("0.32um", 0.32, "um"), (" 40 ms ", 40, "ms"), ("1e-3m", 1e-3, "m"), (".5µm", 0.5, "um")],
)
def test_quantities_are_read_as_typed(text, value, unit):
    assert read_quantity(text) == Quantity(value, unit)


@pytest.mark.parametrize("text", ["", "um", "5", "0um", "-1s", "1 2s", "1um/s"])
def test_what_is_no_quantity_is_said(text):
    with pytest.raises(ValueError, match=r"such as 0\.32um"):
        read_quantity(text)


def test_predict_writes_a_stack_and_a_table(tmp_path, capsys):
    (tmp_path / "frames").mkdir()
    for number in range(3):
        write_image(tmp_path / "frames" / f"{number}.png", np.full((64, 96, 3), number, np.uint8))
    words = ["predict", str(tmp_path / "frames"), "-o", str(tmp_path / "out"), "--network", "zero"]
    assert main([*words, "--format", "tif", "--grid", "32", "--unit", "0.32um", "--interval", "0.5s"]) == 0
    assert tifffile.imread(tmp_path / "out" / "flow.tif").shape == (2, 2, 64, 96)
    assert len((tmp_path / "out" / "vectors.csv").read_text().splitlines()) == 1 + 2 * 2 * 3
    assert main([*words, "--overwrite", "--format", "tif", "--every", "4", "--interval", "0.5s"]) == 0
    assert "finterval=2\n" in tifffile.tiffcomment(tmp_path / "out" / "flow.tif")
    assert main([*words, "--overwrite", "--unit", "0.32um"]) == 2
    assert "--unit and --interval are for --format tif and --grid" in capsys.readouterr().err


def test_each_axis_has_its_own_pixel_size(tmp_path):
    scale, flow = Scale(read_pixel_size("0.5x2µm"), Quantity(0.25, "s")), np.ones((8, 8, 2), np.float32)
    written(VectorTable(tmp_path / "a.csv", 8, scale), flow)
    assert (tmp_path / "a.csv").read_text().split()[-1] == "0,2,8,2,8"
    written(FlowStack(tmp_path / "a.tif", 1, scale), flow)
    with tifffile.TiffFile(tmp_path / "a.tif") as file:
        assert file.asarray()[:, 0, 0].tolist() == [2, 8] and file.pages[0].resolution == (2, 0.5)


@pytest.mark.parametrize(("name", "sides"), [("a.tif", "1x0.5"), ("a.mp4", "1x0.5"), ("turned.mp4", "1x2")])
@pytest.mark.parametrize("verb", ["predict --grid 32", "track --points points.csv"])
def test_one_size_is_refused_for_pixels_that_are_not_square(tmp_path, monkeypatch, capsys, verb, name, sides):
    monkeypatch.chdir(tmp_path)
    frames = np.zeros((2, 64, 96), np.uint8)
    if name == "a.tif":
        tifffile.imwrite(name, frames, imagej=True, resolution=(2, 4), metadata={"unit": "um", "axes": "TYX"})
    else:
        with av.open(name, "w") as container:
            stream = container.add_stream("mpeg4", 25, width=96, height=64)
            stream.cctx.sample_aspect_ratio = Fraction(2)
            stream.set_display_rotation(90 * (name == "turned.mp4"))
            for frame in (*(av.VideoFrame.from_ndarray(one, "gray") for one in frames), None):
                container.mux(stream.encode(frame))
    Path("points.csv").write_text("x [um],y [um]\n10,10\n")
    words = [*verb.split(), name, "-o", "out", "--speed", "fastest", "--unit"]
    assert main([*words, "1um"]) == 2 and f"--unit {sides}um if 1 um is the width" in capsys.readouterr().err
    assert main([*words, "1x0.5um"]) == 0
    if verb.startswith("track"):
        assert np.loadtxt("out/tracks.csv", delimiter=",", skiprows=1)[0, 2:4].tolist() == [10, 20]
    else:
        assert Path("out/vectors.csv").read_text().splitlines()[1].startswith("0,16,8,")
