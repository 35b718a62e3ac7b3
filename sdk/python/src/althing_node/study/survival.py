"""Predicts survival from a Cox model's baseline hazard, in this process."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from statistics import NormalDist
from typing import Any

import numpy
import pandas

from ..errors import warn
from .predictions import _model_rows, _values, _with_names

NO_VARIANCE = "Some standard errors are NaN. To get them, list their times in `times` when you fit an exact model."
NO_BASELINE = "Some predictions are NaN: their time is beyond the follow-up, or their stratum has too few events."


def predict_survival(
    answer: Mapping[str, Any],
    newdata: Any,
    times: Sequence[float],
    alpha: float,
    sites: Mapping[str, str],
    schema_columns: Sequence[Mapping[str, Any]],
) -> pandas.DataFrame:
    """Returns the frame that `CoxFit.predict_survival` describes."""
    data = _with_names(pandas.DataFrame(newdata), sites, schema_columns)
    rows = _model_rows(answer["predictor"], data)
    estimates = numpy.array([one["estimate"] for one in answer["coefficients"]], dtype=float)
    risk = numpy.exp(rows[:, :1] + rows[:, 1:] @ estimates[:, None] - answer["baselineHazard"]["center"])
    cumulative, variance = _read_baseline(answer, data, rows[:, 1:], numpy.array(times, dtype=float))

    hazard, error = (cumulative * risk).ravel(), (numpy.sqrt(variance) * risk).ravel()
    if numpy.isnan(error[~numpy.isnan(hazard)]).any():
        warn(NO_VARIANCE, "study.no_variance")

    survival, reach = numpy.exp(-hazard), NormalDist().inv_cdf(1 - alpha / 2) * error
    columns = {
        "estimate": survival,
        "standardError": survival * error,
        "lower": survival * numpy.exp(-reach),
        "upper": numpy.minimum(1, survival * numpy.exp(reach)),
    }
    index = pandas.MultiIndex.from_product([list(data.index), times], names=["row", "time"])
    return pandas.DataFrame(columns, index=index)


def _read_baseline(answer: Mapping[str, Any], data: pandas.DataFrame, x: Any, times: Any) -> tuple[Any, Any]:
    """Returns the baseline's cumulative hazard and its variance, by row and time. The coefficients' is included."""
    covariance = numpy.array(answer["covariance"], dtype=float)
    cumulative, variance = numpy.full((2, len(data), len(times)), numpy.nan)
    is_placed = numpy.zeros(len(data), dtype=bool)
    for stratum in answer["baselineHazard"]["strata"]:
        is_in = numpy.ones(len(data), dtype=bool)
        for condition in stratum.get("conditions", ()):
            is_in &= _values(condition, data) == 1
        is_placed |= is_in
        if stratum["times"]:
            knots, values = [0, *stratum["times"]], [0, *stratum["cumulative"]]
            cumulative[is_in] = numpy.interp(times, knots, values, right=numpy.nan)
        for known in stratum.get("atTimes", ()):
            own, away = is_in[:, None] & (times == known["time"]), x - numpy.array(known["means"])
            spread = ((away @ covariance) * away).sum(axis=1, keepdims=True)
            cumulative = numpy.where(own, known["cumulative"], cumulative)
            variance = numpy.where(own, known["variance"] + known["cumulative"] ** 2 * spread, variance)

    if numpy.isnan(cumulative[is_placed]).any():
        warn(NO_BASELINE, "study.no_baseline")
    return cumulative, variance
