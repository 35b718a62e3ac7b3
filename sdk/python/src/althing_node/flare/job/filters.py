"""Runs a job's filters on the script's results, before anything leaves this process."""

from __future__ import annotations

import copy
import fnmatch
from collections.abc import Sequence
from dataclasses import dataclass, field

from ..exchange import Task
from ..fl_model import AppConstants, FLModel, ParamsType
from ..refusal import unsupported
from ..tensors import Arrays, convert_to_arrays, copy_for_components
from .components import Filter, FLContext, FLModelUtils


@dataclass
class ResultFilters:
    site: str
    chain: list[tuple[Filter, Sequence[str]]] = field(default_factory=list)
    """Each filter, with the patterns of its tasks."""
    sends_differences: bool = False
    """Whether FLARE would turn the script's FULL params into DIFF."""
    expects_differences: bool = False
    """Whether the job's server takes DIFF, for that or any other reason."""
    uses_tensors: bool = False
    required_type: ParamsType | None = None
    """Set if the project's server code would treat a result of the other type differently."""
    _excluded: set[str] = field(default_factory=set)

    def find_excluded(self, first: Arrays) -> set[str]:
        """Returns the tensors that copies of the filters remove from a result with the first model's values.

        Raises:
            AlthingError: `trainer.flare_unsupported` if a filter adds or renames a tensor.
        """
        if not self.chain:
            return set()
        kind = ParamsType.DIFF if self.expects_differences else ParamsType.FULL
        result = FLModel(kind, copy_for_components(first, self.uses_tensors), current_round=0)
        for one in self._select(AppConstants.TASK_TRAIN):
            result = self._run(copy.deepcopy(one), result, rounds=1)
            if not result.params.keys() <= first.keys():
                raise unsupported(f"The filter {type(one).__name__}", "It renames tensors. Do that in the script.")
        self._excluded = {name for name in first if name not in result.params}
        return self._excluded

    def apply(self, model: FLModel, task: Task, received: Arrays) -> FLModel:
        """Returns the result without the excluded tensors. It changes nothing that the script holds.

        Raises:
            AlthingError: `trainer.flare_unsupported` if an excluded tensor would be sent.
        """
        is_converted = self.sends_differences and model.params_type == ParamsType.FULL
        kind = ParamsType.DIFF if is_converted else model.params_type
        if task.is_training and self.required_type not in (None, kind) and kind is not None:
            raise unsupported(
                f"Sending {kind.value} params to server code that was tested with the other params type",
                f"Set params_transfer_type={kind.value!r} in the job.",
            )
        if not self.chain:
            return model

        params = None
        if model.params is not None:
            arrays = convert_to_arrays(model.params)
            if is_converted:
                arrays = {name: one - received.get(name, 0) for name, one in arrays.items()}
            params = copy_for_components(arrays, self.uses_tensors)
        result = FLModel(kind, params, None, copy.copy(model.metrics), current_round=task.round, meta=dict(model.meta))
        for one in self._select(task.name):
            result = self._run(one, result, task.rounds)

        passed = self._excluded.intersection(result.params or ())
        if passed and task.is_training:
            raise unsupported(f"A filter that removes {min(passed)} only from some results", "Nothing was sent.")
        for name in passed:
            del result.params[name]
        return result

    def _select(self, task_name: str) -> list[Filter]:
        return [one for one, tasks in self.chain if any(fnmatch.fnmatchcase(task_name, task) for task in tasks)]

    def _run(self, one: Filter, result: FLModel, rounds: int) -> FLModel:
        context = FLContext(self.site)
        context.set_prop(AppConstants.CURRENT_ROUND, result.current_round)
        context.set_prop(AppConstants.NUM_ROUNDS, rounds)
        filtered = FLModelUtils.from_shareable(one.process(FLModelUtils.to_shareable(result), context))
        filtered.current_round = result.current_round
        return filtered
