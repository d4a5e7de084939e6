"""The endings of the files that can be read, for all who look through a folder."""

from mdflow.data.decoding.containers import IMAGE_FORMATS

IMAGE_SUFFIXES = (*(ending for form in IMAGE_FORMATS.values() for ending in form.endings), ".exr")
"""Of the images that mdflow.data.decoding.pixels decodes."""

VIDEO_ENDINGS = {
    "mov": (".mp4", ".mov", ".m4v", ".qt", ".3gp", ".3g2", ".f4v", ".ismv", ".mj2", ".psp", ".insv", ".360"),
    "matroska": (".mkv", ".webm", ".mk3d"),
    "avi": (".avi", ".divx"),
    "mpeg": (".mpg", ".mpeg", ".vob", ".mod"),
    "mpegvideo": (".m1v", ".m2v"),
    "mpegts": (".ts", ".mts", ".m2ts", ".m2t", ".tod"),
    "asf": (".wmv", ".asf"),
    "flv": (".flv",),
    "ogg": (".ogv", ".ogg"),
    "mxf": (".mxf",),
    "gif": (".gif",),
    "yuv4mpegpipe": (".y4m",),
    "nut": (".nut",),
    "ivf": (".ivf",),
    "h264": (".h264", ".h26l", ".264", ".avc"),
    "hevc": (".hevc", ".h265", ".265"),
    "m4v": (".m4v",),
    "obu": (".obu",),
    "mjpeg": (".mjpeg", ".mjpg"),
    "mpjpeg": (".mjpg",),
    "dv": (".dv", ".dif"),
}
"""By FFmpeg's names of the containers that mdflow.data.decoding.video opens: what their files are called.

Missing on purpose: endings of sound alone (.m4a), and of the small copies that cameras put beside a film (.lrv).
"""

VIDEO_SUFFIXES = tuple(ending for endings in VIDEO_ENDINGS.values() for ending in endings)
