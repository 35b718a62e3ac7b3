"""Loads a job's explainable boosting machine or boosted trees into XGBoost, and prepares its input."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any

from .cells import cell_reader, words_of
from .extras import require

require("xgboost", "xgboost", "pandas")

import numpy
import pandas
import xgboost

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

    Raises:
        ValueError: the model did not come from a node, a column is missing, or a cell is unreadable or would have
            been rejected in training.
    """
    metadata = booster.attr("althing.records")
    if metadata is None:
        raise ValueError("This model has no schema. Export one with `althing model export --format xgboost`.")
    described = json.loads(metadata)
    columns = described["features"].get("columns") or _counted(described, records)
    lacking = [column["name"] for column in columns if column["name"] not in records]
    if lacking:
        raise ValueError(f"The records lack the columns {lacking}.")
    names = booster.feature_names or [column["name"] for column in columns]
    return pandas.DataFrame({name: _coded(column, records[column["name"]]) for name, column in zip(names, columns)})


def _counted(described: dict[str, Any], records: pandas.DataFrame) -> list[dict[str, Any]]:
    names = [name for name in records if name != described["label"].get("column")]
    count = described["features"]["count"]
    if len(names) != count:
        raise ValueError(f"The records have {len(names)} columns besides the label, but the model expects {count}.")
    return [{"name": name, "kind": "number"} for name in names]


def _coded(column: dict[str, Any], cells: pandas.Series) -> pandas.Series:
    kind, read = column["kind"], cell_reader(column)
    indices, distinct = pandas.factorize(_texts(column, cells))
    readings = [read(text) for text in distinct]
    codes = numpy.array([numpy.inf if code is None else code for code in readings], float)[indices]
    if kind == "category":
        return pandas.Series(pandas.Categorical.from_codes(numpy.nan_to_num(codes, nan=-1).astype(int), column["values"]), cells.index)
    fits = numpy.isfinite(codes) | (numpy.isnan(codes) & ("missing" in column))
    if not fits.all():
        raise ValueError(
            f'Row {fits.argmin() + 1} has no {kind} value in column "{column["name"]}": correct or remove it. '
            "For a decimal comma or another date format, convert the file with `althing model inputs JOB FILE`."
        )
    return pandas.Series(codes.astype(numpy.float32), cells.index)


def _texts(column: dict[str, Any], cells: pandas.Series) -> pandas.Series:
    # pandas reads whole numbers with a gap among them as floats: 1.0 is the file's 1.
    typed = cells if column["kind"] == "number" else cells.convert_dtypes()
    texts = typed.astype("string").fillna("")
    if column["kind"] != "yes-no" or not pandas.api.types.is_bool_dtype(typed):
        return texts
    words = words_of(column)
    return texts.replace({"False": words["no"][0], "True": words["yes"][0]})
