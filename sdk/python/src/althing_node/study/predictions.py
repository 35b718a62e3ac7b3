"""Predicts from a fit's coefficients, in this process. The answer describes each of the model's columns."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

import numpy
import pandas

from ..cells import USUAL_WORDS, words_of
from ..durations import holds_durations
from ..errors import printable
from .rows import with_site_names

# The names that numpy has for the functions of formulas. No other function is looked up.
FUNCTIONS = {
    **{"+": "add", "-": "subtract", "*": "multiply", "/": "divide", "^": "power"},
    **{"==": "equal", "!=": "not_equal", "<": "less", "<=": "less_equal", ">": "greater", ">=": "greater_equal"},
    **{"&": "logical_and", "|": "logical_or", "pmin": "minimum", "pmax": "maximum"},
    **{name: name for name in ("log", "log2", "log10", "log1p", "sqrt", "exp", "abs")},
}
# As in R, one operand with this truth value decides, even if the other is missing.
DECIDING = {"&": False, "|": True}


def predictions(
    answer: Mapping[str, Any],
    newdata: Any,
    reference: Any,
    is_link: bool,
    sites: Mapping[str, str],
    schema_columns: Sequence[Mapping[str, Any]] = (),
) -> pandas.DataFrame:
    """Returns the columns `fit` and `se_fit`, as `Fit.predict` describes them."""
    data = _with_names(pandas.DataFrame(newdata), sites, schema_columns)
    rows = _model_rows(answer["predictor"], data)
    if reference is not None:
        base = _with_names(pandas.DataFrame([reference]), sites, schema_columns)
        rows = rows - _model_rows(answer["predictor"], base)

    estimates = numpy.array([one["estimate"] for one in answer["coefficients"]], dtype=float)
    x = rows[:, 1:]
    fit = rows[:, 0] + x @ estimates
    errors = numpy.sqrt(((x @ numpy.array(answer["covariance"], dtype=float)) * x).sum(axis=1))

    if not is_link and answer.get("ratio") == "odds" and reference is None:
        fit = numpy.exp(numpy.minimum(fit, 0)) / (1 + numpy.exp(-abs(fit)))
        errors = errors * fit * (1 - fit)
    elif not is_link and answer.get("link") == "inverse":
        if reference is not None:
            raise ValueError(
                'With the inverse link, `reference` works only on the scale of the linear predictor. Pass type="link".'
            )
        fit = 1 / numpy.where(fit > 0, fit, numpy.nan)
        errors = errors * fit**2
    elif not is_link and "ratio" in answer:
        fit = numpy.exp(fit)
        errors = errors * fit
    return pandas.DataFrame({"fit": fit, "se_fit": errors}, index=data.index)


def _with_names(
    data: pandas.DataFrame, sites: Mapping[str, str], schema_columns: Sequence[Mapping[str, Any]]
) -> pandas.DataFrame:
    """Spells sites and yes-no values as the fit's levels do."""
    words = {one["name"]: words_of(dict(one)) for one in schema_columns if one.get("kind") == "yes-no"}
    for name in words.keys() & set(data):
        _refuse_ambiguous_numerals(name, data[name], words[name])
    data = data.assign(**{name: _replace_yes_no_words(data[name], own) for name, own in words.items() if name in data})

    names = [name for name in ("site", "site()") if name in data]
    return data.assign(**{name: with_site_names(list(data[name]), sites) for name in names})


def _refuse_ambiguous_numerals(name: str, values: Any, words: Mapping[str, Sequence[str]]) -> None:
    """Raises ValueError for a 0 or 1 that means one thing in the schema, and the opposite in a fit."""
    for numeral, level in (("1", "no"), ("0", "yes")):
        if numeral in words[level] and values.astype(str).str.strip().isin([numeral, f"{numeral}.0"]).any():
            raise ValueError(
                f"The schema of {name!r} codes {level} as {numeral}, whereas a fit codes no as 0 and yes as 1. "
                "To avoid confusion, pass 'no' and 'yes'."
            )


def _replace_yes_no_words(values: Any, words: Mapping[str, Sequence[str]]) -> Any:
    """Replaces the words for `no` and `yes`, in any case. Numerals stay, because in a fit 1 is always yes."""
    if holds_durations(values):
        return values
    levels = {
        word.lower(): level
        for level, own in words.items()
        for word in own
        if pandas.isna(pandas.to_numeric(word, errors="coerce"))
    }
    return values.astype(object).map(lambda one: levels.get(one.strip().lower(), one) if isinstance(one, str) else one)


