"""The tensors that a job excludes. They stay in this process and in a file of this organization."""

from __future__ import annotations

import logging
import os
import re
from pathlib import Path
from typing import Any

import numpy

from .exchange import Task
from .tensors import Arrays, convert_to_arrays

_log = logging.getLogger("althing_node")


class LocalTensors:
    """Gives the script the values that it sent last, also after a restart.

    Args:
        first: the values in the first model.
        folder: gets one file for each job. It has the arrays `after/NAME`, and `before/NAME` in case the node asks for
            the last round again.
    """

    def __init__(self, first: Arrays, folder: Path):
        self._first, self._folder = first, folder
        self._job: str | None = None
        self._round, self._before, self._after = -1, first, first
        self._can_save = True

    def read(self, task: Task) -> Arrays:
        if self._first and task.job != self._job:
            self._load(task)
        return self._before if task.is_training and task.round == self._round else self._after

    def keep(self, task: Task, params: Any) -> None:
        """Stores the excluded ones of the params that a round has trained. With None, they stay as they were."""
        if not self._first:
            return
        sent = {} if params is None else convert_to_arrays(params)
        before = self.read(task)
        self._after = {name: sent[name].copy() if name in sent else one for name, one in before.items()}
        self._round, self._before = task.round, before
        # `althing trainer check` must leave nothing behind.
        if self._can_save and task.job != "trial":
            self._save(task.job)

    def _load(self, task: Task) -> None:
        self._job, self._round, self._before, self._after = task.job, -1, self._first, self._first
        path = self._locate(task.job)
        if not path.is_file():
            if task.round > 0:
                _log.warning("The excluded tensors start from their initial values, because %s does not exist.", path)
            return
        with numpy.load(path) as saved:
            self._round = int(saved["round"])
            self._before = {name: saved[f"before/{name}"] for name in self._first}
            self._after = {name: saved[f"after/{name}"] for name in self._first}

    def _save(self, job: str) -> None:
        path = self._locate(job)
        arrays: dict[str, Any] = {f"before/{name}": one for name, one in self._before.items()}
        arrays |= {f"after/{name}": one for name, one in self._after.items()}
        try:
            self._folder.mkdir(0o700, parents=True, exist_ok=True)
            with path.with_suffix(".partial").open("wb") as file:
                numpy.savez(file, round=self._round, **arrays)
                file.flush()
                os.fsync(file.fileno())
            os.replace(file.name, path)
        except OSError as error:
            self._can_save = False
            _log.warning("A restart will lose the excluded tensors, because they cannot be saved: %s", error)

    def _locate(self, job: str) -> Path:
        return self._folder / (re.sub(r"[^\w-]", "_", job) + ".npz")
