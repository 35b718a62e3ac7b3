"""The line that ends a refusal, as a call in Python. `repr` quotes text, and escapes control characters."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..errors import printable

# The options of `Node.study`, by the keys of a job file and of its sections `data` and `privacy`.
_JOB_OPTIONS = {
    "name": "name",
    "description": "purpose",
    "labels": "labels",
    "levels": "levels",
    "smallestCell": "smallest_cell",
    "waitFor": "wait_for",
}
_DATA_OPTIONS = {"set": "data", "where": "where", "derive": "derive"}
_PRIVACY_OPTIONS = {
    "epsilon": "epsilon",
    "delta": "delta",
    "rowsPerPerson": "rows_per_person",
    "sitesPerPerson": "sites_per_person",
}


def describe_next_step(step: Mapping[str, Any], waiting: Mapping[str, Any] | None = None) -> str:
    """Returns a sentence that ends with a line to run.

    Args:
        step: the `nextStep` of a refusal or a problem.
        waiting: the caller's options that are not part of the job, such as `timeout`.
    """
    if "job" in step:
        line = _write_study(step["job"], waiting or {})
    else:
        line = _write_call("node.call", step["method"], step["params"])
    return printable(step["text"]) if line is None else f"{printable(step['purpose'])}, run:\n  {line}"


def _write_study(job: Mapping[str, Any], waiting: Mapping[str, Any]) -> str | None:
    """Returns None if the job has a key for which `Node.study` has no option."""
    unknown = job.keys() - _JOB_OPTIONS.keys() - {"technique", "data", "privacy", "analyses"}
    if unknown or job["data"].keys() - _DATA_OPTIONS.keys():
        return None

    sections = ((job["data"], _DATA_OPTIONS), (job["privacy"], _PRIVACY_OPTIONS), (job, _JOB_OPTIONS))
    options = {option: keys[key] for keys, names in sections for key, option in names.items() if key in keys}
    if options.get("name") == "study":
        del options["name"]
    call = _write_call("node.study", job["analyses"], {**options, **waiting})
    return call + ("[0]" if len(job["analyses"]) == 1 else "")


def _write_call(function: str, first: object, options: Mapping[str, object]) -> str:
    arguments = [repr(first), *(f"{name}={value!r}" for name, value in options.items())]
    return f"{function}({', '.join(arguments)})"
