"""Whether two frames have anything to do with each other.

The one measure for cuts and double frames is mdflow_core's (core/python/mdflow_core/cuts.py).
"""

from mdflow.kernels.core_library import module_of_core

compare_frames = module_of_core("cuts").compare_frames
