"""Tables of points in the forms that programs write."""

import numpy as np
import pytest
import tifffile
from noisy import panning

from mdflow import InputError
from mdflow.applications.points import read_points
from mdflow.commands import main
from mdflow.data.decoding.calibration import Calibration

LABELS = "scorer,,,me,me,me,me\nbodyparts,,,Nose,Nose,ear,ear\ncoords,,,x,y,x,y\n"
TRACKMATE = "TRACK_ID,POSITION_X,POSITION_Y,FRAME\nTrack ID,X,Y,Frame\nTrack ID,X,Y,Frame\n"


def read(folder, text):
    (folder / "points.csv").write_bytes(text if isinstance(text, bytes) else text.encode())
    return read_points(folder / "points.csv", list("abcdef"), (30, 40))


@pytest.mark.parametrize(
    "text",
    [
        "1.5,2\n3,4",
        "\ufeffY;X\r\n2;1,5\r\n;\r\n4;3",
        "# y x\n2  1.5e0\n4 3",
        "Ants\n ,Area,X,Y\n1,0,1.5,2\n2,0,3,4",
        " ,Label,XM,YM\n1,,2,2.5\n2,,3.5,4.5\n3,Mean,2.75,3.5",
        "name,x (px),y (px)\n#1,1.5,2\n# a remark\n# old,7,7\n#2,3,4",
        "x,y\n1.5,2\n#7,7\n3,4",
        "name,x,y\nant,1.5,2\nant,3,4",
        "index,axis-0,axis-1\n0,2,1.5\n1,4,3",
        "nose_x,nose_y,ear_x,ear_y\n1.5,2,3,4",
        "X1,Y1,X2,Y2\n1.5,2,3,4",
        LABELS + "labeled-data,clip,a.png,1.5,2,3,4",
    ],
)
def test_points_are_read_as_programs_write_them(tmp_path, text):
    assert [each.tolist() for each in read(tmp_path, text).queries] == [[[1.5, 2], [3, 4]], [0, 0], [0, 1]]


@pytest.mark.parametrize(
    ("text", "tracks"),
    [
        (" ,X,Y,Slice\n1,1,2,1\n2,3,4,5", [0, 1]),
        (" ,X,Y,Ch,Slice,Frame\n1,1,2,1,2,1\n2,3,4,1,2,5", [0, 1]),
        ("Track n°\tSlice n°\tX\tY\n1\t1\t1\t2\n1\t5\t3\t4".encode("latin-1"), [0, 0]),
        (TRACKMATE + ",(pixel),(pixel),\n7,1,2,0\n7,3,4,4", [0, 0]),
        ("# t x y\n0 1 2\n4 3 4", [0, 1]),
        ("frame,point,x,y,visible\n0,0,1,2,1\n2,0,-9,9,0\n4,0,3,4,1", [0, 0]),
        ("index,axis-0,axis-1,axis-2\n0,0.0,2,1\n1,4.0,4,3", [0, 1]),
        ("index,axis-0,axis-1,axis-2,axis-3\n0,0,0,2,1\n1,4,0,4,3", [0, 1]),
        (LABELS + "labeled-data,clip,a.png,1,2,,\nlabeled-data,clip,e.png,,,3,4", [0, 1]),
        ("bodyparts,ear,ear\ncoords,x,y\ndata\\clip\\img000.png,1,2\ndata/clip/img004.png,3,4", [0, 0]),
        ("bodyparts,ear,ear,ear\ncoords,x,y,likelihood\n0,1,2,0.9\n1,8,8,0.1\n4,3,4,1", [0, 0]),
    ],
)
def test_frames_are_counted_as_each_program_does(tmp_path, text, tracks):
    assert [each.tolist() for each in read(tmp_path, text).queries] == [[[1, 2], [3, 4]], [0, 4], tracks]


def test_animals_keep_their_names(tmp_path):
    text = "individuals,Ann,Ann,Bo,Bo\nbodyparts,ear,ear,ear,ear\ncoords,x,y,x,y\n0,1,2,3,4"
    assert read(tmp_path, text).names == ["Ann ear", "Bo ear"]


