"""Random drives with exact flow, as a dashcam records them.

`world` draws a road and what stands beside it, with the textures of `surfaces` and `vehicles`. `rendering` projects it,
and `dashcam` adds the lens, the car's own parts (`windscreen`) and the codec.
"""
