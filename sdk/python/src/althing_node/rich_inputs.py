"""The inputs that a network has for a timestamp's cycles, for `codes` and for `spacing: logarithmic`."""

from __future__ import annotations

from typing import Any

import numpy

from .buckets import BUCKET_BITS, NUMBER_MODULUS
from .cells import bucket_of

_CYCLES = {"hour": 24, "weekday": 7, "month": 12}


def is_rich(column: dict[str, Any]) -> bool:
    """Returns whether a column is a timestamp, or has `codes`, `hashed` or `spacing`."""
    return column["kind"] == "timestamp" or any(key in column for key in ("codes", "hashed", "spacing"))


def position(column: dict[str, Any], codes: Any) -> numpy.ndarray:
    """Returns what is clamped and scaled: a timestamp's day, a number's signed logarithm, or else the codes."""
    values = numpy.asarray(codes, float)
    if column["kind"] == "timestamp":
        return numpy.asarray(numpy.floor(values))
    if "spacing" in column:
        return numpy.asarray(numpy.sign(values) * numpy.log2(1 + 1024 * numpy.abs(values)))
    return values


def extra_inputs(column: dict[str, Any], codes: numpy.ndarray) -> list[numpy.ndarray]:
    """Returns the [rows] inputs that follow a column's own."""
    if column["kind"] == "timestamp":
        places, parts = _places(codes), column.get("parts", _CYCLES)
        return [places[name] == place for name, size in _CYCLES.items() if name in parts for place in range(size)]
    if "codes" not in column:
        return []
    buckets = _buckets(column, codes)
    return [numpy.where(buckets < 0, 0, 2 * (buckets >> bit & 1) - 1) for bit in range(BUCKET_BITS)]


def _places(codes: numpy.ndarray) -> dict[str, numpy.ndarray]:
    """Each timestamp's place in each cycle, or -1 if it is missing."""
    present = numpy.nan_to_num(codes)
    days = numpy.floor(present).astype(numpy.int64)
    months = days.astype("datetime64[D]").astype("datetime64[M]").astype(numpy.int64)
    places = {"hour": numpy.round(24 * (present - days)), "weekday": (days + 3) % 7, "month": months % 12}
    return {name: numpy.where(numpy.isnan(codes), -1, place) for name, place in places.items()}


def _buckets(column: dict[str, Any], codes: numpy.ndarray) -> numpy.ndarray:
    """Each cell's bucket, or -1 if it has none."""
    if column["kind"] == "number":
        if column["codes"] == "nearest":
            codes = numpy.floor(codes + 0.5)
        return numpy.where(codes == numpy.floor(codes), numpy.nan_to_num(codes) % NUMBER_MODULUS, -1).astype(int)
    indices = numpy.nan_to_num(codes, nan=-1).astype(int)
    listed = numpy.array([*map(bucket_of, column["values"]), -1])
    return numpy.where(indices < -1, -2 - indices, listed[indices.clip(min=-1)])
