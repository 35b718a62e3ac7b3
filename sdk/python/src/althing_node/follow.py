"""Live progress of a job: an updating plot in a notebook, and lines of text elsewhere."""

from __future__ import annotations

import math
import sys
import time
from typing import TYPE_CHECKING, Any, Callable, Mapping, Sequence, cast

from .errors import printable
from .extras import require
from .job_states import ENDED as ENDED
from .smoothing import smoothed

if TYPE_CHECKING:
    from .connection import Node
    from .methods import JobDetail

CURVES = {"evaluationLoss": "loss", "accuracy": "accuracy", "meanError": "off by", "epsilonSpent": "epsilon"}
# For a rare outcome, calibration replaces accuracy.
RARE_CURVES = {
    "meanPredicted": "mean predicted",
    "observedRate": "observed",
    "evaluationLoss": "loss",
    "epsilonSpent": "epsilon",
}
# Only a final evaluation has these.
SKILLS = {"auc": "AUC", "r2": "R squared", "concordance": "concordance"}
EXACT = "exact, no differential privacy"
# How often a job without a known number of rounds repeats its estimate.
PROGRESS_SECONDS = 10


def follow(node: Node, job: str) -> JobDetail:
    """Shows each round as it is agreed, and returns the job when it ends.

    Rounds that are mostly noise are shown as means of several, or without figures. The job keeps each round's own.
    The default training without noise shows its phase and an estimate of the time left, in place of its rounds.

    Raises:
        AlthingError: `job.not_found`, or any error of `Node.events`.
    """
    show = _plot() if _is_notebook() else _line()
    detail = node.job.show(job=job)
    # Asked for before the first look, so that no event falls between the two.
    events = node.events(job=detail["id"], after=0)
    show(detail)
    while detail["state"] not in ENDED:
        if next(events).type in ("job.round", "job.state"):
            detail = node.job.show(job=detail["id"])
            show(detail)
    return cast("JobDetail", _Shown(detail))


class _Shown(dict[str, Any]):
    """An answer that was shown round by round already: at the end of a cell it is one line, and not all of them."""

    def __repr__(self) -> str:
        return f"<{_state_text(self)}>"


def _is_notebook() -> bool:
    shell = getattr(sys.modules.get("IPython"), "get_ipython", lambda: None)()
    return type(shell).__name__ == "ZMQInteractiveShell"


def _line() -> Callable[[JobDetail], None]:
    shown: set[str] = set()
    state, phase, reported = "", "", 0.0

    def show(job: JobDetail) -> None:
        nonlocal state, phase, reported
        for line in _describe_progress(job):
            if job["progress"]["phase"] != phase or time.monotonic() - reported >= PROGRESS_SECONDS:
                phase, reported = job["progress"]["phase"], time.monotonic()
                print(line, flush=True)
        rounds = [] if "progress" in job else smoothed(job["history"])
        lines = [_round_text(_figures(one, job)) for one in rounds]
        for line in [*lines, *_final_texts(job), *_coverage_texts(job)]:
            if line not in shown:
                print(line, flush=True)
                shown.add(line)
        if state != _state_text(job):
            state = _state_text(job)
            print(state, flush=True)

    return show


def _describe_progress(job: Mapping[str, Any]) -> list[str]:
    """Returns a line for a running job that cannot know its number of rounds, and otherwise none."""
    if "progress" not in job or job["state"] != "running":
        return []
    phase, seconds = job["progress"]["phase"], job["progress"].get("secondsLeft")
    if seconds is None:
        return [phase]
    return [f"{phase}, about {seconds} s left" if seconds < 90 else f"{phase}, about {round(seconds / 60)} min left"]


def _figures(one: Mapping[str, Any], job: Mapping[str, Any]) -> Mapping[str, Any]:
    """A round without its epsilon if it is exact: such a round is charged nothing, which must not read as epsilon 0."""
    items = job.get("disclosure", {}).get("items", [])
    is_exact = "promise" not in job or any(item["protection"] == "exact" for item in items)
    if not is_exact or one.get("epsilonSpent"):
        return one
    return {name: value for name, value in one.items() if name != "epsilonSpent"}


def _shows(one: Mapping[str, Any], name: str) -> bool:
    """Whether a round has a value of that curve which is neither mostly noise nor distorted by a cap on errors."""
    is_noise = one.get("tooNoisy") or (name == "evaluationLoss" and (one.get("lossTooNoisy") or "errorCap" in one))
    return name in one and (name == "epsilonSpent" or not is_noise)


def _round_text(one: Mapping[str, Any]) -> str:
    return f"round {one['round'] + 1}, {_metrics_text(one)}"


def _final_texts(job: Mapping[str, Any]) -> list[str]:
    """A line for the evaluation of the final model, once there is one."""
    final = job.get("finalEvaluation")
    return [] if final is None else [f"final model, {_metrics_text(_figures(final, job))}"]


