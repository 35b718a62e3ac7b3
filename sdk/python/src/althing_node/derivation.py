"""Applies a job's cohort and derived columns to records, for exports that cannot compute them."""

from __future__ import annotations

import json
import os
import warnings
from pathlib import Path
from typing import TYPE_CHECKING, Any, Mapping

from .extras import require

require("notebook", "pandas")

import numpy
import pandas

from .cells import day_number
from .columns import column_codes, read_columns
from .expressions import check_steps, evaluate
from .rich_inputs import extra_inputs, is_rich, position

if TYPE_CHECKING:
    from .connection import Node

VERSION = 2
_MAX_DERIVED_COLUMNS = 64
_MAX_MAGNITUDE = 1e38
_TFJS_MISSING = -1e38
_KINDS = ("number", "date", "timestamp", "yes-no", "category")
_SCALES = ("symmetric", "unit", "none")


class Derivation:
    """The `derivation` of an exported model. Records are data frames with the registered schema's columns.

    The methods that prepare records keep those outside the cohort, and warn about their number. They raise
    `ValueError` if a column is missing, or a cell is unreadable or would have been rejected in training.

    Attributes:
        columns: the names of the registered columns that the model reads.
        features: the schema entries of the model's features, derived ones included.

    Raises:
        ValueError: the description is malformed, or comes from a newer release.
    """

    def __init__(self, described: Mapping[str, Any]):
        try:
            _check(described)
        except (KeyError, TypeError, ValueError) as error:
            raise ValueError(f"The model's derivation cannot be read ({error}). Update althing-node, or export it again.") from error
        self._described = described
        self.columns: list[str] = [column["name"] for column in described["inputs"]]
        self.features: list[dict[str, Any]] = described["features"]["columns"]

    def codes(self, records: pandas.DataFrame) -> dict[str, numpy.ndarray]:
        """Returns each feature's [rows] float64 codes, by name. NaN is a missing value, and an unlisted category is negative."""
        values = _with_derived(self._described, read_columns(self._described["inputs"], records), len(records))
        for column in self._described["derived"]:
            values[column["name"]] = values[column["name"]].clip(-_MAX_MAGNITUDE, _MAX_MAGNITUDE)
        outside = self.outside_cohort(records)
        if outside is not None and outside.any():
            cohort = self._described["cohort"]["expression"]
            warnings.warn(f"{outside.sum()} of {len(records)} rows are outside the model's cohort: {cohort}", stacklevel=2)
        return {column["name"]: values[column["name"]] for column in self.features}

    def network_inputs(self, records: pandas.DataFrame) -> numpy.ndarray:
        """Returns float32 [rows, inputs] for the weights of a safetensors export, or for `torch.load_model`."""
        codes, scale = self.codes(records), self._described["features"]["scale"]
        inputs = []
        for column in self.features:
            inputs += [*_encoded(column, codes[column["name"]], scale), *extra_inputs(column, codes[column["name"]])]
        return numpy.column_stack(inputs).astype(numpy.float32)

    def tfjs_inputs(self, records: pandas.DataFrame) -> numpy.ndarray:
        """Returns float32 [rows, features] for a TensorFlow.js export.

        A model with timestamps, codes, hashed categories or logarithmic numbers takes its `network_inputs`.
        """
        if any(map(is_rich, self.features)):
            return self.network_inputs(records)
        codes = self.codes(records)
        return numpy.column_stack([_for_tfjs(column, codes[column["name"]]) for column in self.features]).astype(numpy.float32)

    def outside_cohort(self, records: pandas.DataFrame) -> numpy.ndarray | None:
        """Returns whether each row is outside the cohort that the model was trained on.

        Returns None if the job has no `where`, or a row has no readable cell for one of its columns.
        """
        cohort = self._described.get("cohort")
        if cohort is None or any(column["name"] not in records for column in cohort["inputs"]):
            return None
        codes = {column["name"]: column_codes(column, records[column["name"]]) for column in cohort["inputs"]}
        if any(numpy.isinf(one).any() for one in codes.values()):
            return None
        return evaluate(cohort["steps"], _with_derived(cohort, codes, len(records)), len(records)) != 1


def read_derivation(path: str | os.PathLike[str]) -> Derivation:
    """Reads the `records.json` of a safetensors export, or the `model.json` of a TensorFlow.js export.

    Raises:
        ValueError: the file has no valid derivation.
    """
    return _derivation_in(Path(path).read_bytes())


