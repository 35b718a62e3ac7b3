"""Writes a job's curves as TensorBoard's event files: `python -m althing_node.tensorboard JOB --logdir runs --follow`.

The job gets a folder with these runs:

- `federation`: the metrics of the job's rounds, named as in MLflow.
- `site-ORGANIZATION`: the same on this organization's own records.
- `script-ORGANIZATION`: for each tag of `log_scalar`, the mean of each round.

Step n is round n, from 1, and evaluates the model that the round started from. The last two runs are exact, and are
written only if the token's role may read them.
"""

from __future__ import annotations

import argparse
import os
import re
import sys
import time
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from pathlib import Path
from typing import Any

from .connection import Node, connect
from .errors import AlthingError, printable
from .event_files import Point, Run
from .extras import require
from .job_states import ENDED

POLL_SECONDS = 2
TAGS = {"evaluationLoss": "loss", "accuracy": "accuracy", "meanError": "mean_error"}
# A failed job may be resumed, and repeat the round that it was in.
_OVER = ("completed", "aborted")
_REFUSALS = ("rpc.forbidden", "job.not_disclosed")


def write_curves(
    node: Node, job: str, logdir: str | os.PathLike[str], *, follow: bool = False, script_steps: bool = False
) -> Path:
    """Adds the points that `logdir` lacks, and returns the job's folder in it.

    Args:
        follow: go on until the job ends, also while the node restarts.
        script_steps: also write the run `steps-ORGANIZATION`, with single scalars at the script's own steps.

    Raises:
        AlthingError: `job.not_found`, `node.unreachable`, or `job.no_curve` if the job trains no model.
        ModuleNotFoundError: TensorBoard is not installed.
    """
    require("tensorboard", "tensorboard")
    writer = _JobWriter(node, job, Path(logdir), script_steps)
    try:
        writer.update()
        if follow:
            _follow(writer)
    finally:
        writer.close()
    return writer.folder


def _follow(writer: _JobWriter) -> None:
    """The last look comes after the job's end, when the script has had the trained model."""
    is_away = False
    while True:
        had_ended = writer.has_ended
        time.sleep(POLL_SECONDS)
        try:
            writer.update()
        except AlthingError as error:
            if error.code not in ("node.unreachable", "rpc.stopping"):
                raise
            if not is_away:
                _say("The node is unavailable. Waiting for it to return.")
            is_away = True
            continue

        is_away = False
        if had_ended:
            return


class _JobWriter:
    """Copies one job's rounds to its runs."""

    def __init__(self, node: Node, job: str, logdir: Path, script_steps: bool):
        detail = node.call("job.show", job=_job_id(node, job))
        if not detail.get("tracked"):
            message = f"Job {detail['id'][:12]} has no training curve. `althing job show` has its result."
            raise AlthingError(message, code="job.no_curve")

        self._node, self._job = node, detail["id"]
        self._has_noise, self._has_sum = "promise" in detail, not detail.get("localMetrics")
        self._reads_own = detail["spec"]["model"]["kind"] == "trainer" or not self._has_sum
        # The first round, from 0, that may have more to write.
        self._first = 0
        self.has_ended = False

        # Any member can name a job, so the name must not lead out of the folder.
        self.folder = logdir / f"{_file_name(detail['name'])}-{self._job[:12]}"
        site = _file_name(node.call("node.status")["organization"])
        self._federation = Run(self.folder / "federation")
        self._site = Run(self.folder / f"site-{site}", is_private=True)
        self._script = Run(self.folder / f"script-{site}", is_private=True)
        self._steps = Run(self.folder / f"steps-{site}", is_private=True, is_by_round=False) if script_steps else None

    def update(self) -> None:
        state = self._node.call("job.status", job=self._job)["state"]
        found = self._node.call("job.rounds", job=self._job, first=self._first)
        views = {one["round"]: one for one in [*found["history"], found.get("finalEvaluation")] if one is not None}
        times = {at: _seconds(view["finishedAt"]) for at, view in views.items()}
        for at, view in sorted(views.items()):
            self._federation.add(Point(tag, at + 1, value, times[at]) for tag, value in self._values(view))

        # A round that is under way may log more, which would change its means.
        agreed = max(views, default=self._first)
        for one in self._own_rounds():
            if state in _OVER or (views and one["round"] <= agreed):
                self._add_own(one, times.get(one["round"], time.time()))

        self._first, self.has_ended = agreed, state in ENDED
        for run in self._runs():
            run.flush()

    def close(self) -> None:
        for run in self._runs():
            run.close()

    def _runs(self) -> list[Run]:
        return [run for run in (self._federation, self._site, self._script, self._steps) if run is not None]

    def _values(self, view: Mapping[str, Any]) -> Iterator[tuple[str, float]]:
        yield "contributors", len(view["survivors"])
        # An exact round is charged nothing, which must not read as epsilon 0.
        if self._has_noise:
            yield "epsilon", view["epsilonSpent"]
        if self._has_sum:
            yield from _metrics(view)

    def _own_rounds(self) -> list[dict[str, Any]]:
        if not self._reads_own:
            return []
        try:
            curve = self._node.call("job.curve", job=self._job, first=self._first)
            if not curve.get("ownFiguresWithheld"):
                return list(curve["rounds"])
        except AlthingError as error:
            if error.code not in _REFUSALS:
                raise
        _say("This token's role may not read this organization's own metrics and scalars, so they are left out.")
        self._reads_own = False
        return []

    def _add_own(self, one: Mapping[str, Any], seconds: float) -> None:
        step, scalars = one["round"] + 1, one.get("scalars", [])
        self._site.add(Point(tag, step, value, seconds) for tag, value in _metrics(one.get("site", {})))
        self._script.add(Point(series["tag"], step, float(series["mean"]), seconds) for series in scalars)
        if self._steps is not None:
            self._steps.add(
                Point(series["tag"], own_step, float(value), time_ms / 1000)
                for series in scalars
                for own_step, value, time_ms in series["points"]
            )


