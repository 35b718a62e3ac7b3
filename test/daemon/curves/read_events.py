"""Prints the scalars below a folder as TensorBoard's reader finds them: {run: {tag: [[step, value], ...]}}."""

import json
import math
import sys

from tensorboard.backend.event_processing.plugin_event_multiplexer import EventMultiplexer
from tensorboard.util.tensor_util import make_ndarray


def points_of(reader: EventMultiplexer, run: str, tag: str) -> list[tuple[int, float | str]]:
    values = [(event.step, make_ndarray(event.tensor_proto).item()) for event in reader.Tensors(run, tag)]
    return [(step, value if math.isfinite(value) else str(value)) for step, value in values]


reader = EventMultiplexer(tensor_size_guidance={"scalars": 0}, purge_orphaned_data=False)
reader.AddRunsFromDirectory(sys.argv[1]).Reload()
runs = reader.PluginRunToTagToContent("scalars")
print(json.dumps({run: {tag: points_of(reader, run, tag) for tag in tags} for run, tags in runs.items()}))
