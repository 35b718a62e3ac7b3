"""Applies a review to one script: refuses its findings, and chooses the rounds, the model and the arguments."""

from __future__ import annotations

import logging
import re
import shlex
from collections.abc import Collection, Sequence
from dataclasses import dataclass

from ...errors import AlthingError, printable
from .review import ModelCall, Review

# As in FLARE's FedAvg controller.
DEFAULT_ROUNDS = 5
_PLACEHOLDER = re.compile(r"\{[\w:]+\}")

_log = logging.getLogger("althing_node")


@dataclass(frozen=True)
class Settings:
    rounds: int
    model: ModelCall
    arguments: Sequence[str]


def accept_review(review: Review, waived: Collection[str]) -> None:
    """Logs what does not apply.

    Raises:
        AlthingError: `trainer.flare_unsupported` for findings that are not waived.
    """

    def explain_waiver(names: list[str]) -> str:
        return f"add these options before any `--`: {shlex.join(f'--waive={name}' for name in names)}"

    review.require_waived(waived, explain_waiver)
    for name, finding in {one.name: one for one in reversed(review.findings)}.items():
        _log.warning(printable(f"{name} ({finding.place}) is waived, and does not apply. {finding.reason}"))
    for notice in dict.fromkeys(review.notices):
        _log.warning(printable(notice))


def choose_settings(review: Review, script_name: str, model: str | None, arguments: Sequence[str]) -> Settings:
    """Takes from the job's definition what the operator has not given, and logs it.

    Raises:
        AlthingError: `trainer.cannot_start` if neither names the first model.
    """
    return Settings(
        _choose_rounds(review, script_name),
        _choose_model(review, script_name) if model is None else ModelCall(model),
        _choose_arguments(review, script_name, arguments),
    )


def _choose_rounds(review: Review, script_name: str) -> int:
    stated = review.find_setting("rounds", script_name)
    if stated is None:
        return DEFAULT_ROUNDS
    if type(stated.value) is not int or stated.value < 1:
        text = "num_rounds (%s) is not one literal number. A job has %d rounds, unless it sets training.rounds."
        _log.warning(text, stated.place, DEFAULT_ROUNDS)
        return DEFAULT_ROUNDS
    _log.info("A job has the %d rounds of %s, unless it sets training.rounds.", stated.value, stated.place)
    return stated.value


def _choose_model(review: Review, script_name: str) -> ModelCall:
    stated = review.find_setting("model", script_name)
    if stated is not None and isinstance(stated.value, ModelCall):
        _log.info("The first model is %s, as in %s.", stated.value.reference, stated.place)
        return stated.value
    cause = "The project's job names no model" if stated is None else f"The model in {stated.place} is not literal"
    remedy = "Name a class or function that builds it with --model, or with flare.model in althing.yaml for sent code."
    raise AlthingError(f"{cause}. {remedy}", code="trainer.cannot_start")


def _choose_arguments(review: Review, script_name: str, given: Sequence[str]) -> Sequence[str]:
    stated = review.find_setting("arguments", script_name)
    if stated is None or stated.value in (None, ""):
        return given
    if given:
        _log.info("The given arguments replace all of those in %s.", stated.place)
        return given

    words = _split(stated.value)
    if words is None:
        _log.warning("The arguments in %s are not literal, so the script gets none. Pass them after --.", stated.place)
        return []
    _log.info("The script gets the arguments in %s: %s", stated.place, printable(shlex.join(words)))
    return words


def _split(arguments: object) -> list[str] | None:
    """Returns None unless they are literal. FLARE fills in placeholders such as `{SITE_NAME}` when it deploys a job."""
    if isinstance(arguments, list) and all(isinstance(one, str) for one in arguments):
        arguments = shlex.join(arguments)
    if not isinstance(arguments, str) or _PLACEHOLDER.search(arguments):
        return None
    try:
        return shlex.split(arguments)
    except ValueError:
        return None