def _coverage_texts(job: Mapping[str, Any]) -> list[str]:
    """A line that names the organizations in a completed job's result."""
    return [printable(job["coverage"]["summary"])] if job["state"] == "completed" and "coverage" in job else []


def _is_rare(one: Mapping[str, Any]) -> bool:
    """Whether one class is so common that accuracy misleads. Only a final evaluation can tell."""
    return bool(one.get("majorityAccuracy", 0) > 0.8)


def _metrics_text(one: Mapping[str, Any]) -> str:
    figures = []
    # The interval of R² in version 0.4.0 does not allow for the records beyond its caps.
    is_distorted = "errorCap" in one and not one.get("coversSampling")
    for name, title in SKILLS.items():
        low, high = one.get("aucInterval", (0.5, 0.5))
        if _shows(one, name) and not is_distorted and not (low < 0.2 and high > 0.9):
            figures.append(f"{title} {_estimate_text(one[name], one.get(f'{name}Interval'))}")
    titles = RARE_CURVES if _is_rare(one) else CURVES
    known = [name for name in titles if _shows(one, name)]
    figures += [f"{titles[name]} {_estimate_text(one[name], one.get(f'{name}Interval'))}" for name in known]
    if "errorCap" in one and not one.get("tooNoisy"):
        figures.append(f"errors capped at {one['errorCap']:.3g}")
    if "smoothedPoints" in one:
        figures.append(f"mean of {one['smoothedPoints']} evaluations")
    if _shows(one, "namedMetrics"):
        figures += [f"{own['name']} {_estimate_text(own['value'], own.get('interval'))}" for own in one["namedMetrics"]]
    if one.get("tooNoisy"):
        figures.insert(0, "metrics too noisy to show")
    if "epsilonSpent" not in one:
        figures.append(EXACT)
    return ", ".join([f"{len(one['survivors'])} organizations", *figures])


def _estimate_text(value: float, interval: Sequence[float] | None) -> str:
    """`0.77 (0.70 to 0.84)`: a value and its 95 % interval, to two significant digits of the interval's width."""
    if interval is None or interval[0] == interval[1]:
        return f"{value:.3g}"
    low, high = interval
    decimals = max(0, 1 - math.floor(math.log10(high - low)))
    return f"{value:.{decimals}f} ({low:.{decimals}f} to {high:.{decimals}f})"


def _state_text(job: Mapping[str, Any]) -> str:
    reason = job.get("reason")
    return f"{job['name']}: {job['state']}" + ("" if reason is None else f" ({reason})")


def _plot() -> Callable[[JobDetail], None]:
    require("notebook", "matplotlib")
    from IPython.display import display
    from matplotlib import pyplot

    figure, axes = pyplot.subplots(1, 3, figsize=(12, 3), layout="constrained")
    pyplot.close(figure)
    shown = display(figure, display_id=True)

    def show(job: JobDetail) -> None:
        history = [_figures(one, job) for one in smoothed(job["history"])]
        final = job.get("finalEvaluation")
        evaluated = [*history, _figures(final or {}, job)]
        names = [name for name in CURVES if any(_shows(one, name) for one in evaluated)][:3]
        draw(axes, history, names, final)
        figure.suptitle("\n".join([_state_text(job), *_describe_progress(job), *_coverage_texts(job)]), parse_math=False)
        shown.update(figure)

    return show


def draw(
    axes: Sequence[Any], history: Sequence[Any], names: Sequence[str], final: Mapping[str, Any] | None = None
) -> None:
    """One curve with its 95 % band on each of the axes, and the final evaluation as a point with an error bar.

    Axes that are left over stay empty.
    """
    for place, one in enumerate(axes):
        one.clear()
        one.set_visible(place < len(names))
    for one, name in zip(axes, names):
        shown = [entry for entry in history if _shows(entry, name)]
        rounds = [(entry["round"] + 1, entry[name]) for entry in shown]
        one.plot(*zip(*rounds), marker="." if len(rounds) < 30 else "")
        band = [(entry["round"] + 1, *entry[f"{name}Interval"]) for entry in shown if f"{name}Interval" in entry]
        if band:
            one.fill_between(*zip(*band), alpha=0.2, linewidth=0)
        if final is not None and _shows(final, name) and name != "epsilonSpent":
            value = final[name]
            low, high = final.get(f"{name}Interval", (value, value))
            reach = [[max(0, value - low)], [max(0, high - value)]]
            cap = f", errors capped at {final['errorCap']:.3g}" if "errorCap" in final else ""
            one.errorbar([final["round"] + 1], [value], yerr=reach, fmt="o", capsize=4, label=f"final model{cap}")
            one.legend()
        one.set(title=CURVES[name], xlabel="round")
        if name == "accuracy":
            one.set_ylim(0, 1.03)
