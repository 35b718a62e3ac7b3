"""What the ranks of a distributed training need from each rank's copy of the model."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

from ..trainable import Model


class Replica(Model, Protocol):
    """One rank's copy of the model. `TorchModel` implements this and documents the attributes."""

    unclipped: str | None
    rounds_sums: bool

    @property
    def buffer_layout(self) -> Sequence[tuple[str, Sequence[int]]]: ...