def _model_rows(predictor: Mapping[str, Any], data: pandas.DataFrame) -> Any:
    """Returns the offset, and then a column for each coefficient."""
    return numpy.column_stack([_values(one, data) for one in [predictor.get("offset", 0), *predictor["columns"]]])


def _values(expression: Any, data: pandas.DataFrame) -> Any:
    """Computes an `Expression` of src/techniques/study/contract/modelTerms.ts for each row."""
    if not isinstance(expression, Mapping):
        return numpy.full(len(data), float(expression))
    if "column" in expression:
        return _column(data, expression["column"], expression.get("levels"))
    if "spline" in expression:
        return _natural_spline(expression["knots"], expression["values"], _values(expression["spline"], data))

    call, operands = expression["call"], numpy.array([_values(one, data) for one in expression["of"]])
    if call == "%in%":
        return (operands[1:] == operands[0]).any(axis=0).astype(float)
    is_missing = numpy.isnan(operands)
    if call == "is.na":
        return is_missing[0].astype(float)
    if call == "ifelse":
        return numpy.where(is_missing[0], numpy.nan, numpy.where(operands[0] != 0, operands[1], operands[2]))
    if call == "lookup":
        table = {at: index for at, index in enumerate(expression["of"][1:]) if index >= 0}
        return pandas.Series(operands[0]).map(table).to_numpy(dtype=float)
    if call == "cut":
        return _find_intervals(operands[0], *expression["of"][1:])
    is_decided = (~is_missing & ((operands != 0) == DECIDING[call])).any(axis=0) if call in DECIDING else False
    return numpy.where(is_missing.any(axis=0) > is_decided, numpy.nan, getattr(numpy, FUNCTIONS[call])(*operands))


def _find_intervals(x: Any, is_right_closed: float, includes_end: float, *breaks: float) -> Any:
    """Returns the index of each number's interval, or NaN."""
    index = numpy.searchsorted(numpy.array(breaks, dtype=float), x, side="left" if is_right_closed else "right") - 1.0
    if includes_end:
        index[x == breaks[0 if is_right_closed else -1]] = 0 if is_right_closed else len(breaks) - 2
    return numpy.where(numpy.isfinite(x) & (index >= 0) & (index < len(breaks) - 1), index, numpy.nan)


def _column(data: pandas.DataFrame, name: str, levels: Sequence[str] | None) -> Any:
    """Returns numbers, days since 1970, or positions among the levels."""
    name = "site" if name == "site()" and name not in data else name
    if name not in data:
        raise ValueError(f"The data have no column {name!r}.")
    values = data[name]
    if holds_durations(values):
        raise ValueError(
            f"{name!r} holds durations. Pass numbers in the unit of the dataset's schema, such as "
            "`column / pandas.Timedelta(days=1)` for days."
        )
    if levels is None:
        if pandas.api.types.is_datetime64_any_dtype(values):
            values = (values - pandas.Timestamp(0)).dt.days
        return values.astype(float).to_numpy()

    positions: dict[Any, int] = {level: at for at, level in enumerate(levels)}
    if list(levels) == ["no", "yes"]:
        values = _replace_yes_no_words(values, USUAL_WORDS)
        positions.update({0: 0, 1: 1, "0": 0, "1": 1})
    numbers = pandas.to_numeric(pandas.Series(levels), errors="coerce").dropna()
    positions.update({number: at for at, number in numbers.items()})
    found = values.astype(object).map(positions).astype(float)
    if (found.isna() & values.notna()).any():
        raise ValueError(
            printable(f"{name!r} has a level that is not in the fit. The fit's levels are {', '.join(levels)}.")
        )
    return found.to_numpy()


def _natural_spline(knots: Sequence[float], values: Sequence[float], x: Any) -> Any:
    """Interpolates in the basis of equations 5.4 and 5.5 of The Elements of Statistical Learning."""
    first, width = knots[0], knots[-1] - knots[0]
    scaled = (numpy.array(knots) - first) / width

    def basis(at: Any) -> Any:
        cubes = numpy.maximum(at[:, None] - scaled, 0) ** 3
        bends = (cubes[:, :-1] - cubes[:, -1:]) / (1 - scaled[:-1])
        return numpy.column_stack([numpy.ones_like(at), at, bends[:, :-1] - bends[:, -1:]])

    return basis((x - first) / width) @ numpy.linalg.solve(basis(scaled), values)