def test_a_time_that_is_not_read_is_named(tmp_path):
    assert "'t' is not read" in read(tmp_path, "t,x,y\n0.04,1,2").notes[0]


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ("0,10,20", "Line 1"),
        ("x,y\n#DIV/0!,2\n1,2\nn/a,3", "Line 4 .* x 'n/a' and y '3'"),
        (" ,Label,X,Y\n1,s.tif:7,1,2", "frame 's.tif:7'.* 1 to 6"),
        (" ,Label,X,Y\n1,clip:b,1,2\n2,clip:z,1,2", "frame 'clip:z'"),
        ("x,y,slice\n1,2,7", "frame '7'.* 1 to 6"),
        (LABELS + "data,clip,a.png,1,,3,4", "Line 4"),
        (LABELS + "data,clip,z.png,1,2,3,4", "frame 'z.png'"),
        (LABELS + "data,one,a.png,1,2,3,4\ndata,two,b.png,1,2,3,4", "several videos"),
        ("axis-0,axis-1,axis-2,axis-3\n1,2,3,4", "axis-0 and axis-1"),
        (TRACKMATE + ",(micron),(micron),\n7,1,2,0", "are in um"),
    ],
)
def test_what_is_unclear_is_not_guessed_at(tmp_path, text, sentence):
    with pytest.raises(InputError, match=sentence):
        read(tmp_path, text)


@pytest.mark.parametrize(
    "text",
    [
        # ImageJ 1.53t's Measure of the pixel (10, 20) in slice 5, with the point tool or a square around it.
        " ,Label,X,Y,XM,YM,Slice\n1,s.tif:5,10.000,20.000,10,20,5",
        " ,Label,Area,X,Y,Slice\n1,s.tif:5,0,10.000,20.000,5",
        " ,Label,XM,YM\n1,s.tif:5,10.500,20.500",
        " ,Label,Area,X,Y\n1,s.tif:0005-0020-0010:e,9,10.500,20.500",
        # Other labels.
        " ,Label,X,Y,XM,YM\n1,clip:e.png,10.5,20.5,10.7,20.5",
        " ,Label,XM,YM\n1,e.png:0020-0010,10.5,20.5",
        " ,Label,XM,YM\n1,v.avi:0005-0020-0010:0.16 s,10.5,20.5",
        " ,Label,XM,YM\n1,s.czi:c:1/2 z:2/3 t:5/6 - s.czi #1,10.5,20.5",
    ],
)
def test_each_of_imagejs_measurements_is_the_same_pixel_of_the_same_frame(tmp_path, text):
    assert [each.tolist() for each in read(tmp_path, text).queries] == [[[10, 20]], [4], [0]]


def test_a_label_that_names_no_frame_is_mentioned(tmp_path):
    assert "'Label' is not read" in read(tmp_path, " ,Label,X,Y\n1,v.avi:0.16 s,1,2").notes[0]


def test_deeplabcuts_points_outside_the_frame_do_not_refuse_the_others(tmp_path):
    queries, _, notes = read(tmp_path, LABELS + "data,clip,a.png,-1.25,2,39.25,31\ndata,clip,b.png,-0.25,5,70,5")
    assert queries.positions.tolist() == [[0, 2], [39, 29], [-0.25, 5]]
    assert notes[0].startswith("Moved 2") and notes[1].startswith("Left out 1")


def test_deeplabcuts_table_of_a_larger_video_is_refused(tmp_path):
    queries = read(tmp_path, LABELS + "data,clip,a.png,1,2,80,60\ndata,clip,b.png,90,5,70,5").queries
    with pytest.raises(InputError, match=r"\(80, 60\) is outside"):
        queries.require_inside(np.zeros((30, 40)))


def positions(folder, text, **calibrations):
    (folder / "points.csv").write_text(text, encoding="utf-8")
    return read_points(folder / "points.csv", list("ab"), (2000, 3000), **calibrations).queries.positions.tolist()


@pytest.mark.parametrize(
    "text",
    [
        'x,y\n"1,250",30\n64.5,20',
        'x,y\n"1,250.0",30\n64.500,20',
        "x\ty\n1,250\t30\n64.5\t20",
        "x;y\n1.250;30\n64,5;20",
        "x;y\n1.250,00;30,00\n64,50;20,00",
        "x;y\n1250,000;30,000\n64,500;20,000",
        "x;y\n1\u00a0250;30\n64,5;20",
        "x;y\n1'250;30\n64.5;20",
    ],
)
def test_a_sign_between_thousands_is_no_decimal_sign(tmp_path, text):
    assert positions(tmp_path, text) == [[1250, 30], [64.5, 20]]


