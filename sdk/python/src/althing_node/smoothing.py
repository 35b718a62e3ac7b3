"""Smooths a noisy learning curve for people, by the rule of the CLI and the dashboard."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import Any

Round = Mapping[str, Any]

# The most that noise may move a shown figure: in points of accuracy, or as a share of a mean error.
MAX_REACH = {"accuracy": 0.12, "meanError": 0.25}
# A mean of more points would lag too far behind the model.
MAX_SMOOTHED_POINTS = 10
FIGURES = ("accuracy", "meanError", "evaluationLoss")


def smoothed(history: Sequence[Round]) -> list[Round]:
    """Replaces each round that is mostly noise by its mean with the fewest earlier ones that make it precise.

    Such a round gets `smoothedPoints`, or `tooNoisy` if there are too few. `history` is not changed.
    """
    points: list[Round] = []
    shown: list[Round] = []
    for one in history:
        if one.get("tooNoisy") or not ("accuracyInterval" in one or "meanErrorInterval" in one):
            shown.append(one)
        else:
            points = [*points, one][-MAX_SMOOTHED_POINTS:]
            shown.append(_last_smoothed(points))
    return shown


def _last_smoothed(points: Sequence[Round]) -> Round:
    score = "meanError" if "meanError" in points[-1] else "accuracy"
    for count in range(1, len(points) + 1):
        mean = _mean(points[-count:], score)
        if mean is not None and mean[1] <= MAX_REACH[score] * (mean[0] if score == "meanError" else 1):
            return points[-1] if count == 1 else {**points[-1], **_means(points[-count:]), "smoothedPoints": count}
    return {**points[-1], "tooNoisy": True}


def _means(window: Sequence[Round]) -> dict[str, Any]:
    means: dict[str, Any] = {}
    for name in FIGURES:
        mean = _mean(window, name)
        if mean is not None:
            value, reach = mean
            means[name] = value
            high = min(1, value + reach) if name == "accuracy" else value + reach
            means[f"{name}Interval"] = [max(0, value - reach), high]
    if "evaluationLoss" not in means or any(one.get("lossTooNoisy") for one in window):
        means["lossTooNoisy"] = True
    return means


def _mean(window: Sequence[Round], name: str) -> tuple[float, float] | None:
    """The mean and its interval's half width. An interval may be cut off at 0 or 1, so its longer side counts."""
    if not all(name in one and f"{name}Interval" in one for one in window):
        return None
    reaches = [max(abs(end - one[name]) for end in one[f"{name}Interval"]) for one in window]
    return sum(one[name] for one in window) / len(window), math.hypot(*reaches) / len(window)
