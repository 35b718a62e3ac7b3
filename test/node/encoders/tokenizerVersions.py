"""Prints the windows that predict.py makes of a text, with a stand-in for one major version of `tokenizers`."""

from __future__ import annotations

import json
import sys
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import MagicMock

major, text = sys.argv[1:]


def from_str(rules: str) -> SimpleNamespace:
    settings = json.loads(rules)

    def encode(words: str, add_special_tokens: bool = True) -> SimpleNamespace:
        ids = [len(word) for word in words.split()][: settings["truncation"]]
        framed = [101, *ids, 102] if add_special_tokens else ids
        return SimpleNamespace(ids=framed + [0] * ((settings["padding"] or 0) - len(framed)))

    encoder = SimpleNamespace(encode=encode)
    return encoder if major == "0" else SimpleNamespace(compile=lambda: encoder)


numpy = MagicMock()
sys.modules.update(numpy=numpy, onnxruntime=MagicMock(), tokenizers=MagicMock(**{"Tokenizer.from_str": from_str}))
sys.path.insert(0, str(Path(__file__).parents[3] / "node/encoders"))

graph = MagicMock(**{"run.return_value": [MagicMock()]})
recipe = {"windowTokens": 4, "width": 1, "output": "tokens"}
__import__("predict").text_encoder(graph, recipe, b'{"truncation": 2, "padding": 8}')(text)
print(json.dumps([call.args[0][0] for call in numpy.array.call_args_list]))
