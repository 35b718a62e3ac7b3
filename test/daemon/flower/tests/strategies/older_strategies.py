"""Subclasses in the older API."""

import os
import sqlite3

import flwr.server
import numpy
from flwr.common import ndarrays_to_parameters, parameters_to_ndarrays
from flwr.server import strategy as stock
from flwr.server.strategy import FedAvg

USUAL = {
    "initial_parameters": ndarrays_to_parameters(
        [numpy.zeros((64, 10), numpy.float32), numpy.zeros(10, numpy.float32)]
    ),
    "on_fit_config_fn": lambda number: {"lr": 0.5, "server-round": number},
}


def run(strategy, grid, rounds):
    """`grid` is a client manager in Flower's own run."""
    if isinstance(grid, flwr.server.SimpleClientManager):
        server = flwr.server.Server(client_manager=grid, strategy=strategy)
        history, _ = server.fit(rounds, None)
    else:
        server = flwr.server.Server(client_manager=flwr.server.SimpleClientManager(), strategy=strategy)
        history = flwr.server.start_server(server=server, config=flwr.server.ServerConfig(num_rounds=rounds))
    return parameters_to_ndarrays(server.parameters), dict(history.losses_distributed)


class Logging(FedAvg):
    """Computes means of its own, and a maximum, which secure aggregation cannot give."""

    def aggregate_evaluate(self, server_round, results, failures):
        loss, _ = super().aggregate_evaluate(server_round, results, failures)
        half = sum(one.num_examples * one.metrics["half"] for _, one in results) / sum(
            r.num_examples for _, r in results
        )
        with open("log", "a") as log:
            print(server_round, round(half, 4), file=log)
        return loss, {"half": half, "worst": max(one.loss for _, one in results)}


class Stopping(FedAvg):
    has_converged = False

    def configure_fit(self, server_round, parameters, client_manager):
        return [] if self.has_converged else super().configure_fit(server_round, parameters, client_manager)

    def configure_evaluate(self, server_round, parameters, client_manager):
        return [] if self.has_converged else super().configure_evaluate(server_round, parameters, client_manager)

    def aggregate_evaluate(self, server_round, results, failures):
        loss, metrics = super().aggregate_evaluate(server_round, results, failures)
        self.has_converged = loss < 2.05
        return loss, metrics


class Quorum(FedAvg):
    def __init__(self, count):
        super().__init__(**USUAL)
        self.count = count

    def aggregate_fit(self, server_round, results, failures):
        return super().aggregate_fit(server_round, results, failures) if len(results) >= self.count else (None, {})


class SavingEvaluated(FedAvg):
    """Saves the latest model once its evaluation has arrived."""

    def aggregate_fit(self, server_round, results, failures):
        self.latest, metrics = super().aggregate_fit(server_round, results, failures)
        return self.latest, metrics

    def aggregate_evaluate(self, server_round, results, failures):
        numpy.savez(f"evaluated-{server_round}.npz", *parameters_to_ndarrays(self.latest))
        return super().aggregate_evaluate(server_round, results, failures)


class Recording(FedAvg):
    """Writes each loss to a database, which a trial cannot."""

    def __init__(self):
        super().__init__(**USUAL)
        self.path = os.path.abspath("losses.db")

    def aggregate_evaluate(self, server_round, results, failures):
        loss, metrics = super().aggregate_evaluate(server_round, results, failures)
        with sqlite3.connect(self.path) as database:
            database.execute("create table if not exists losses(loss)")
            database.execute("insert into losses values (?)", (round(loss, 4),))
        os.system(f"echo {server_round} >> notes")
        return loss, metrics


class Judging(FedAvg):
    """Passes the results of a function for metrics to `use`."""

    def __init__(self, function, use):
        super().__init__(evaluate_metrics_aggregation_fn=function, **USUAL)
        self.use = use

    def aggregate_evaluate(self, server_round, results, failures):
        loss, metrics = super().aggregate_evaluate(server_round, results, failures)
        self.use(metrics)
        return loss, metrics


def find_worst(replies):
    half = sum(count * one["half"] for count, one in replies) / sum(count for count, _ in replies)
    return {"half": half, "worst": max(one["half"] for _, one in replies)}


def count_in_text(replies):
    return {"hits": sum(one["labels"].count("1") for _, one in replies)}


class Reweighted(FedAvg):
    """Multiplies the weight of each value by `weigh(new, old, metrics)`."""

    def __init__(self, weigh):
        super().__init__(**USUAL)
        self.weigh = weigh

    def configure_fit(self, server_round, parameters, client_manager):
        self.sent = parameters_to_ndarrays(parameters)
        return super().configure_fit(server_round, parameters, client_manager)

    def aggregate_fit(self, server_round, results, failures):
        arrays = []
        for place, old in enumerate(self.sent):
            total = weights = 0
            for _, one in results:
                new = parameters_to_ndarrays(one.parameters)[place]
                weight = one.num_examples * self.weigh(new, old, one.metrics)
                total, weights = total + weight * (new - old), weights + weight
            arrays.append(numpy.float32(old + total / numpy.maximum(weights, 1e-30)))
        return ndarrays_to_parameters(arrays), {}


class FallingRate(stock.FedYogi):
    def aggregate_fit(self, server_round, results, failures):
        self.eta *= 0.8
        return super().aggregate_fit(server_round, results, failures)


class TorchStep(FedAvg):
    """Takes the step of a PyTorch optimizer."""

    def __init__(self, **options):
        import torch

        super().__init__(**options)
        self.tensors = [
            torch.tensor(one, requires_grad=True) for one in parameters_to_ndarrays(self.initial_parameters)
        ]
        self.optimizer = torch.optim.Adam(self.tensors, 0.05, eps=1e-3)

    def aggregate_fit(self, server_round, results, failures):
        import torch

        mean, metrics = super().aggregate_fit(server_round, results, failures)
        for tensor, one in zip(self.tensors, parameters_to_ndarrays(mean), strict=True):
            tensor.grad = tensor.detach() - tensor.new_tensor(one)
        self.optimizer.step()
        torch.save(self.tensors, f"{os.getcwd()}/{server_round}.pt")
        return ndarrays_to_parameters([one.detach().numpy() for one in self.tensors]), metrics


class Local(FedAvg):
    """Depends on the folder that it runs in."""

    def aggregate_fit(self, server_round, results, failures):
        mean, metrics = super().aggregate_fit(server_round, results, failures)
        factor = 0.5 + int(os.getcwd()[-1])
        return ndarrays_to_parameters([factor * one for one in parameters_to_ndarrays(mean)]), metrics
