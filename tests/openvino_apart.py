"""OpenVINO in a process of its own: it needs an older NumPy than mdflow's, so `make` installs both into a folder."""

import os
import pickle
import subprocess
import sys
from pathlib import Path

FOLDER = Path(sys.prefix) / "openvino"
PROGRAM = """
import pickle, sys
sys.modules["openvino_telemetry"] = None  # no usage reports are sent
import openvino

model, images = pickle.load(sys.stdin.buffer)
core, settings = openvino.Core(), {"INFERENCE_PRECISION_HINT": "f32", "INFERENCE_NUM_THREADS": 1}
pickle.dump(core.compile_model(core.read_model(model), "CPU", settings)(images)[0], sys.stdout.buffer)
"""


def by_openvino(model):
    """A function from the images, by their names, to the flow of an ONNX model in float32."""

    def run(images):
        given, environment = pickle.dumps((model.SerializeToString(), images)), os.environ | {"PYTHONPATH": str(FOLDER)}
        done = subprocess.run([sys.executable, "-c", PROGRAM], input=given, env=environment, capture_output=True)
        assert done.returncode == 0, done.stderr.decode()
        return pickle.loads(done.stdout)

    return run
