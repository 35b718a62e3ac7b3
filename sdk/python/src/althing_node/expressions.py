"""Validates and evaluates the steps of an expression (src/data/expressions/README.md in the node's sources)."""

from __future__ import annotations

import sys
from typing import Any, Callable, Collection, Mapping, Sequence

import numpy

MAX_STEPS = 2500
_QUOTIENT_LIMIT = 2.0**53
# Every step's values are kept for one block, so memory does not grow with the number of rows.
_BLOCK_ROWS = 4096

Step = Mapping[str, Any]


def _null_with(values: numpy.ndarray, a: numpy.ndarray, b: numpy.ndarray) -> numpy.ndarray:
    return numpy.where(numpy.isnan(a) | numpy.isnan(b), numpy.nan, values)


# The number of operands, and the function.
_OPERATORS: dict[str, tuple[int, Callable[..., numpy.ndarray]]] = {
    "add": (2, numpy.add),
    "subtract": (2, numpy.subtract),
    "multiply": (2, numpy.multiply),
    "divide": (2, numpy.divide),
    "remainder": (2, lambda a, b: numpy.fmod(numpy.where(numpy.abs(a / b) < _QUOTIENT_LIMIT, a, numpy.nan), b)),
    "power": (2, lambda a, b: _null_with(numpy.power(a, b), a, b)),
    "abs": (1, numpy.abs),
    "floor": (1, numpy.floor),
    "sqrt": (1, numpy.sqrt),
    "exp": (1, numpy.exp),
    "ln": (1, numpy.log),
    "log10": (1, numpy.log10),
    "log2": (1, numpy.log2),
    "equal": (2, lambda a, b: _null_with(a == b, a, b)),
    "less": (2, lambda a, b: _null_with(a < b, a, b)),
    "and": (2, lambda a, b: numpy.where((a == 0) | (b == 0), 0.0, a * b)),
    "or": (2, lambda a, b: numpy.where((a == 1) | (b == 1), 1.0, a + b)),
    "isNull": (1, lambda a: numpy.isnan(a).astype(float)),
    "if": (3, lambda a, b, c: numpy.where(a == 1, b, c)),
}


def check_steps(steps: Any, columns: Collection[str]) -> None:
    """Validates the steps that a file holds, given the names of the columns that they may read.

    Raises:
        ValueError: a step is malformed, or this release does not know its operator.
    """
    if not isinstance(steps, list) or not 1 <= len(steps) <= MAX_STEPS:
        raise ValueError(f"an expression needs 1 to {MAX_STEPS} steps")
    for place, step in enumerate(steps):
        if not _is_step(step, place, columns):
            raise ValueError(f"step {place + 1} of an expression is malformed or has an unknown operator")


def evaluate(steps: Sequence[Step], columns: Mapping[str, numpy.ndarray], rows: int) -> numpy.ndarray:
    """Computes steps that `check_steps` accepts, on [rows] float64 codes by name. NaN is null."""
    result = numpy.empty(rows)
    with numpy.errstate(all="ignore"):
        for first in range(0, rows, _BLOCK_ROWS):
            block = slice(first, min(rows, first + _BLOCK_ROWS))
            values: list[numpy.ndarray] = []
            for step in steps:
                value = _value(step, values, columns, block)
                # Replaces an infinity by NaN, and -0 by 0.
                values.append(value + (value - value))
            result[block] = values[-1]
    return result


def _value(step: Step, values: Sequence[numpy.ndarray], columns: Mapping[str, numpy.ndarray], block: slice) -> numpy.ndarray:
    if step["op"] == "column":
        return columns[step["name"]][block]
    if step["op"] == "constant":
        return numpy.full(block.stop - block.start, numpy.nan if step["value"] is None else float(step["value"]))
    operands = [values[place] for place in step["args"]]
    if step["op"] != "lookup":
        return _OPERATORS[step["op"]][1](*operands)
    table, places = numpy.array([*step["table"], None], float), operands[0] + 1
    is_entry = (places >= 0) & (places < len(table)) & (places == numpy.floor(places))
    return table[numpy.where(is_entry, places, -1).astype(int)]


def _is_step(step: Any, place: int, columns: Collection[str]) -> bool:
    if not isinstance(step, dict) or not isinstance(step.get("op"), str):
        return False
    op, keys = step["op"], step.keys() - {"op"}
    if op == "column":
        return keys == {"name"} and isinstance(step["name"], str) and step["name"] in columns
    if op == "constant":
        return keys == {"value"} and _is_code(step["value"])
    if op == "lookup":
        is_table = keys == {"args", "table"} and isinstance(step["table"], list) and all(map(_is_code, step["table"]))
        return is_table and _are_operands(step["args"], 1, place)
    return op in _OPERATORS and keys == {"args"} and _are_operands(step["args"], _OPERATORS[op][0], place)


def _are_operands(args: Any, count: int, place: int) -> bool:
    return isinstance(args, list) and len(args) == count and all(type(one) is int and 0 <= one < place for one in args)


def _is_code(value: Any) -> bool:
    return value is None or (type(value) in (int, float) and abs(value) <= sys.float_info.max)
