"""The Python verifier's verdict on each [key, message, signature] in hexadecimal: JSON in, JSON out."""

import json
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).parents[3] / "sdk/python/src/althing_node"))
import audit

json.dump([audit._is_signature(*map(bytes.fromhex, case)) for case in json.load(sys.stdin)], sys.stdout)
