"""FLARE's weighted mean, and the classes from which a project derives its own aggregators."""

from __future__ import annotations

import numbers
import re
from collections.abc import Mapping, Sequence
from typing import Any

from ..fl_model import FLMetaKey, FLModel, read_steps
from .components import DataKind, FLComponent, FLContext, FLModelUtils, Shareable


class WeightedAggregationHelper:
    """Averages each key over the contributions that have it."""

    def __init__(self, exclude_vars: str | None = None, weigh_by_local_iter: bool = True):
        self._excluded, self._is_weighted = exclude_vars, weigh_by_local_iter
        self.reset_stats()

    def reset_stats(self) -> None:
        self.total: dict[str, Any] = {}
        self.counts: dict[str, float] = {}
        self.history: list[dict[str, Any]] = []

    def add(self, data: Mapping[str, Any], weight: float, contributor_name: Any, contribution_round: Any) -> None:
        for name, value in data.items():
            if not (self._excluded and re.search(self._excluded, name)):
                self.total[name] = self.total.get(name, 0) + value * (weight if self._is_weighted else 1)
                self.counts[name] = self.counts.get(name, 0) + weight
        self.history.append({"contributor_name": contributor_name, "round": contribution_round, "weight": weight})

    def get_result(self) -> dict[str, Any]:
        means = {name: total / self.counts[name] for name, total in self.total.items()}
        self.reset_stats()
        return means

    def get_history(self) -> list[dict[str, Any]]:
        return self.history

    def get_len(self) -> int:
        return len(self.history)


def average_results(results: Sequence[FLModel]) -> FLModel:
    """Returns the mean of the params and of the numeric metrics, weighted by each result's steps."""
    params, metrics = WeightedAggregationHelper(), WeightedAggregationHelper()
    for result in results:
        weight = read_steps(result.meta) or 1.0
        params.add(result.params, weight, None, None)
        numeric = {name: one for name, one in (result.metrics or {}).items() if isinstance(one, numbers.Real)}
        metrics.add(numeric, weight, None, None)
    first = results[0]
    meta = {"nr_aggregated": len(results), FLMetaKey.CURRENT_ROUND: first.current_round}
    return FLModel(first.params_type, params.get_result(), metrics=metrics.get_result() or None, meta=meta)


class Aggregator(FLComponent):
    """What `ScatterAndGather` calls."""

    def accept(self, shareable: Shareable, fl_ctx: FLContext) -> bool:
        raise NotImplementedError

    def aggregate(self, fl_ctx: FLContext) -> Shareable:
        raise NotImplementedError

    def reset(self, fl_ctx: FLContext) -> None:
        """Follows each round."""


class ModelAggregator(Aggregator):
    """What `FedAvg` calls."""

    fl_ctx: FLContext | None = None

    def handle_event(self, event_type: str, fl_ctx: FLContext) -> None:
        self.fl_ctx = fl_ctx

    def accept_model(self, model: FLModel) -> None:
        raise NotImplementedError

    def aggregate_model(self) -> FLModel:
        raise NotImplementedError

    def reset_stats(self) -> None:
        raise NotImplementedError

    def accept(self, shareable: Shareable, fl_ctx: FLContext) -> bool:
        self.accept_model(FLModelUtils.from_shareable(shareable))
        return True

    def aggregate(self, fl_ctx: FLContext) -> Shareable:
        return FLModelUtils.to_shareable(self.aggregate_model())

    def reset(self, fl_ctx: FLContext) -> None:
        self.reset_stats()


class InTimeAccumulateWeightedAggregator(Aggregator):
    def __init__(
        self,
        exclude_vars: str | None = None,
        aggregation_weights: dict[str, float] | None = None,
        expected_data_kind: str = DataKind.WEIGHT_DIFF,
        weigh_by_local_iter: bool = True,
    ):
        self.exclude_vars, self.aggregation_weights = exclude_vars, aggregation_weights
        self.expected_data_kind, self.weigh_by_local_iter = expected_data_kind, weigh_by_local_iter
        self._accepted: list[FLModel] = []

    def accept(self, shareable: Shareable, fl_ctx: FLContext) -> bool:
        self._accepted.append(FLModelUtils.from_shareable(shareable))
        return True

    def aggregate(self, fl_ctx: FLContext) -> Shareable:
        results, self._accepted = self._accepted, []
        return FLModelUtils.to_shareable(average_results(results))