@pytest.mark.parametrize("text", ["x,y\n1.250,30\n64.500,20", "x;y\n1,250;30\n64,500;20", "x;y\n1,250;30\n64,5;20"])
def test_three_decimals_are_no_thousands(tmp_path, text):
    assert positions(tmp_path, text) == [[1.25, 30], [64.5, 20]]


@pytest.mark.parametrize("text", ['x,y\n"1,250",30', "x;y\n1.250;30", "x;y\n1,250;1,030", "x;y;frame\n5;5;1,000"])
def test_a_number_that_can_be_read_in_two_ways_is_refused(tmp_path, text):
    with pytest.raises(InputError, match=r"In line 2 of .* can be 1\d{3} or 1\.\d+; .* thousands"):
        positions(tmp_path, text)


MICRONS = Calibration("um", (0.5, 0.25))


@pytest.mark.parametrize(
    ("text", "typed"),
    [
        ("x [µm],y [µm]\n1000,20", None),
        ("x_um,y_um\n1000,20", None),
        ("nose_x (mm),nose_y (mm)\n1,0.02", None),
        (TRACKMATE + ",(micron),(micron),\n7,1000,20,0", None),
        (" ,Area,X,Y\n1,0,1000,20", Calibration("um", (0.5, 0.5))),
        (" ,Area,X,Y\n1,9,1000.25,20.125", Calibration("um", (0.5, 0.5))),  # a centre, from the pixel's corner
        (" ,Area,X,Y\n1,0,2000,80", None),  # as micrometres it would be outside
        ("X (px),Y (px)\n2000,80", None),
        ("x,y\n2000,80", None),
    ],
)
def test_positions_on_a_calibrated_stack_become_pixels(tmp_path, text, typed):
    assert positions(tmp_path, text, stored=MICRONS, typed=typed) == [[2000, 80]]


@pytest.mark.parametrize("header", ["x_um,y_um", "X (microns),Y (microns)", "x [mm],y [mm]"])
def test_a_unit_is_not_taken_for_pixels_where_the_images_have_no_scale(tmp_path, header):
    with pytest.raises(InputError, match=r"are in [um]m, and the size of a pixel is not known; .*--unit"):
        positions(tmp_path, f"{header}\n10,20")


@pytest.mark.parametrize("form", ["imagej", "ome", "files"])
def test_imagejs_table_of_a_calibrated_stack_needs_its_unit(tmp_path, monkeypatch, capsys, form):
    monkeypatch.chdir(tmp_path)
    frames, imagej = panning(2)[..., 0], {"imagej": True, "resolution": (2.5, 2.5), "metadata": {"unit": "micron"}}
    ome = {"ome": True, "metadata": {"axes": "TYX", "PhysicalSizeX": 0.4, "PhysicalSizeY": 0.4}}
    files = {"0.tif": frames[0], "1.tif": frames[1]} if form == "files" else {"cells.tif": frames}
    for name, pixels in files.items():
        tifffile.imwrite(name, pixels, **(ome if form == "ome" else imagej))
    (tmp_path / "points.csv").write_text(" ,Area,X,Y\n1,0,40,12\n")
    command = ["track", *files, "--points", "points.csv", "--speed", "fastest"]
    assert main([*command, "-o", "none"]) == 2 and "--unit 0.4um if so, or --unit 1px" in capsys.readouterr().err
    for unit, start in (("0.4um", [100, 30]), ("1px", [40, 12])):
        assert main([*command, "-o", unit, "--unit", unit]) == 0
        assert np.loadtxt(f"{unit}/tracks.csv", delimiter=",", skiprows=1)[0, 2:4].tolist() == start


@pytest.mark.parametrize("encoding", ["cp1252", "utf-8-sig", "utf-16"])
def test_a_table_opens_as_excel_saves_it_on_windows(tmp_path, encoding):
    given = read(tmp_path, "Name;x;y\r\nKäfer;1,5;2\r\ntête;3;4\r\n".encode(encoding))
    assert given.names == ["Käfer", "tête"] and given.queries.positions.tolist() == [[1.5, 2], [3, 4]]
