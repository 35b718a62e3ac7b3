"""Turns the result of a statistics job or a query into flat rows."""

from __future__ import annotations

import itertools
import math
from typing import Any, Mapping

from .study.rows import Row, study_rows, with_site_names

Result = Mapping[str, Any]

# The keys under which queries and programs return their table.
TABLES = ("top", "quantiles", "groups", "correlations", "curve", "coefficients", "scores", "weights", "largest", "smallest")
# The fields that describe a result, and are not among its values.
ABOUT = ("kind", "warnings", "clampedTo", "person")


def result_of(answer: Result) -> Result | None:
    """Returns the statistics in a job, a local query or a local evaluation, but not the `parts` of a vertical model."""
    result = answer if "measures" in answer else answer.get("answer")
    return result if isinstance(result, Mapping) and "parts" not in result else None


def result_rows(result: Result, organizations: Mapping[str, str]) -> tuple[list[Row], dict[str, Any]]:
    """Returns a result's rows, and its fields that are not in them.

    Args:
        organizations: their names, by peer ID.
    """
    rows, used = _table(result, organizations)
    return [_flat(row) for row in rows], {key: value for key, value in result.items() if key not in used}


def _table(result: Result, organizations: Mapping[str, str]) -> tuple[list[Row], tuple[str, ...]]:
    if "analyses" in result:
        return study_rows(with_site_names(result["analyses"], organizations)), ("analyses",)
    if "measures" in result:
        return _metrics(result, organizations), ("measures", "distance", "groups", "sites")
    if "counts" in result:
        return _cells(result), ("counts", "axis", "axes")
    if result.get("hidden") is not None:
        return [{"layer": layer, **row} for layer in ("hidden", "outputs") for row in result[layer]], ("hidden", "outputs")
    for key in TABLES:
        if isinstance(result.get(key), list):
            rows = [_entry(key, one, organizations) for one in result[key]]
            return [*_intercept(result), *rows], (key,)
    values = {key: value for key, value in result.items() if key not in ABOUT}
    # A query for a mean or a variance calls it `estimate`.
    return [{result["kind"] if key == "estimate" else key: value for key, value in values.items()}], tuple(values)


def _entry(key: str, entry: Any, organizations: Mapping[str, str]) -> Row:
    if not isinstance(entry, Mapping):
        return {key: organizations.get(entry, entry)}
    if key == "correlations":
        return {"first": entry["columns"][0], "second": entry["columns"][1], "correlation": entry["correlation"]}
    if key == "quantiles" and "interval" in entry:
        return {"fraction": entry["fraction"], "value": {"value": entry["value"], "interval": entry["interval"]}}
    return dict(entry)


def _intercept(result: Result) -> list[Row]:
    """Returns the row of a regression program's intercept, which its result keeps apart from the coefficients."""
    if "intercept" not in result:
        return []
    intercept = result["intercept"]
    if "baselineLogOdds" in result:
        return [{"feature": "(Intercept)", "logOddsRatio": result["baselineLogOdds"], "coefficient": intercept}]
    label = "feature" if any("feature" in row for row in result["coefficients"]) else "column"
    if isinstance(intercept, Mapping):
        return [{label: "(Intercept)", "coefficient": intercept["value"], "standardError": intercept["standardError"]}]
    return [{label: "(Intercept)", "coefficient": intercept}]


def _cells(result: Result) -> list[Row]:
    axes = result["axes"] if "axes" in result else [result["axis"]]
    names = [axis["column"] for axis in axes]
    # A dataset can have a column that is named `count`.
    key = "count"
    while key in names:
        key += "_"
    error, reach = result["standardError"], result["halfWidth95"]
    return [
        {**dict(zip(names, cell)), key: {"value": count, "standardError": error, "interval": [count - reach, count + reach]}}
        for cell, count in zip(itertools.product(*(axis["cells"] for axis in axes)), result["counts"], strict=True)
    ]


def _metrics(result: Result, organizations: Mapping[str, str]) -> list[Row]:
    """Returns one row for each metric: overall, of each group and organization, and of the largest gaps."""
    parts = [("overall", None, result["records"], {**result["measures"], **result.get("distance", {})})]
    for key, scope, names in (("groups", "group", {}), ("sites", "organization", organizations)):
        if key in result:
            parts += [(scope, names.get(one["name"], one["name"]), one["records"], one["measures"]) for one in result[key]["each"]]
            parts.append((f"{scope} gap", None, None, result[key]["gaps"]))
    return [
        {"scope": scope, "name": name, "records": records, "measure": measure, "value": value}
        for scope, name, records, measures in parts
        # A group that is too small for any metric keeps a row.
        for measure, value in measures.items() or [(None, None)]
    ]


def _flat(row: Row) -> Row:
    """Gives each field of a nested value its own column, and replaces None with NaN."""
    flat: Row = {}
    for key, value in row.items():
        if not isinstance(value, Mapping):
            flat[key] = math.nan if value is None else value
            continue
        for part, inner in _flat(dict(value)).items():
            if part == "interval":
                flat[f"{key}Low"], flat[f"{key}High"] = inner
            else:
                flat[key if part == "value" else key + part[:1].upper() + part[1:]] = inner
    return flat
