"""Applies predict.py to the texts and images of a JSON file, and prints its results or refusals."""

import base64
import io
import json
import runpy
import sys
from pathlib import Path

script = runpy.run_path(sys.argv[1])
cases = json.loads(Path(sys.argv[2]).read_bytes())


def square_of(file: str, version: int) -> str:
    try:
        square = script["decode_image"](io.BytesIO(base64.b64decode(file)), cases["pixels"], version)
    except script["UnreadImage"] as refusal:
        return str(refusal)
    return base64.b64encode(square.tobytes()).decode()


words = [script["hashed_words"](text, 64, version).tolist() for text, version in cases["texts"]]
print(json.dumps({"words": words, "squares": [square_of(*image) for image in cases["images"]]}))
