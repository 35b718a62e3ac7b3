"""Finds out whether the other processes of a launcher also call `train`, or only this one does.

It uses the launcher's key-value store and no collective of the script's process group, in which the other ranks may be
waiting for something else. Each rank posts a fresh nonce and echoes those that it reads. The store outlives restarts, so
an entry counts only if it echoes the reader's nonce.
"""

from __future__ import annotations

import contextlib
import functools
import json
import logging
import os
import secrets
import threading
import time
from dataclasses import dataclass
from datetime import timedelta
from typing import Any, Iterator

from torch import distributed

from ..errors import AlthingError
from ..trainer import local_node

# A rank trains alone if no other joins it for this long. The node gives a trainer that it starts a minute to attach.
ALONE_SECONDS = 30
# Ranks load their records and models at different speeds.
ARRIVAL_SECONDS = 30 * 60
POLL_SECONDS = 0.1

_log = logging.getLogger("althing_node")


@dataclass(frozen=True)
class Meeting:
    """All `count` ranks have arrived. No earlier meeting has used the keys of `store`."""

    store: distributed.Store
    own: int
    count: int


@contextlib.contextmanager
def rendezvous(name: str, directory: str | os.PathLike[str] | None, is_distributed: bool | None) -> Iterator[Meeting | None]:
    """Waits for the other ranks of the trainer `name`. Yields None if this process trains alone.

    Args:
        directory: the node's data directory. Ranks beside different nodes are different trainers.
        is_distributed: whether all ranks call this, or None to find out.

    Raises:
        AlthingError: `trainer.rank_failed` if only some ranks arrive, `trainer.rank_late` if one already trains alone.
    """
    own, count = _place()
    if count == 1 or is_distributed is False:
        yield None
        return
    roster = _Roster(name, local_node(directory), own, count, bool(is_distributed))
    meeting = roster.wait()
    if meeting is not None:
        yield meeting
        return
    _log.warning("Rank %d of %d trains alone, because no other rank has called `train` for %s.", own, count, name)
    with roster.closed():
        yield None


class _Roster:
    """One entry in the store for each rank."""

    def __init__(self, name: str, node: str | None, own: int, count: int, expects_all: bool):
        self._name, self._node, self._own, self._count, self._expects_all = name, node, own, count, expects_all
        self._nonce = secrets.token_hex(8)
        self._store: Any = None

    def wait(self) -> Meeting | None:
        try:
            store = _launcher_store(ARRIVAL_SECONDS if self._expects_all else ALONE_SECONDS)
            self._store = distributed.PrefixStore(f"althing/{self._name}", store)
            return self._poll()
        except (RuntimeError, TimeoutError) as error:
            if not self._expects_all:
                return None
            message = "The ranks cannot reach each other. Check MASTER_ADDR and MASTER_PORT, and start all ranks again."
            raise AlthingError(message, code="trainer.rank_failed") from error

    @contextlib.contextmanager
    def closed(self) -> Iterator[None]:
        """Turns away late ranks, which would otherwise also train alone and take this one's place at the node."""
        done = threading.Event()

        def answer() -> None:
            with contextlib.suppress(RuntimeError, TimeoutError):
                while self._store is not None and not done.wait(POLL_SECONDS):
                    self._post(self._read()[0], is_alone=True)

        thread = threading.Thread(target=answer, daemon=True)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()

    def _poll(self) -> Meeting | None:
        started = time.monotonic()
        while True:
            nonces, others = self._read()
            waited_seconds = time.monotonic() - started
            if any(entry["alone"] for entry in others.values()):
                message = (
                    f"Rank {self._own} called `train` after another rank had started training alone. Pass "
                    "distributed=True, so that ranks wait for each other."
                )
                raise AlthingError(message, code="trainer.rank_late")
            self._expects_all |= len(others) > 0
            if not self._expects_all and waited_seconds > ALONE_SECONDS:
                return None
            if waited_seconds > ARRIVAL_SECONDS:
                missing = sorted(set(range(self._count)) - {self._own, *others})
                message = f"Ranks {missing} have not called `train` for {self._name}. Call it on all ranks, or on only one."
                raise AlthingError(message, code="trainer.rank_failed")
            self._post(nonces, is_alone=False)
            if sum(entry["nonces"] == nonces for entry in others.values()) == self._count - 1:
                return Meeting(distributed.PrefixStore(nonces[0], self._store), self._own, self._count)
            time.sleep(POLL_SECONDS)

    def _read(self) -> tuple[list[str], dict[int, dict[str, Any]]]:
        """Each rank's latest nonce, and by rank the entries of the others that are present for the same node."""
        nonces, others = [""] * self._count, {}
        nonces[self._own] = self._nonce
        for rank in set(range(self._count)) - {self._own}:
            # Unlike `get`, this does not wait for a missing key.
            entry = json.loads(self._store.compare_set(str(rank), "", "null"))
            if entry is None or len(entry["nonces"]) != self._count:
                continue
            nonces[rank] = entry["nonces"][rank]
            if entry["nonces"][self._own] == self._nonce and len({entry["node"], self._node} - {None}) < 2:
                others[rank] = entry
        return nonces, others

    def _post(self, nonces: list[str], *, is_alone: bool) -> None:
        self._store.set(str(self._own), json.dumps({"nonces": nonces, "node": self._node, "alone": is_alone}))


def _place() -> tuple[int, int]:
    """This process's rank and the number of ranks: 0 and 1 without a launcher."""
    if distributed.is_available() and distributed.is_initialized():
        return distributed.get_rank(), distributed.get_world_size()
    if distributed.is_available() and all(os.environ.get(name) for name in ("RANK", "WORLD_SIZE", "MASTER_ADDR", "MASTER_PORT")):
        return int(os.environ["RANK"]), int(os.environ["WORLD_SIZE"])
    return 0, 1


def _launcher_store(timeout_seconds: float) -> distributed.Store:
    if not distributed.is_initialized():
        return _store_of_environment(timeout_seconds)
    # PyTorch has no public way to this store.
    store = distributed.distributed_c10d._get_default_store()
    if store is None:
        raise RuntimeError("The process group has no store, as under MPI.")
    return store


# Kept, because this process may host the store for the others.
@functools.cache
def _store_of_environment(timeout_seconds: float) -> distributed.Store:
    """Connects as `init_process_group` does, but does not wait for the other ranks."""
    hosts = _place()[0] == 0 and os.environ.get("TORCHELASTIC_USE_AGENT_STORE") != "True"
    address, port = os.environ["MASTER_ADDR"], int(os.environ["MASTER_PORT"])
    return distributed.TCPStore(address, port, is_master=hosts, timeout=timedelta(seconds=timeout_seconds), wait_for_workers=False, multi_tenant=True)
