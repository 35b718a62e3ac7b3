"""Finds the names of an app's metrics in its source, so that they depend on no record."""

from __future__ import annotations

import ast
import re
import sys
from pathlib import Path

# As in the node's namedMetrics.ts.
NAME = re.compile(r"[A-Za-z][\w./-]{0,26}", re.ASCII)
MAX_METRICS = 16
# Without noise, wide bounds cost no precision.
BOUND = 1e12


def default_metrics(folder: Path, weight_key: str) -> dict[str, list[float]]:
    """Returns `training.metrics`: the keys that the loaded app writes beside `weight_key` in a dictionary."""
    paths = [
        Path(file).resolve()
        for module in list(sys.modules.values())
        if isinstance(file := getattr(module, "__dict__", {}).get("__file__"), str)
    ]
    root = folder.resolve()
    names: set[str] = set()
    for path in paths:
        if (
            path.suffix != ".py"
            or not path.is_relative_to(root)
            or "site-packages" in path.relative_to(root).parts
            or not path.is_file()
        ):
            continue
        for node in ast.walk(ast.parse(path.read_bytes())):
            if isinstance(node, ast.Dict):
                keys = {key.value for key in node.keys if isinstance(key, ast.Constant) and isinstance(key.value, str)}
                names |= keys - {weight_key} if weight_key in keys else set()
    return {name: [-BOUND, BOUND] for name in sorted(filter(NAME.fullmatch, names))[:MAX_METRICS]}
