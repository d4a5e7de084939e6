"""What is done with a flow: `mdflow.warp`, `mdflow.track` and `mdflow.interpolate`."""
