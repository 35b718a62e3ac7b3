"""Trains the default model in one call, as `althing train` does. The node makes the plan."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from .advice import restating_choices
from .errors import AlthingError, printable, warn
from .follow import follow
from .job_states import ENDED
from .proposals import Confirm, await_state, await_training, propose, require_completed
from .training_files import drop_absent, misuse, place_file, report_delivery

if TYPE_CHECKING:
    from .connection import Node


def train_model(
    node: Node,
    data: Any = None,
    *,
    epsilon: float | None = None,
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
    exact: bool = False,
    time: str | None = None,
    event: str | None = None,
    horizons: float | Iterable[float] | None = None,
    again: str | None = None,
    accept_mapping: bool = False,
    answers: Mapping[str, str] | None = None,
    name: str | None = None,
    rounds: int | None = None,
    wait_for: str | Sequence[str] | None = None,
    confirm: Callable[[dict[str, str]], bool] | None = None,
    leave_sites_out: bool = False,
    expected_records: int | None = None,
    **reading: Any,
) -> dict[str, Any]:
    """Trains the default model on a registered dataset, a file or a data frame, with the options of `althing train`.

    Give one of `epsilon`, `exact` and `again`.

    >>> train_model(node, "admissions", epsilon=2, federation=True)
    >>> train_model(node, file="visits.csv", label="ill", exact=True, federation=True)
    >>> train_model(node, frame, file="visits.csv", label="ill", epsilon=2, bounds={"age": (0, 110)})
    >>> train_model(node, file="visits.csv", time="days", event="died", horizons=[365, 1825], epsilon=2)
    >>> train_model(node, again="ill", file="march.csv")

    Args:
        data: the name of a registered dataset, or a pandas data frame. A frame is saved as `file`, which the node keeps
            reading as a dataset. With `federation`, it may be a dataset that only other members have and publish.
        file: a path on the node's machine. It needs an admin's token. With `federation`, the call prints what it
            publishes about the file, and each other member calls `approve_training` with its own.
        bounds, categories: public knowledge by column. They become part of the model, so never take them from records.
        wait: whether to follow the job to its end.
        exact: trains without noise, and so without differential privacy. The other participants see exact sums.
        time, event, horizons: train a survival model, in place of `label`. `event` is a column, or `COLUMN=VALUE`.
            With `label`, `event` is the class whose risk the model predicts.
        again: the name of an earlier training or of its dataset. It is repeated with its choices, after `file` or else
            the dataset's new records are added. It needs an admin's token.
        accept_mapping, answers: with `again`, as for `approve_training`.
        name: the job's name. For a file without `federation`, what the new dataset is named after.
        confirm: with a file and `federation`, gets the text that will be published for each column, and returns
            whether to propose it. By default, the call does not ask.
        leave_sites_out: with `exact` and `federation`, also validates by leaving out each organization in turn. The
            participants learn each organization's own totals. The result is in the job's `answer`.
        expected_records: with a dataset, `federation` and `epsilon`, about how many records or persons all members
            have together. The settings follow from it, so give it if this organization has none.
        reading: other keys of `file` in `train.start`, such as `person`, `schema`, `sheet` or `statement`.

    Returns:
        `job`, `dataset`, the `plan` with its `hash`, `reasons` and `cost`, the parts of epsilon as `spent`, and after
        waiting the `model` with its test metrics. The model's `cost` also counts earlier releases that it contains,
        and lists what is not protected. Each warning is issued as an `AnswerWarning`. A plan with `exact` costs no
        budget, and has no privacy guarantee.

        For a file in a federation, `proposal` is the ID that the members approve. Without waiting, a private training
        has no `job` or `plan` yet. Repeat the call to follow it, which costs nothing more.

    Raises:
        AlthingError: the node's refusal, or `train.failed` if the job did not complete.
    """
    if again is None and exact == (epsilon is not None):
        raise misuse("Give either `epsilon`, for differential privacy, or `exact=True`, to train without noise.")
    names_dataset = file is not None and not federation
    asked = drop_absent(
        epsilon=epsilon,
        exact=exact or None,
        leaveSitesOut=leave_sites_out or None,
        expectedRecords=expected_records,
        label=label,
        time=time,
        event=event,
        horizons=_list_horizons(horizons),
        again=again,
        acceptMapping=accept_mapping or None,
        answers=answers,
        name=None if names_dataset else name,
        federation=federation or None,
        waitFor=wait_for,
        delta=delta,
        model=model,
        hidden=hidden,
        rounds=rounds,
        where=_listed(where),
        derive=_listed(derive),
        features=_listed(features),
        rowsPerPerson=rows_per_person,
        sitesPerPerson=sites_per_person,
    )
    described = drop_absent(
        bounds=_declared(bounds),
        categories=_declared(categories, '"'),
        ignore=_listed(ignore),
        name=name if names_dataset else None,
        **reading,
    )
    with restating_choices():
        progress = _start(node, data, file, asked, described, confirm)
    report_delivery(progress.get("delivered", {}))

    if "proposed" in progress:
        started = _follow_proposal(node, progress, wait)
    else:
        started = {**progress["started"], "spent": progress["spent"]}
    if plan := started.get("plan"):
        for line in [*plan["reasons"], f"Plan: {plan['hash'][:12]}"]:
            print(printable(line), flush=True)
        for warning in plan["warnings"]:
            warn(warning, "train.warning")
    return {**started, "model": _await_model(node, started["job"])} if wait else started


def _start(
    node: Node,
    data: Any,
    file: str | os.PathLike[str] | None,
    asked: dict[str, Any],
    described: dict[str, Any],
    confirm: Confirm | None,
) -> Any:
    is_proposal = file is not None and "federation" in asked
    if confirm is not None and not is_proposal:
        raise misuse("`confirm` needs a `file` and `federation=True`.")
    if file is None:
        if not (isinstance(data, str) or (data is None and "again" in asked)):
            raise misuse("Pass a dataset's name, a `file`, or a data frame and the `file` to save it as.")
        if described:
            raise misuse(
                f"You can pass {', '.join(described)} only with a file or a data frame. A dataset already has a schema."
            )
        return node.call("train.start", **drop_absent(data=data), **asked)

    path = place_file(data, file)

    def start_on_file(**header: int) -> Any:
        request = {"file": {"path": path, **header, **described}, **asked}
        return propose(node, request, confirm) if is_proposal else node.call("train.start", **request)

    try:
        return start_on_file()
    except AlthingError as error:
        # The node doubts names that look like a record before it spends anything, but a frame's names are certain.
        if data is None or error.code != "data.no_header":
            raise
    return start_on_file(headerLine=1)


def _follow_proposal(node: Node, progress: Mapping[str, Any], wait: bool) -> dict[str, Any]:
    proposed, spent = progress["proposed"], dict(progress["spent"])
    proposal = proposed["measurement"]
    for notice in proposed["notices"]:
        warn(notice, "train.warning")
    verb = "No budget is spent again, because this was already proposed" if "earlier" in proposed else "Proposed"
    named = printable(f"{proposed['name']} ({proposal[:12]})")
    print(f"{verb} as job {named}. Each of the other members approves it with its own data file.", flush=True)

    # Without noise, the members approve the training itself.
    if wait and proposed.get("training") != proposal:
        proposed = await_training(node, proposal)
        spent["description"] += proposed["measurementEpsilon"]
    started = {"proposal": proposal, "dataset": proposed["dataset"], "spent": spent}
    if "training" not in proposed:
        return started

    plan = {**proposed["plan"], "warnings": proposed["warnings"]}
    spent["training"] = plan["cost"]["jobEpsilon"]
    return {**started, "job": proposed["training"], "plan": plan}


def _await_model(node: Node, job: str) -> Any:
    await_state(node, job, ("running", "waiting", *ENDED))
    ended = follow(node, job)
    require_completed(ended, "training")
    for notice in ended.get("codedNotices", []):
        if notice["code"] == "job.records_omitted":
            warn(notice["message"], notice["code"])

    trained = node.model.show(job=job)
    for warning in trained.get("qualityWarnings", []):
        warn(warning, "train.warning")
    return trained


def _list_horizons(horizons: float | Iterable[float] | None) -> list[float] | None:
    if horizons is None:
        return None
    # A text is iterable too, and "365" must not become three horizons.
    if isinstance(horizons, str) or not isinstance(horizons, Iterable):
        return [float(horizons)]
    return [float(horizon) for horizon in horizons]


def _listed(value: str | Sequence[str] | None) -> list[str] | None:
    return None if value is None else [value] if isinstance(value, str) else list(value)


def _declared(columns: Mapping[str, Sequence[Any]] | None, quote: str = "") -> list[str] | None:
    """Writes declarations as the flags do. Categories are quoted as in CSV."""
    if columns is None:
        return None

    def spelled(value: Any) -> str:
        return quote + str(value).replace('"', '""') + quote

    return [f"{name}={','.join(map(spelled, _listed(values) or []))}" for name, values in columns.items()]
