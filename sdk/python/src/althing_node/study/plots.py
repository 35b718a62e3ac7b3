"""Draws results with matplotlib. Each function returns the axes that it drew on."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ..errors import printable
from ..extras import require
from .rows import ESTIMATE, Answer, number


def forest(rows: Sequence[tuple[str, Answer]], ratio: str | None, axes: Any) -> Any:
    """Draws labeled coefficients with their intervals, as ratios if the model has a `ratio`."""
    axes = _axes(axes)
    estimate, lower, upper = _intervals([one.get("ratio", one) for _, one in rows])
    axes.hlines(range(len(rows)), lower, upper)
    axes.plot(estimate, range(len(rows)), "s")
    axes.axvline(1 if ratio else 0, color="gray", linestyle="--")
    axes.set_yticks(range(len(rows)), [plain_text(label) for label, _ in rows])
    axes.set_ylim(len(rows) - 0.5, -0.5)
    if ratio:
        axes.set_xscale("log")
        _label_plainly(axes.xaxis)
    axes.set_xlabel(f"{ratio.capitalize()} ratio" if ratio else "Coefficient")
    return axes


def spline_curve(spline: Answer, variable: str, ratio: str | None, axes: Any) -> Any:
    import numpy

    axes = _axes(axes)
    curve = spline["curve"]
    values = [point["value"] for point in curve["points"]]
    estimate, lower, upper = numpy.exp(_intervals(curve["points"])) if ratio else _intervals(curve["points"])
    axes.fill_between(values, lower, upper, alpha=0.15)
    axes.plot(values, estimate)
    axes.axhline(1 if ratio else 0, color="gray", linestyle="--")
    effect = f"{ratio.capitalize()} ratio" if ratio else "Difference"
    axes.set(xlabel=plain_text(variable), ylabel=f"{effect}, against {curve['reference']:g}")
    if ratio:
        axes.set_yscale("log")
        _label_plainly(axes.yaxis)
    return axes


def time_curves(curves: Sequence[tuple[str, Sequence[Answer]]], start: float, has_steps: bool, axes: Any) -> Any:
    """Draws labeled curves over time with their bands. Each has the value `start` at time 0."""
    axes = _axes(axes)
    for label, points in curves:
        times = [0, *(point["time"] for point in points)]
        estimate, lower, upper = _intervals([dict.fromkeys(ESTIMATE, start), *points])
        axes.fill_between(times, lower, upper, alpha=0.15, step="post" if has_steps else None)
        axes.plot(times, estimate, label=plain_text(label), drawstyle="steps-post" if has_steps else "default")
    axes.legend()
    return axes


def calibration(groups: Sequence[Answer], axes: Any) -> Any:
    axes = _axes(axes)
    predicted = [group["predicted"] for group in groups]
    estimate, lower, upper = _intervals([group["observed"] for group in groups])
    axes.vlines(predicted, lower, upper)
    axes.plot(predicted, estimate, "o")
    axes.plot(predicted, predicted, color="gray", linestyle="--")
    axes.set(xlabel="Predicted", ylabel="Observed")
    return axes


def _axes(axes: Any) -> Any:
    require("notebook", "matplotlib")
    from matplotlib import pyplot

    return pyplot.subplots(layout="constrained")[1] if axes is None else axes


def _label_plainly(axis: Any) -> None:
    """Writes the ticks of a logarithmic axis as 0.5, and not as a power of ten."""
    low, high = axis.get_view_interval()
    digits = "23468" if high < 10 * low else "25" if high < 1000 * low else ""
    axis.set_major_formatter("{x:g}")
    axis.set_minor_formatter(lambda ratio, _: f"{ratio:g}" if f"{ratio:e}"[0] in digits else "")


def _intervals(estimates: Sequence[Answer]) -> list[list[float]]:
    return [[number(one[key]) for one in estimates] for key in ESTIMATE]


def plain_text(label: str) -> str:
    """Escapes dollar signs, between which matplotlib would run TeX."""
    return printable(label).replace("$", r"\$")
