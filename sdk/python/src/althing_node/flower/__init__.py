"""Runs an unchanged Flower project as a trainer, with secure aggregation and no server.

    python -m althing_node.flower NAME FOLDER --node-config "partition-id=0 num-partitions=3"

The project runs its own training loop, so it gets no record-level privacy from the node.
"""

import os

from ..extras import require

# Flower reads these when it is imported.
os.environ.update(FLWR_TELEMETRY_ENABLED="0", FLWR_DISABLE_UPDATE_CHECK="1")

require("flower", "flwr")
