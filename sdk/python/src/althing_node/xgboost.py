"""Loads a job's explainable boosting machine or boosted trees into XGBoost, and prepares its input."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any

from .extras import require

require("xgboost", "xgboost", "pandas")

import numpy
import pandas
import xgboost

from .columns import read_columns
from .derivation import Derivation

if TYPE_CHECKING:
    from .connection import Node


def fetch_booster(node: Node, job: str) -> xgboost.Booster:
    """Returns a job's latest model as an `xgboost.Booster`.

    Raises:
        AlthingError: `model.not_found`, or `model.wrong_format` for a neural network or a regression.
    """
    exported = node.model.export(job=job, format="xgboost")
    return xgboost.Booster(model_file=bytearray(node.fetch(exported["files"][0]["path"])))


def features(booster: xgboost.Booster, records: pandas.DataFrame) -> pandas.DataFrame:
    """Converts raw records, with or without the label, to the columns and types that the model expects.

    It computes the job's derived columns, and warns if rows are outside its cohort.

    Raises:
        ValueError: the model did not come from a node, a column is missing, or a cell is unreadable or would have
            been rejected in training.
    """
    derivation, metadata = booster.attr("althing.derivation"), booster.attr("althing.records")
    if derivation is not None:
        derived = Derivation(json.loads(derivation))
        columns, codes = derived.features, derived.codes(records)
    elif metadata is not None:
        described = json.loads(metadata)
        columns = described["features"].get("columns") or _counted(described, records)
        codes = read_columns(columns, records)
    else:
        raise ValueError("This model has no schema. Export one with `althing model export --format xgboost`.")
    names = booster.feature_names or [column["name"] for column in columns]
    return pandas.DataFrame({name: _typed(column, codes[column["name"]]) for name, column in zip(names, columns)}, records.index)


def _counted(described: dict[str, Any], records: pandas.DataFrame) -> list[dict[str, Any]]:
    names = [name for name in records if name != described["label"].get("column")]
    count = described["features"]["count"]
    if len(names) != count:
        raise ValueError(f"The records have {len(names)} columns besides the label, but the model expects {count}.")
    return [{"name": name, "kind": "number"} for name in names]


def _typed(column: dict[str, Any], codes: numpy.ndarray) -> pandas.Categorical | numpy.ndarray:
    if column["kind"] == "category":
        return pandas.Categorical.from_codes(numpy.nan_to_num(codes, nan=-1).clip(min=-1).astype(int), column["values"])
    return codes.astype(numpy.float32)
