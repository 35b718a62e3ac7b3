"""Proposes a training on the members' files, and waits while they approve it and measure their columns."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Container, Mapping
from typing import TYPE_CHECKING, Any

from .errors import AlthingError, printable, warn
from .job_states import ENDED

if TYPE_CHECKING:
    from .connection import Node

Confirm = Callable[[dict[str, str]], bool]

POLL_SECONDS = 0.5
# The steps that can last until a person acts.
LONG_STEPS = ("approval", "queue", "quorum")
MEASURED = (
    "All members will see the following information about your file. The column names come from its header. "
    "Everything else was either measured with noise or declared by you. "
    "Measured ranges are noisy estimates, not the minimum and maximum of your data, "
    "so they can include values that never occur."
)
READ_EXACTLY = (
    "All members will see the following information about your file. "
    "It was read WITHOUT NOISE, but rare values are left out and the ranges are rounded. "
    "During training, the members will also see exact sums over all members' records."
)


def propose(node: Node, request: Mapping[str, Any], confirm: Confirm | None) -> Any:
    """Runs `train.start` step by step, because only a step says what will be published."""
    progress = node.call("train.start", **request, stepwise=True)
    warned: set[str] = set()
    while paused := progress.get("paused"):
        try:
            for warning in paused["step"].get("warnings", []):
                if warning not in warned:
                    warned.add(warning)
                    warn(warning, "train.warning")
            is_yes = _answer(paused["step"], confirm)
        except BaseException:
            # The node would keep the run's thread for an hour. It reports a cancellation as an error.
            with contextlib.suppress(AlthingError):
                node.call("train.continue", run=paused["run"], answer="cancel")
            raise
        progress = node.call("train.continue", run=paused["run"], answer="yes" if is_yes else "no")
    return progress


def _answer(step: Mapping[str, Any], confirm: Confirm | None) -> bool:
    if step["kind"] != "proposal":
        # A line that could be a record must not become public names.
        return bool(step["kind"] != "header")

    columns = {column["name"]: column["text"] for column in step["columns"]}
    lines = [printable(f"  {name}: {text}") for name, text in columns.items()]
    print(READ_EXACTLY if step["isExact"] else MEASURED, *lines, sep="\n", flush=True)
    return confirm is None or confirm(columns)


def await_training(node: Node, measurement: str) -> Any:
    """Returns the result of `train.progress` once the node has submitted the training that follows a measurement.

    Raises:
        AlthingError: `train.failed` if the proposal ends, or the node cannot continue it.
    """
    await_state(node, measurement, ENDED)
    require_completed(node.job.show(job=measurement), "proposal")
    while True:
        progress = node.call("train.progress", job=measurement)
        if "problem" in progress:
            raise AlthingError(printable(progress["problem"]), code="train.failed", facts={"job": measurement})
        if "training" in progress:
            return progress
        time.sleep(POLL_SECONDS)


def await_state(node: Node, job: str, states: Container[str]) -> None:
    """Prints whom a job waits for, and whose file did not fit, until it is in one of the states."""
    said = None
    while (status := node.call("job.status", job=job))["state"] not in states:
        now = status.get("now", {})
        if now.get("step") in LONG_STEPS and now["message"] != said:
            said = now["message"]
            print(printable(said), flush=True)
        time.sleep(POLL_SECONDS)


def require_completed(job: Mapping[str, Any], subject: str) -> None:
    """Raises `train.failed`, with the members' reasons, unless a job that has ended is completed."""
    if job["state"] == "completed":
        return
    lines = [f"The {subject} ended as {job['state']}: {job.get('reason', 'see `althing job show`')}"]
    for member in job["participants"]:
        if member["decision"] == "rejected":
            lines.append(f"{member['organization']} refused the job: {member.get('reason', 'it gave no reason')}")
    raise AlthingError("\n".join(map(printable, lines)), code="train.failed", facts={"job": job["id"]})
