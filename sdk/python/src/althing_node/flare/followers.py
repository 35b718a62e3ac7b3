"""The Client API at ranks other than 0. As in FLARE, they get the model from rank 0 through the script's own code."""

from __future__ import annotations

import os
import sys
import time
from typing import Any

from .fl_model import ExchangeFormat, FLModel

POLL_SECONDS = 0.05
# Tells the ranks that Lightning starts which site they belong to.
_SITE_VARIABLE = "ALTHING_FLARE_LAUNCHED_SITE"


class Announcements:
    """Passes the outcome of each `is_running()` at rank 0 to the same call at the other ranks.

    It uses a key-value store instead of a collective, so a script may also call it at rank 0 alone, and a rank can wait
    for longer than its process group allows.

    Args:
        store: by default that of the script's process group. Calls before that exists are not counted.
    """

    def __init__(self, store: Any = None):
        self._store, self._count = store, 0

    def post(self, task_name: str | None) -> None:
        if key := self._next_key():
            self._store.set(key, task_name or "")

    def read(self) -> str | None:
        """Returns the name of the next task, "" after the job's end, and None if the ranks have not met yet."""
        if (key := self._next_key()) is None:
            return None
        try:
            while not self._store.check([key]):
                time.sleep(POLL_SECONDS)
            return str(self._store.get(key), "utf-8")
        except RuntimeError:
            # The store has ended with rank 0, which reports its own outcome.
            return ""

    def _next_key(self) -> str | None:
        distributed = sys.modules.get("torch.distributed")
        if self._store is None and distributed is not None and distributed.is_initialized():
            # PyTorch has no public way to this store.
            self._store = distributed.distributed_c10d._get_default_store()
        if self._store is None:
            return None
        self._count += 1
        return f"althing/running/{self._count}"


class Follower:
    is_leader = False
    exchange_format = ExchangeFormat.PYTORCH

    def __init__(self, site: str, job: str | None, announcements: Announcements):
        self.site, self.job, self._announcements = site, job, announcements
        self.task_name: str | None = None
        self.is_over = False

    def is_running(self) -> bool:
        self.task_name = self._announcements.read()
        return self.task_name != "" and not self.is_over

    def receive(self, timeout_seconds: float | None) -> FLModel | None:
        return None

    def send(self, model: FLModel) -> None:
        """Only the result of rank 0 counts."""


def prepare_launch(site: str) -> None:
    """Lightning starts its other ranks as plain scripts. This lets them import the stand-in, and what this one can."""
    os.environ["PYTHONPATH"] = os.pathsep.join(sys.path)
    os.environ[_SITE_VARIABLE] = site


def find_launched_follower() -> Follower | None:
    """Returns the Client API of this process, if Lightning has started it after :func:`prepare_launch`."""
    site = os.environ.get(_SITE_VARIABLE)
    if site is None or os.environ.get("LOCAL_RANK", "0") == "0":
        return None
    return Follower(site, None, Announcements())
