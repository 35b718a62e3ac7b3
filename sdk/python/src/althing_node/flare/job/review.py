"""The parts of a project's job that do not run here, and the operator's waivers for them."""

from __future__ import annotations

import logging
import os
import shlex
from collections.abc import Collection, Sequence
from dataclasses import dataclass

from ...errors import AlthingError, printable

MAX_NAMED = 12
WAIVERS_VARIABLE = "ALTHING_FLARE_WAIVE"

_log = logging.getLogger("althing_node")


@dataclass(frozen=True)
class Finding:
    """Something that FLARE would apply and the node would not."""

    name: str
    """What the operator waives it by."""
    place: str
    reason: str


class Review:
    """Collects findings until :meth:`require_waived`.

    Args:
        waived: names to do without, besides the entries `TRAINER:NAME` in `ALTHING_FLARE_WAIVE`.
    """

    def __init__(self, trainer: str, waived: Sequence[str] = ()):
        entries = (entry.strip().partition(":") for entry in os.environ.get(WAIVERS_VARIABLE, "").split(","))
        self._trainer = trainer
        self._waived: Collection[str] = {*waived, *(name for owner, _, name in entries if owner == trainer)}
        self.findings: dict[str, Finding] = {}

    def refuse(self, name: str, place: str, reason: str) -> None:
        if name in self._waived and name not in self.findings:
            _log.warning(printable(f"{name} ({place}) is waived, and does not apply. {reason}"))
        self.findings.setdefault(name, Finding(name, place, reason))

    def is_waived(self, name: str) -> bool:
        return name in self._waived

    def require_waived(self) -> None:
        """Raises `trainer.flare_unsupported` unless every finding is waived."""
        refused = [one for one in self.findings.values() if one.name not in self._waived]
        if not refused:
            return

        named = refused[:MAX_NAMED]
        lines = ["The project's FLARE job has parts that cannot run here:"]
        lines += [f"  {one.name} ({one.place}): {one.reason}" for one in named]
        if len(refused) > len(named):
            lines.append(f"  and {len(refused) - len(named)} more")
        options = shlex.join(f"--waive={one.name}" for one in named)
        entries = ",".join(f"{self._trainer}:{one.name}" for one in named)
        lines.append(f"To train without them, remove them from the project, or add {options} before any `--`.")
        lines.append(f'For sent code, each operator adds "{entries}" to {WAIVERS_VARIABLE} in bundles.environment.')
        raise AlthingError("\n".join(map(printable, lines)), code="trainer.flare_unsupported")