def fetch_derivation(node: Node, job: str) -> Derivation:
    """Returns the derivation of a job's network. For trees, use `althing_node.xgboost.features`.

    Raises:
        AlthingError: `model.not_found`, `model.clustered`, or `model.wrong_format` for a tree model.
        ValueError: the job has no derivation.
    """
    files = node.model.export(job=job, format="safetensors")["files"]
    return _derivation_in(node.fetch(next(file["path"] for file in files if file["name"] == "records.json")))


def _derivation_in(file: bytes) -> Derivation:
    content = json.loads(file)
    holder = content.get("userDefinedMetadata", content) if isinstance(content, dict) else None
    if not isinstance(holder, dict) or "derivation" not in holder:
        raise ValueError("This model has no derivation: its job sets none of data.where, derive, label and features.")
    return Derivation(holder["derivation"])


def _with_derived(computation: Mapping[str, Any], codes: dict[str, numpy.ndarray], rows: int) -> dict[str, numpy.ndarray]:
    for column in computation["derived"]:
        codes[column["name"]] = evaluate(column["steps"], codes, rows)
    return codes


def _encoded(column: dict[str, Any], codes: numpy.ndarray, scale: str) -> list[numpy.ndarray]:
    """A feature's inputs to a network: one-hot with a last one for other values, or scaled with a missing indicator."""
    if column["kind"] == "category":
        return [*(codes == place for place in range(len(column["values"]))), ~(codes >= 0)]
    least, largest = position(column, _bounds(column))
    is_missing = numpy.isnan(codes)
    values = position(column, numpy.where(is_missing, _code(column, column.get("missing", numpy.nan)), codes)).clip(least, largest)
    unit = (values - least) / (largest - least)
    scaled = {"none": values, "unit": unit, "symmetric": 2 * unit - 1}[scale]
    return [scaled, is_missing] if "missing" in column else [scaled]


def _for_tfjs(column: dict[str, Any], codes: numpy.ndarray) -> numpy.ndarray:
    if column["kind"] == "category":
        return numpy.nan_to_num(codes, nan=-1)
    # The model would take a very low value for a missing one.
    return numpy.nan_to_num(codes.clip(*_bounds(column)), nan=_TFJS_MISSING)


def _bounds(column: dict[str, Any]) -> tuple[float, float]:
    least, largest = ("no", "yes") if column["kind"] == "yes-no" else column["bounds"]
    return _code(column, least), _code(column, largest)


def _code(column: dict[str, Any], value: Any) -> float:
    """The code of a value in the schema."""
    if not isinstance(value, str):
        return float(value)
    code = day_number(value) if column["kind"] in ("date", "timestamp") else {"no": 0, "yes": 1}.get(value)
    if code is None:
        raise ValueError(f"column {column['name']} has an invalid bound or replacement")
    return code


def _check(described: Mapping[str, Any]) -> None:
    if described["version"] not in range(1, VERSION + 1):
        raise ValueError(f"its version is not from 1 to {VERSION}")
    names = _checked_names(described)
    features = described["features"]
    if features["scale"] not in _SCALES or not features["columns"]:
        raise ValueError("it has an unknown scale or no feature")
    for column in features["columns"]:
        _check_column(column)
        if column["name"] not in names:
            raise ValueError(f"nothing computes the feature {column['name']}")
    if "cohort" in described:
        check_steps(described["cohort"]["steps"], _checked_names(described["cohort"]))


def _checked_names(computation: Mapping[str, Any]) -> set[str]:
    """Validates inputs and derived columns, and returns their names."""
    if len(computation["derived"]) > _MAX_DERIVED_COLUMNS:
        raise ValueError(f"it has more than {_MAX_DERIVED_COLUMNS} derived columns")
    for column in computation["inputs"]:
        _check_column(column)
    names = {column["name"] for column in computation["inputs"]}
    for column in computation["derived"]:
        check_steps(column["steps"], names)
        if column["name"] in names:
            raise ValueError(f"two columns have the name {column['name']}")
        names.add(column["name"])
    return names


def _check_column(column: dict[str, Any]) -> None:
    if column["kind"] not in _KINDS:
        raise ValueError(f"column {column['name']} has an unknown kind")
    if column["kind"] == "category":
        is_valid = isinstance(column["values"], list) and all(isinstance(value, str) for value in column["values"])
    else:
        least, largest = _bounds(column)
        is_valid = least < largest and least <= _code(column, column.get("missing", least)) <= largest
    if not is_valid:
        raise ValueError(f"column {column['name']} has invalid values or bounds")
