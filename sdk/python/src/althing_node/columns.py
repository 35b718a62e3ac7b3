"""Reads the columns of a data frame as the codes that a model was trained on."""

from __future__ import annotations

from typing import Any, Sequence

import numpy
import pandas

from .cells import cell_reader, words_of
from .durations import holds_durations, in_schema_unit


def read_columns(columns: Sequence[dict[str, Any]], records: pandas.DataFrame) -> dict[str, numpy.ndarray]:
    """Returns [rows] float64 codes for each of a schema's columns, by name. See `column_codes`.

    Raises:
        ValueError: a column is missing, or a cell is unreadable or would have been rejected in training.
    """
    lacking = [column["name"] for column in columns if column["name"] not in records]
    if lacking:
        raise ValueError(f"The records lack the columns {lacking}.")
    return {column["name"]: _usable(column, column_codes(column, records[column["name"]])) for column in columns}


def column_codes(column: dict[str, Any], cells: pandas.Series) -> numpy.ndarray:
    """Returns the codes of `cells.cell_reader`, with -1 for an unlisted category and infinity for an unreadable cell."""
    read = cell_reader(column, unlisted=-1)
    indices, distinct = pandas.factorize(_texts(column, cells))
    readings = [read(text) for text in distinct]
    return numpy.array([numpy.inf if code is None else code for code in readings], float)[indices]


def _usable(column: dict[str, Any], codes: numpy.ndarray) -> numpy.ndarray:
    kind = column["kind"]
    fits = numpy.isfinite(codes) | (numpy.isnan(codes) & (kind == "category" or "missing" in column))
    if not fits.all():
        raise ValueError(
            f'Row {fits.argmin() + 1} has no {kind} value in column "{column["name"]}": correct or remove it. '
            "For a decimal comma or another date format, convert the file with `althing model inputs JOB FILE`."
        )
    return codes


def _texts(column: dict[str, Any], cells: pandas.Series) -> pandas.Series:
    if holds_durations(cells):
        cells = pandas.Series(in_schema_unit(column, cells))
    # pandas reads whole numbers with a gap among them as floats: 1.0 is the file's 1.
    typed = cells if column["kind"] == "number" else cells.convert_dtypes()
    texts = typed.astype("string").fillna("")
    if column["kind"] != "yes-no" or not pandas.api.types.is_bool_dtype(typed):
        return texts
    words = words_of(column)
    return texts.replace({"False": words["no"][0], "True": words["yes"][0]})
