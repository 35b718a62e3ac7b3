"""A script with several ranks, as `torchrun` starts them. Rank 0 reads the job and attaches."""

from __future__ import annotations

import contextlib
import os
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, NoReturn

from .followers import Announcements
from .job.review import Review

_TORCHRUN_MODULES = ("torch.distributed.run", "torch.distributed.launch")


class Team:
    """The ranks of one organization."""

    def __init__(self, ranks: Any, store: Any):
        self._ranks = ranks
        self.is_leader: bool = ranks.own == 0
        self.announcements = Announcements(store)

    def share(self, value: Any) -> Any:
        """Returns the JSON value of rank 0, however long that takes to arrive."""
        with self._ranks.together():
            return self._ranks.broadcast(value, 0)


@contextlib.contextmanager
def join_team(name: str, directory: str | None) -> Iterator[Team | None]:
    """Waits for the other ranks. Yields None if no launcher has started any.

    Raises:
        AlthingError: `trainer.rank_failed` if another rank fails or does not arrive.
    """
    if os.environ.get("WORLD_SIZE", "1") == "1":
        yield None
        return
    # These import PyTorch, which other scripts need not have.
    from ..torch.ranks import Ranks
    from ..torch.rendezvous import rendezvous

    with rendezvous(name, directory, is_distributed=True) as meeting:
        if meeting is None:
            yield None
            return
        with Ranks(meeting) as ranks:
            yield Team(ranks, meeting.store)


def find_torchrun_options(review: Review, launcher: Sequence[str]) -> list[str] | None:
    """Returns the options of the job's own torchrun command, unless a launcher has already started this process."""
    if "RANK" in os.environ or not launcher:
        return None
    if Path(launcher[0]).name == "torchrun":
        return list(launcher[1:])
    for at, word in enumerate(launcher):
        if word in _TORCHRUN_MODULES:
            return list(launcher[at + 1 :])
    if not Path(launcher[0]).name.startswith("python") or "-m" in launcher:
        reason = (
            f"The script would start without `{' '.join(launcher)}`. Start the adapter with that command or with "
            "torchrun."
        )
        review.refuse("command", "the job's runner", reason)
    return None


def become_torchrun(options: Sequence[str], arguments: Sequence[str]) -> NoReturn:
    """Replaces this process by torchrun, which starts the adapter with `arguments` at each rank."""
    sys.stdout.flush()
    os.execv(
        sys.executable, [sys.executable, "-m", _TORCHRUN_MODULES[0], *options, "-m", "althing_node.flare", *arguments]
    )
