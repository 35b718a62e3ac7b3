"""A Flower app whose own strategy takes a step of PyTorch's Adam. It is tried again after the GPU has been used."""

from typing import Any

import torch
from flwr.app import ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp.strategy import FedAvg
from network import Network, run_epoch

client, server = ClientApp(), ServerApp()


class AdamStrategy(FedAvg):  # type: ignore[misc]
    def configure_train(self, server_round: int, arrays: ArrayRecord, config: Any, grid: Grid) -> Any:
        self.sent = arrays
        return super().configure_train(server_round, arrays, config, grid)

    def aggregate_train(self, server_round: int, replies: Any) -> Any:
        mean, metrics = super().aggregate_train(server_round, replies)
        model = self.sent.to_torch_state_dict()
        for name, target in mean.to_torch_state_dict().items():
            model[name].grad = (model[name] - target).to(model[name].dtype)
        torch.optim.Adam(model.values(), 0.1, eps=0.1).step()
        return ArrayRecord(model), metrics


@client.train()  # type: ignore[untyped-decorator]
def train(message: Message, context: Context) -> Message:
    model = Network()
    model.load_state_dict(message.content["arrays"].to_torch_state_dict())
    records, loss = run_epoch(model)
    metrics = MetricRecord({"loss": loss, "num-examples": records})
    return Message(RecordDict({"arrays": ArrayRecord(model.state_dict()), "metrics": metrics}), reply_to=message)


@server.main()  # type: ignore[untyped-decorator]
def main(grid: Grid, context: Context) -> None:
    strategy = AdamStrategy(fraction_evaluate=0.0)
    strategy.start(grid=grid, initial_arrays=ArrayRecord(Network().state_dict()), num_rounds=3)
