"""What has been found in a project's job, and the error that names it."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ...errors import AlthingError, printable

MAX_NAMED = 12
# Stands for a value that the job computes when it runs.
UNKNOWN: Any = object()


@dataclass(frozen=True)
class Finding:
    """Something that FLARE would apply and the node would not."""

    name: str
    """What the operator waives it by."""
    place: str
    reason: str


@dataclass(frozen=True)
class ModelCall:
    """How to build the first model: `reference` is `module:Class`, and is imported from `root`."""

    reference: str
    root: Path | None = None
    arguments: Sequence[Any] = ()
    keywords: Mapping[str, Any] = field(default_factory=dict)


@dataclass(frozen=True)
class Setting:
    """One place's value for `rounds`, `model` or `arguments`. It may be `UNKNOWN`."""

    kind: str
    value: Any
    place: str
    script: str | None = None
    """The training script that it is meant for, if that is stated beside it."""


@dataclass
class Review:
    findings: list[Finding] = field(default_factory=list)
    notices: list[str] = field(default_factory=list)
    """Sentences about settings that do not apply, and that change neither what is shared nor how it is averaged."""
    settings: list[Setting] = field(default_factory=list)

    def require_waived(self, waived: Collection[str], explain_waiver: Callable[[list[str]], str]) -> None:
        """Raises `trainer.flare_unsupported` unless every finding is waived.

        Args:
            explain_waiver: returns how the operator waives these names, to follow "To train without them,".
        """
        first: dict[str, Finding] = {}
        for finding in self.findings:
            if finding.name not in waived:
                first.setdefault(finding.name, finding)
        if not first:
            return

        named = list(first.values())[:MAX_NAMED]
        lines = ["The project's FLARE job has parts that the node would ignore, because it runs plain FedAvg:"]
        lines += [f"  {one.name} ({one.place}): {one.reason}" for one in named]
        if len(first) > len(named):
            lines.append(f"  and {len(first) - len(named)} more")
        waiver = explain_waiver([one.name for one in named])
        lines.append(f"To train without them, remove them from the project, or {waiver}")
        raise AlthingError("\n".join(map(printable, lines)), code="trainer.flare_unsupported")

    def find_setting(self, kind: str, script_name: str) -> Setting | None:
        """Returns None if no place states it for this script. Its value is `UNKNOWN` unless all places agree."""
        stated = [one for one in self.settings if one.kind == kind]
        own = [one for one in stated if one.script is None or Path(one.script).name == script_name]
        if not own:
            return None
        if all(one.value == own[0].value for one in own):
            return own[0]
        return Setting(kind, UNKNOWN, ", ".join(dict.fromkeys(one.place for one in own)))
