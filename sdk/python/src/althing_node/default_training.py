"""Trains the default model in one call, as `althing train` does. The node makes the plan."""

from __future__ import annotations

import io
import os
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from .errors import AlthingError, printable, warn
from .follow import follow
from .frame_files import write_frame

if TYPE_CHECKING:
    from .connection import Node


def train_model(
    node: Node,
    data: Any = None,
    *,
    epsilon: float,
    label: str | None = None,
    file: str | os.PathLike[str] | None = None,
    federation: bool = False,
    delta: float | None = None,
    model: str | None = None,
    hidden: int | None = None,
    where: str | Sequence[str] | None = None,
    derive: str | Sequence[str] | None = None,
    features: str | Sequence[str] | None = None,
    rows_per_person: int | None = None,
    sites_per_person: int | None = None,
    bounds: Mapping[str, Sequence[Any]] | None = None,
    categories: Mapping[str, Sequence[Any]] | None = None,
    ignore: str | Sequence[str] | None = None,
    wait: bool = True,
    **reading: Any,
) -> dict[str, Any]:
    """Trains a private model on a registered dataset, a file or a data frame, with the options of `althing train`.

    >>> train_model(node, "admissions", epsilon=2, federation=True)
    >>> train_model(node, file="visits.csv", label="ill", epsilon=2)
    >>> train_model(node, frame, file="visits.csv", label="ill", epsilon=2, bounds={"age": (0, 110)})

    Args:
        data: the name of a registered dataset, or a pandas data frame. A frame is saved as `file`, which the node keeps
            reading as a dataset.
        file: a path on the node's machine. It needs an admin's token.
        bounds, categories: public knowledge by column. They become part of the model, so never take them from records.
        wait: whether to follow the job to its end.
        reading: other keys of `file` in `train.start`, such as `person`, `schema`, `sheet` or `statement`.

    Returns:
        `job`, `dataset`, the `plan` with its `hash`, `reasons` and `cost`, the parts of epsilon as `spent`, and after
        waiting the `model` with its test metrics. The model's `cost` also counts earlier releases that it contains,
        and lists what is not protected. Each warning is issued as an `AnswerWarning`.

    Raises:
        AlthingError: the node's refusal, or `train.failed` if the job did not complete.
    """
    asked = _stated(
        epsilon=epsilon,
        label=label,
        federation=federation or None,
        delta=delta,
        model=model,
        hidden=hidden,
        where=_listed(where),
        derive=_listed(derive),
        features=_listed(features),
        rowsPerPerson=rows_per_person,
        sitesPerPerson=sites_per_person,
    )
    declared = _stated(bounds=_declared(bounds), categories=_declared(categories, '"'), ignore=_listed(ignore))
    described = {**declared, **_stated(**reading)}
    progress = _start(node, data, file, asked, described)

    started = {**progress["started"], "spent": progress["spent"]}
    plan = started["plan"]
    for line in [*plan["reasons"], f"Plan: {plan['hash'][:12]}"]:
        print(printable(line))
    for warning in plan["warnings"]:
        warn(warning, "train.warning")
    if not wait:
        return started

    job = follow(node, started["job"])
    if job["state"] != "completed":
        message = printable(f"The training ended as {job['state']}: {job.get('reason', 'see `althing job show`')}")
        raise AlthingError(message, code="train.failed", facts={"job": job["id"]})

    trained = node.model.show(job=job["id"])
    for warning in trained.get("qualityWarnings", []):
        warn(warning, "train.warning")
    return {**started, "model": trained}


def _start(
    node: Node, data: Any, file: str | os.PathLike[str] | None, asked: dict[str, Any], described: dict[str, Any]
) -> Any:
    is_frame = hasattr(data, "to_csv")
    if isinstance(data, str) and file is None:
        if described:
            raise _misuse(f"Only a file or a data frame takes {', '.join(described)}. A dataset has its schema.")
        return node.call("train.start", data=data, **asked)
    if file is None or not (is_frame or data is None):
        raise _misuse("Pass a dataset's name, a `file`, or a data frame and the `file` to save it as.")

    # Not `resolve`: a file is registered under the path that the command line would use.
    path = Path(os.path.abspath(os.path.expanduser(file)))
    if is_frame:
        _save(data, path)
    try:
        return node.call("train.start", file={"path": str(path), **described}, **asked)
    except AlthingError as error:
        # The node doubts names that look like a record before it spends anything, but a frame's names are certain.
        if not is_frame or error.code != "data.no_header":
            raise
    return node.call("train.start", file={"path": str(path), "headerLine": 1, **described}, **asked)


def _save(frame: Any, path: Path) -> None:
    """Never replaces a file, which may be a registered dataset."""
    written = io.BytesIO()
    write_frame(frame, written)
    try:
        with path.open("xb") as saved:
            saved.write(written.getvalue())
    except FileExistsError:
        if not path.is_file() or path.read_bytes() != written.getvalue():
            raise _misuse(f"{path} holds other records than the data frame. Choose another `file`.") from None


def _stated(**values: Any) -> dict[str, Any]:
    return {name: value for name, value in values.items() if value is not None}


def _listed(value: str | Sequence[str] | None) -> list[str] | None:
    return None if value is None else [value] if isinstance(value, str) else list(value)


def _declared(columns: Mapping[str, Sequence[Any]] | None, quote: str = "") -> list[str] | None:
    """Writes declarations as the flags do. Categories are quoted as in CSV."""
    if columns is None:
        return None

    def spelled(value: Any) -> str:
        return quote + str(value).replace('"', '""') + quote

    return [f"{name}={','.join(map(spelled, _listed(values) or []))}" for name, values in columns.items()]


def _misuse(message: str) -> AlthingError:
    return AlthingError(message, code="usage.invalid")
