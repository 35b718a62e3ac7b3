"""The files of a default training, and the approval of another member's training with this organization's file."""

from __future__ import annotations

import io
import os
from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any

from .advice import restating_choices
from .errors import AlthingError, printable, warn
from .frame_files import write_frame
from .job_states import ENDED

if TYPE_CHECKING:
    from .connection import Node

# `job.file` takes these, and `data.match` does not.
REGISTRATION_KEYS = ("review", "statement", "stream", "person", "accept")


def approve_training(
    node: Node,
    job: str,
    data: Any = None,
    *,
    file: str | os.PathLike[str],
    accept_mapping: bool = False,
    answers: Mapping[str, str] | None = None,
    mapping: Mapping[str, Any] | None = None,
    **reading: Any,
) -> dict[str, Any]:
    """Approves a training with this organization's file or data frame, as `althing job approve --file` does.

    It prints every difference between the file and the job's schema. The call fails until you have accepted or
    declined each suggested correction, and answered each question. It needs an admin's token.

    >>> approve_training(node, "3f2a9c1e", file="our-visits.csv", accept_mapping=True)

    Args:
        job: the job's ID, from `node.inbox.list()`. Read the request with `node.inbox.show` first.
        data: a pandas data frame, which is saved as `file`. An existing file is never replaced.
        file: a path on the node's machine.
        accept_mapping: whether to read the file through the suggested mapping. Doubtful matches need `answers`.
        answers: by the printed ID of a doubtful match, one of its choices, or an empty text for none.
        mapping: the file's names, units and codes for the job's columns, as in a mapping file.
        reading: other keys of `job.file`, such as `sheet`, `statement` or `review`.

    Returns:
        `job`, `dataset`, the file's `mismatches`, and the `mapping` through which it is read.

    Raises:
        AlthingError: `data.mapping_needed`, `data.wrong_columns` or `data.unknown_label` if the file does not fit. The
            job is then not approved, and the proposer learns only that the file did not fit. `job.decided` if the job
            is no longer open.
    """
    status = node.job.status(job=job)
    # The node would add the file to the dataset for later jobs, and only the approval would fail.
    if status.get("decision") != "pending" or status["state"] in ENDED:
        raise AlthingError("The job is no longer waiting for this organization's file.", code="job.decided")

    given = drop_absent(job=status["id"], path=place_file(data, file), mapping=mapping, answers=answers, **reading)
    fit = node.call("data.match", **{key: value for key, value in given.items() if key not in REGISTRATION_KEYS})
    for mismatch in fit["mismatches"]:
        print(printable(_describe_mismatch(mismatch)), flush=True)

    with restating_choices():
        named = node.call("job.file", **given, acceptMapping=accept_mapping, strict=True)
    report_delivery(named)
    node.job.approve(job=status["id"])
    return {"job": status["id"], **named}


def _describe_mismatch(mismatch: Mapping[str, Any]) -> str:
    text = f"{mismatch['status']}: {mismatch['message']}"
    return f"{text} Choices for {mismatch['id']!r}: {mismatch['choices']}" if "choices" in mismatch else text


def report_delivery(delivered: Mapping[str, Any]) -> None:
    """Says what a file has changed in an existing dataset, and issues the node's warnings about the file."""
    if delivery := delivered.get("delivery"):
        change = "were added to the dataset" if delivery["change"] == "added" else "replace earlier ones"
        print(f"{delivery['rows']} records {change}.", flush=True)
    for warning in delivered.get("warnings", []):
        warn(warning, "train.warning")


def place_file(frame: Any, file: str | os.PathLike[str]) -> str:
    """Returns the absolute path of `file`, after saving the data frame there if there is one.

    Raises:
        AlthingError: `usage.invalid` rather than replace a file, which may be a registered dataset.
    """
    # Not `resolve`: a file is registered under the path that the command line would use.
    path = Path(os.path.abspath(os.path.expanduser(file)))
    if frame is None:
        return str(path)
    if not hasattr(frame, "to_csv"):
        raise misuse("With a `file`, `data` must be a data frame, which is saved as that file.")

    written = io.BytesIO()
    write_frame(frame, written)
    try:
        with path.open("xb") as saved:
            saved.write(written.getvalue())
    except FileExistsError:
        if not path.is_file() or path.read_bytes() != written.getvalue():
            raise misuse(
                f"{path} already exists, and its contents differ from the data frame. Choose another `file`."
            ) from None
    return str(path)


def drop_absent(**values: Any) -> dict[str, Any]:
    return {name: value for name, value in values.items() if value is not None}


def misuse(message: str) -> AlthingError:
    return AlthingError(message, code="usage.invalid")
