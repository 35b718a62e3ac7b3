"""Small functions of FLARE that scripts and jobs import."""

from __future__ import annotations

import importlib
import operator
import pickle
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

from .fl_model import AlgorithmConstants, FLModel

_COMPARISONS = {">=": operator.ge, "<=": operator.le, ">": operator.gt, "<": operator.lt, "=": operator.eq}


def get_fedprox_mu(model: FLModel) -> float:
    if AlgorithmConstants.FEDPROX_MU not in model.meta:
        raise ValueError("The received model has no fedprox_mu. Define the job with FedProxRecipe.")
    return float(model.meta[AlgorithmConstants.FEDPROX_MU])


def parse_compare_criteria(compare_expr: str) -> tuple[str, float, Callable[[Any, Any], Any]]:
    """Splits a condition such as `accuracy >= 80`."""
    metric, comparison, target = compare_expr.split(" ")
    return metric, float(target), _COMPARISONS[comparison]


def split_gpus(gpus: str) -> list[str]:
    """Returns `["0,1", "2"]` for `[0,1],2`."""
    return [group.strip("[]") for group in re.findall(r"\[[^\]]*\]|[^,]+", gpus.replace(" ", ""))]


def name_check(name: str, entity_type: str) -> tuple[bool, str]:
    """Never objects, because no name reaches FLARE."""
    return False, ""


def optional_import(module: str, name: str = "") -> tuple[Any, bool]:
    try:
        found = importlib.import_module(module)
        return getattr(found, name) if name else found, True
    except (ImportError, AttributeError):
        return None, False


def dumpf(obj: Any, file_path: str) -> None:
    """Writes a pickle, where FLARE writes its own format."""
    with Path(file_path).open("wb") as file:
        pickle.dump(obj, file)
