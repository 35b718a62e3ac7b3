"""A FLARE job whose own aggregator takes a step of PyTorch's Adam. It is tried again after the GPU has been used."""

from typing import Any

import numpy
import torch
from network import Network
from nvflare.app_common.abstract.fl_model import FLModel
from nvflare.app_common.aggregators.model_aggregator import ModelAggregator
from nvflare.app_opt.pt.recipes.fedavg import FedAvgRecipe
from nvflare.recipe import SimEnv


class AdamAggregator(ModelAggregator):  # type: ignore[misc]
    def __init__(self) -> None:
        super().__init__()
        self.results: list[Any] = []

    def reset_stats(self) -> None:
        self.results = []

    def accept_model(self, model: Any) -> None:
        self.results.append(model)

    def aggregate_model(self) -> Any:
        weights = [one.meta["NUM_STEPS_CURRENT_ROUND"] for one in self.results]
        steps = {}
        for name in self.results[0].params:
            mean = numpy.average([numpy.asarray(one.params[name]) for one in self.results], 0, weights)
            step = torch.zeros(mean.shape, dtype=torch.float64)
            step.grad = -torch.tensor(mean, dtype=torch.float64)
            torch.optim.Adam([step], 0.1, eps=0.1).step()
            steps[name] = step.numpy()
        return FLModel(self.results[0].params_type, steps)


if __name__ == "__main__":
    settings = {"min_clients": 3, "num_rounds": 3, "train_script": "flare_client.py", "params_transfer_type": "DIFF"}
    FedAvgRecipe(model=Network(), aggregator=AdamAggregator(), **settings).execute(SimEnv(num_clients=3))