def _metrics(view: Mapping[str, Any]) -> Iterator[tuple[str, float]]:
    """Yields an evaluation's metrics and the ends of their intervals, unless noise or a cap on errors distorts them."""
    if view.get("tooNoisy"):
        return
    usual = [
        (tag, view[name], view.get(f"{name}Interval"))
        for name, tag in TAGS.items()
        if name in view and not (tag == "loss" and (view.get("lossTooNoisy") or "errorCap" in view))
    ]
    named = [(f"trainer_{one['name']}", one["value"], one.get("interval")) for one in view.get("namedMetrics", [])]
    if "errorCap" in view:
        yield "error_cap", view["errorCap"]
    for tag, value, interval in usual + named:
        yield tag, value
        if interval is not None:
            yield from zip((f"{tag}_low", f"{tag}_high"), interval, strict=True)


def _file_name(name: str) -> str:
    return re.sub(r"[^\w-]+", "_", name)[:50]


def _seconds(iso_time: str) -> float:
    return datetime.fromisoformat(iso_time).timestamp()


def _say(text: str) -> None:
    print(printable(text), file=sys.stderr, flush=True)


def _job_id(node: Node, text: str) -> str:
    """Returns the ID of the only job with this name, or else the text, which the node takes for an ID."""
    jobs = node.call("job.list")["jobs"]
    if not any(job["name"] == text for job in jobs):
        return text

    # Any member can name a job, also like the start of another's ID.
    ids = [job["id"] for job in jobs if job["name"] == text or (len(text) >= 4 and job["id"].startswith(text))]
    if len(ids) > 1:
        message = f"{text} could be any of the jobs {', '.join(one[:12] for one in ids)}. Give its ID."
        raise AlthingError(message, code="usage.ambiguous_name")
    return str(ids[0])


def main(arguments: Sequence[str] | None = None) -> int:
    """Runs the command, and returns its exit code."""
    parser = argparse.ArgumentParser(
        prog="python -m althing_node.tensorboard",
        description="Write a job's curves as TensorBoard's event files.",
        epilog="Like `althing`, it also reads ALTHING_DATA_DIR, ALTHING_URL, ALTHING_SOCKET and ALTHING_TOKEN_FILE.",
    )
    parser.add_argument("job", help="the job's name, its ID, or the start of its ID")
    parser.add_argument("--logdir", default="runs", help="the folder that TensorBoard reads (default: runs)")
    parser.add_argument("--follow", action="store_true", help="keep writing until the job ends")
    parser.add_argument("--script-steps", action="store_true", help="also write scalars at the script's own steps")
    parser.add_argument("--data-dir", help="the node's data directory, whose admin token is then used")
    given = parser.parse_args(arguments)

    try:
        node = connect(given.data_dir)
        folder = write_curves(node, given.job, given.logdir, follow=given.follow, script_steps=given.script_steps)
    except (AlthingError, ModuleNotFoundError, OSError) as error:
        _say(f"error: {error}")
        return 1
    except KeyboardInterrupt:
        return 130

    print(f"The curves are in {folder}." if folder.exists() else "The job has no rounds yet.")
    return 0


if __name__ == "__main__":
    sys.exit(main())
