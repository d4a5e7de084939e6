"""What `mdflow interpolate` keeps of files that FFmpeg made, and what it says of the rest."""

from pathlib import Path

import av
import cv2
import numpy as np
import pytest
from films import blocks, encode
from programs import output_of

from mdflow.applications.source import side_data
from mdflow.applications.videos import without_repeats
from mdflow.commands import main
from mdflow.data.decoding.video import Video

GRAY, TONE = "-f lavfi -i color=gray:s=64x48:d=0.4", "-f lavfi -i sine=d=0.4"
SCENE = cv2.resize(blocks(100), None, fx=2, fy=2, interpolation=cv2.INTER_CUBIC)[:64]


@pytest.fixture
def interpolate(tmp_path, monkeypatch, capsys):
    """Runs the command in an empty folder, and gives what it says before its last line."""
    monkeypatch.chdir(tmp_path)

    def run(line: str) -> str:
        assert main(["interpolate", *line.split()]) == 0
        return capsys.readouterr().out.rpartition("Wrote")[0]

    return run


def ffmpeg(line: str) -> bytes:
    return output_of("ffmpeg", "-v", "error", *line.split())


def pan(shifts) -> list[np.ndarray]:
    return [SCENE[:, shift : shift + 96].copy() for shift in shifts]


def shifts_in(name: str) -> list[int]:
    return [int(cv2.matchTemplate(SCENE, frame, cv2.TM_SQDIFF).argmin()) for frame in Video(name)]


def loud_times(name: str) -> np.ndarray:
    """The seconds from the first frame at which a tone is heard."""
    with av.open(name) as file:
        loud = [one.time + np.flatnonzero(one.to_ndarray()[0] > 0.05) / one.rate for one in file.decode(audio=0)]
    return np.concatenate(loud) - Video(name).seconds[0]


@pytest.mark.parametrize("name", ["a.mkv", "a.mp4"])
def test_a_pause_is_held_and_not_added_to_the_end(interpolate, name):
    encode(Path("all.mkv"), pan([0, 4, *[8] * 22, 12]))
    ffmpeg(f"-i all.mkv -vf select='lt(n,3)+eq(n,24)' -vsync vfr {name}")
    assert "pauses" in interpolate(f"{name} -o new.mp4")
    assert shifts_in("new.mp4") == [0, 2, 4, 6, *[8] * 43, 10, 12, 12]


def test_a_pause_at_the_end_is_kept(interpolate):
    ffmpeg(f"{GRAY} -final_delay 64 a.gif")
    interpolate("a.gif -o new.mp4")
    assert len(Video("new.mp4")) == 50


def test_animation_on_twos_moves_evenly(interpolate):
    encode(Path("a.mp4"), pan([0, 0, 8, 8, 16]))
    assert "2 repeated" in interpolate("a.mp4 -o new.mp4")
    assert shifts_in("new.mp4") == [*range(0, 17, 2), 16]
    assert not interpolate("a.mp4 -o kept.mp4 --keep-repeats")
    assert shifts_in("kept.mp4") == [0, 0, 0, 4, 8, 8, 8, 12, 16, 16]


@pytest.mark.parametrize(
    ("shifts", "kept"),
    [([0, 0, 0, 3, 3, 3, 6], [0, 3, 6]), ([0, *[4] * 8, 8], range(10)), ([0, 8, 9, 17], range(4))],
    ids=["on threes", "a rest", "a small step"],
)
def test_only_brief_and_true_repeats_are_replaced(shifts, kept):
    frames = without_repeats(zip(np.arange(len(shifts)) / 24, pan(shifts), strict=True), print)
    assert [round(24 * time) for time, _ in frames] == list(kept)


@pytest.mark.parametrize("fields", ["interlace=tff:0", "interlace=bff:0", "framestep=2,setfield=tff"])
def test_fields_come_in_their_order_and_still_lines_stay(interpolate, fields):
    frames = np.stack(pan(range(0, 16, 2)))
    frames[:, :16], frames[:, [4, 9]] = 200, 20
    encode(Path("all.mkv"), frames, rate=50, crf="0")
    ffmpeg(f"-i all.mkv -vf {fields} -flags +ilme+ildct -crf 10 a.mkv")
    assert ("interlaced" in interpolate("a.mkv -o new.mp4")) == ("interlace" in fields)
    assert shifts_in("new.mp4")[:7] == list(range(0, 14, 2))
    assert np.stack(list(Video("new.mp4")))[:, [4, 9]].mean(axis=(2, 3)).max() < 50


@pytest.mark.parametrize(("codec", "pixels"), [("qtrle", "rgb24"), ("png", "rgb48be"), ("mjpeg", "yuvj422p")])
def test_colours_are_kept_and_their_matrix_is_named(interpolate, codec, pixels):
    encode(Path("a.mov"), np.full((2, 48, 64, 3), [20, 200, 40], np.uint8), codec=codec, pixels=pixels)
    assert ("16 bits" if codec == "png" else "4:2:0") in interpolate("a.mov -o new.mp4")
    assert Video("new.mp4").frame(1).colorspace != 2
    assert cv2.absdiff(Video("new.mp4")[1], Video("a.mov")[0]).max() <= 3


