"""Runs an unchanged Flower project as a trainer, with secure aggregation and no server.

    python -m althing_node.flower NAME FOLDER --node-config "partition-id=0 num-partitions=3"

The project runs its own training loop, so it gets no record-level privacy from the node.
"""

import os
from importlib.metadata import version

from ..extras import require

# The Message API needs this version: the adapter uses parts of it that are not public.
SUPPORTED_VERSION = "1.42"
# The older API, with `NumPyClient` and `flwr.server.strategy`, also runs with versions from this one on.
OLDEST_VERSION = "1.4"

# Flower reads these when it is imported.
os.environ.update(FLWR_TELEMETRY_ENABLED="0", FLWR_DISABLE_UPDATE_CHECK="1")


def _release(text: str) -> list[int]:
    return [int(part) for part in text.split(".")[:2]]


require("flower", "flwr")
INSTALLED_VERSION = version("flwr")
if not _release(OLDEST_VERSION) <= _release(INSTALLED_VERSION) <= _release(SUPPORTED_VERSION):
    raise ImportError(
        f"Althing supports flwr {OLDEST_VERSION} to {SUPPORTED_VERSION}.x, but {INSTALLED_VERSION} is installed: "
        f"`pip install 'flwr=={SUPPORTED_VERSION}.*'`."
    )
RUNS_MESSAGE_API = _release(INSTALLED_VERSION) == _release(SUPPORTED_VERSION)
