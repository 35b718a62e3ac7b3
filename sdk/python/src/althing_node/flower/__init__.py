"""Runs an unchanged Flower app as a trainer, with secure aggregation and no server.

    python -m althing_node.flower NAME FOLDER --node-config "partition-id=0 num-partitions=3"

The app runs its own training loop, so it gets no record-level privacy from the node.
"""

import os
from importlib.metadata import version

from ..extras import require

# The adapter uses parts of Flower that are not public, and copies the arithmetic of its strategies.
SUPPORTED_VERSION = "1.42"

# Flower reads these when it is imported.
os.environ.update(FLWR_TELEMETRY_ENABLED="0", FLWR_DISABLE_UPDATE_CHECK="1")

require("flower", "flwr")
if version("flwr").split(".")[:2] != SUPPORTED_VERSION.split("."):
    raise ImportError(
        f"Althing supports flwr {SUPPORTED_VERSION}.x, but {version('flwr')} is installed: "
        f"`pip install 'flwr=={SUPPORTED_VERSION}.*'`."
    )
