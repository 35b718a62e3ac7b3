"""Runs a training script in this process, as if it had a new one."""

from __future__ import annotations

import logging
import multiprocessing
import runpy
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from ..apps import seed_from_system
from . import api
from .fl_model import FLModel
from .followers import Follower
from .run import ScriptRun

STAND_IN = Path(__file__).with_name("stand_in")

_log = logging.getLogger("althing_node")


@dataclass(frozen=True)
class Launch:
    path: Path
    arguments: list[str]

    def run(self, run: ScriptRun | Follower) -> None:
        _reset_process()
        api.begin(run)
        sys.argv = [str(self.path), *self.arguments]
        try:
            runpy.run_path(str(self.path), run_name="__main__")
        except SystemExit as ending:
            if ending.code not in (None, 0):
                raise
        except AttributeError as error:
            # A loop of fixed length has outlasted the job, and has used the None from `receive` as a model.
            if not (run.is_over and error.obj is None and error.name in vars(FLModel())):
                raise
            _log.info("The job has ended, so %s stops at its flare.receive().", self.path.name)


def _reset_process() -> None:
    """FLARE gives each run a new process. A seed from the first model or an earlier run must not fix the script's."""
    seed_from_system()
    # A process may choose its start method only once.
    multiprocessing.set_start_method(None, force=True)
    if "keras" in sys.modules:
        # Keras would otherwise number the script's layers after those of the first model, and their names would differ.
        sys.modules["keras"].backend.clear_session()


class OwnModules:
    """The modules that are imported from now on."""

    def __init__(self) -> None:
        self._earlier = set(sys.modules)

    def forget(self, roots: Sequence[Path]) -> None:
        """Makes the next run import those in `roots` anew."""
        for name in [name for name in sys.modules.keys() - self._earlier if self._is_own(name, roots)]:
            del sys.modules[name]

    def _is_own(self, name: str, roots: Sequence[Path]) -> bool:
        """A library in a virtual environment within the folder lies deeper than its name says."""
        module = getattr(sys.modules[name], "__dict__", {})
        places = {str(root.joinpath(*name.split("."))) for root in roots}
        is_package = not places.isdisjoint(getattr(module.get("__spec__"), "submodule_search_locations", None) or ())
        return is_package or module.get("__file__") in {f"{place}.py" for place in places}