@pytest.mark.parametrize(
    ("codec", "display", "light"), [(264, "mastering-display", "cll"), (265, "master-display", "max-cll")]
)
def test_hdr10_keeps_its_bits_its_metadata_and_what_is_above_white(interpolate, codec, display, light):
    hdr = f"{display}=G(13250,34500)B(7500,3000)R(34000,16000)WP(15635,16450)L(10000000,50):{light}=1000,400"
    values = "-frames 2 -vf format=yuv420p10le,geq=962+4*N:512:512,setparams=color_trc=smpte2084 -color_trc smpte2084"
    ffmpeg(f"{GRAY} {values} -c:v libx{codec} -x{codec}-params qp=1:{hdr} a.mp4")
    assert not interpolate("a.mp4 -o new.mp4")
    old, new = Video("a.mp4").frame(0), Video("new.mp4").frame(0)
    assert (new.format.name, new.color_trc) == ("yuv420p10le", 16)
    assert np.frombuffer(new.planes[0], "<u2")[:64].mean() == pytest.approx(962, abs=1.5)
    for name in ("MASTERING_DISPLAY_METADATA", "CONTENT_LIGHT_LEVEL"):
        assert side_data(new)[name] == side_data(old)[name]


def test_a_turned_video_is_written_upright(interpolate):
    encode(Path("a.mp4"), pan([0, 0]), flag={"degrees": 90})
    assert not interpolate("a.mp4 -o new.mp4")
    assert cv2.PSNR(Video("new.mp4")[0], Video("a.mp4")[0]) > 30


@pytest.mark.parametrize(
    ("layout", "count", "out"), [("quad", 4, "new.mp4"), ("3.0", 3, "new.mkv"), ("6.1", 7, "new.mp4")]
)
def test_each_channel_stays_at_its_loudspeaker(interpolate, layout, count, out):
    tones = "|".join(f"sin({20 + 10 * channel}*2*PI*t)/4" for channel in range(count))
    ffmpeg(f"{GRAY} -f lavfi -i aevalsrc={tones}:c={layout}:d=0.4 -c:a pcm_s16le a.mov")
    if layout == "6.1":  # QuickTime's MPEG_6_1_A has the back centre last, FFmpeg before the sides
        head, name, box = Path("a.mov").read_bytes().rpartition(b"chan")
        Path("a.mov").write_bytes(head + name + box[:4] + bytes([0, 125, 0, 7, 0, 0, 0, 0]) + box[12:])
    assert "encoded again" in interpolate(f"a.mov -o {out}")
    with av.open(out) as file:
        planar = av.AudioResampler("fltp")
        frames = [part for frame in file.decode(audio=0) for part in planar.resample(frame)]
    assert frames[0].layout.name == layout
    hertz = np.abs(np.fft.rfft(np.hstack([one.to_ndarray() for one in frames]), 44100)).argmax(1)
    assert hertz == pytest.approx([20, 30, 40, 50, 80, 60, 70][:count], abs=2)


@pytest.mark.parametrize(("second", "offset"), [("-ac 2 -ar 32000", 0.4), ("", 0), ("", 500)])
def test_joined_recordings_stay_in_step(interpolate, second, offset):
    late = f"{GRAY} {TONE} -af volume=0:enable='lt(t,0.2)' -c:a mp2 -f mpegts"
    Path("a.ts").write_bytes(ffmpeg(f"{late} -") + ffmpeg(f"{late} {second} -output_ts_offset {offset} -"))
    interpolate("a.ts -o new.mp4")
    loud = loud_times("new.mp4")
    assert [loud[0], loud[loud > 0.5][0], loud[-1]] == pytest.approx([0.2, 0.6, 0.8], abs=0.04)


def test_trimmed_sound_does_not_come_back(interpolate):
    ffmpeg(f"{GRAY} {TONE} all.mp4")
    ffmpeg("-ss 0.28 -i all.mp4 -c copy a.mp4")
    assert not interpolate("a.mp4 -o new.mkv")
    assert loud_times("new.mkv")[[0, -1]] == pytest.approx([0, 0.12], abs=0.05)


@pytest.mark.parametrize("flags", ["-c:a mp3 -ar 11025", "-c:a aac -vf setpts=PTS+0.4/TB -vsync vfr"])
def test_sound_of_11_khz_or_before_the_first_frame_is_whole(interpolate, flags):
    ffmpeg(f"{GRAY} {TONE} {flags} a.mkv")
    interpolate("a.mkv -o new.mp4")
    assert np.ptp(loud_times("new.mp4")) == pytest.approx(0.4, abs=0.02)


def test_a_damaged_packet_of_sound_is_named(interpolate):
    ffmpeg(f"{GRAY} {TONE} -c:a mp2 -bsf:a noise=amount='eq(n\\,5)' a.mov")
    assert "1 damaged packet" in interpolate("a.mov -o new.mp4")
    assert loud_times("new.mp4")[-1] == pytest.approx(0.4, abs=0.04)


def test_other_streams_are_kept_or_named(interpolate):
    Path("a.srt").write_text("1\n00:00:00,100 --> 00:00:00,300\nHello\n")
    Path("a.txt").write_bytes(b";FFMETADATA1\ntitle=Caf\xe9\nlens=50\n[CHAPTER]\nTIMEBASE=1/10\nSTART=0\nEND=4\n")
    streams = "-map 0 -map 1 -map 1 -map 2 -map 0 -map_metadata 3 -disposition:a:0 0 -disposition:a:1 default"
    ffmpeg(f"{GRAY} {TONE} -i a.srt -i a.txt {streams} -c:a flac -c:s srt a.mkv")
    assert interpolate("a.mkv -o new.mkv") == "Left out: the video in stream 4 (h264).\n"
    assert ffmpeg("-i new.mkv -f srt -").decode().split() == Path("a.srt").read_text().split()
    said = interpolate("a.mkv -o new.mp4")
    assert "the subtitles in stream 3 (subrip); an .mkv would keep" in said
    assert "the tags LENS" in said
    with av.open("new.mp4") as file:
        assert [bool(one.disposition & av.stream.Disposition.default) for one in file.streams.audio] == [False, True]
        assert (file.metadata["title"][:3], len(file.chapters())) == ("Caf", 1)
