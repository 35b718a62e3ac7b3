"""Keeps the server's code and the client's apart in one process, as Flower does with two.

Otherwise a seed in the server, which every member can read, would fix the noise that a client adds, and `evaluate_fn`
could change a client's random numbers, or a model that one of the project's modules holds.
"""

from __future__ import annotations

import contextlib
import multiprocessing
import random
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType
from typing import Any

import numpy

from ..apps import seed_from_system


class _Generators:
    """The present states of the global generators of `random`, NumPy and PyTorch."""

    def __init__(self) -> None:
        self._python, self._numpy = random.getstate(), numpy.random.get_state()
        torch = sys.modules.get("torch")
        self._torch = None if torch is None else torch.get_rng_state()
        self._cuda = torch.cuda.get_rng_state_all() if torch is not None and torch.cuda.is_initialized() else None

    def restore(self) -> None:
        random.setstate(self._python)
        numpy.random.set_state(self._numpy)
        if (torch := sys.modules.get("torch")) is None:
            return
        if self._torch is None:
            # The other side has imported it since, and may have seeded it.
            torch.seed()
            return

        torch.set_rng_state(self._torch)
        if self._cuda is None:
            torch.cuda.manual_seed_all(torch.initial_seed())
        else:
            torch.cuda.set_rng_state_all(self._cuda)


@dataclass
class _Side:
    """What one side has of its own while the other runs. Without `generators`, the system seeds them."""

    modules: dict[str, ModuleType]
    path: list[str]
    argv: list[str]
    start_method: str | None
    generators: _Generators | None


class Sides:
    """The two sides of the project in `folder`. Create it before any of its code runs: the server is then active."""

    def __init__(self, folder: Path):
        self._folder = folder.resolve()
        self._shared = set(sys.modules) - {"__main__"}
        self._is_server = True
        self._waiting = _Side(self._own_modules(), list(sys.path), list(sys.argv), _start_method(), None)

    def as_server(self) -> contextlib.AbstractContextManager[None]:
        return self._acting(is_server=True)

    def as_client(self) -> contextlib.AbstractContextManager[None]:
        return self._acting(is_server=False)

    @contextlib.contextmanager
    def _acting(self, is_server: bool) -> Iterator[None]:
        was_server = self._is_server
        self._switch(is_server)
        try:
            yield
        finally:
            self._switch(was_server)

    def _switch(self, is_server: bool) -> None:
        if is_server == self._is_server:
            return
        leaving = _Side(self._own_modules(), sys.path, sys.argv, _start_method(), _Generators())
        entering, self._waiting, self._is_server = self._waiting, leaving, is_server

        for name in leaving.modules.keys() - entering.modules.keys():
            del sys.modules[name]
        sys.modules.update(entering.modules)
        sys.path, sys.argv = entering.path, entering.argv
        # A process may choose it only once, and both sides may import the module that does.
        multiprocessing.set_start_method(entering.start_method, force=True)
        if entering.generators is None:
            seed_from_system()
        else:
            entering.generators.restore()

    def _own_modules(self) -> dict[str, ModuleType]:
        """Returns the active side's script, and the modules that it has imported from the project."""
        inner = [path for entry in sys.path if self._folder in (path := Path(entry).resolve()).parents]
        libraries = [path for path in inner if (path / "os.py").exists() or any(path.glob("*.dist-info"))]

        def is_own(place: Path) -> bool:
            return place.is_relative_to(self._folder) and not any(map(place.is_relative_to, libraries))

        own = {}
        for name in sys.modules.keys() - self._shared:
            if name == "__main__" or any(map(is_own, _places_of(sys.modules[name]))):
                own[name] = sys.modules[name]
            else:
                self._shared.add(name)
        return own


def _places_of(module: object) -> list[Path]:
    """Returns a module's source file, or a namespace package's folders. Compiled code cannot be loaded twice."""
    spec: Any = getattr(module, "__dict__", {}).get("__spec__")
    if (origin := getattr(spec, "origin", None)) is not None:
        return [Path(origin).resolve()] if str(origin).endswith(".py") else []
    return [Path(one).resolve() for one in getattr(spec, "submodule_search_locations", None) or ()]


def _start_method() -> str | None:
    return multiprocessing.get_start_method(allow_none=True)
