"""The Python verifier's verdict on each case of bothVerifiers.ts: JSON in, JSON out."""

import io
import json
import sys
from base64 import b64decode, b64encode
from functools import cache
from pathlib import Path

sys.path.append(str(Path(__file__).parents[3] / "sdk/python/src/althing_node"))
import audit

# Most cases have the same keys and signatures.
audit._is_signature = cache(audit._is_signature)
audit._point = cache(audit._point)


def verdict(case):
    try:
        file, policy = io.BytesIO(b64decode(case["file"])), audit.Policy(b64decode(case["policy"]))
        found = audit.verify(file, policy, case.get("known", ()), case.get("cosignedSinceSeconds"), case.get("partial"))
    except audit.Flaw as flaw:
        return flaw.code
    return f"{found.entries.start}-{found.entries.stop} of {found.size} {b64encode(found.root).decode()}"


json.dump([verdict(case) for case in json.load(sys.stdin.buffer)], sys.stdout)
