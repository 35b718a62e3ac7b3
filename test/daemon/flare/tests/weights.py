"""weights.py JOB   prints the job's model at the node in ALTHING_DATA_DIR as JSON."""

import json
import sys

from althing_node import connect, fetch_weights

_, tensors = fetch_weights(connect(), sys.argv[1])
print(json.dumps({name: one.ravel().tolist() for name, one in tensors.items()}))
