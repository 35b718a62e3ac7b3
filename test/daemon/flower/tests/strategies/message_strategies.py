"""Subclasses in the Message API."""

import os
import tempfile

import numpy
from flwr.app import ArrayRecord, ConfigRecord
from flwr.serverapp import strategy as stock  # noqa: F401
from flwr.serverapp.strategy import FedAdam, FedAvg, Result


def stopping_below(target, strategy, floor=0):
    """Has `run` pass `should_stop` with the strategy. A loss below `floor` does not stop it."""

    def should_stop(number, result):
        metrics = result.evaluate_metrics_clientapp.get(number)
        return metrics is not None and floor <= metrics["loss"] < target

    strategy.start_options = {"should_stop": should_stop}
    return strategy


def run(strategy, grid, rounds):
    options = vars(strategy).pop("start_options", {})
    initial = ArrayRecord([numpy.zeros((64, 10), numpy.float32), numpy.zeros(10, numpy.float32)])
    result = strategy.start(grid, initial, rounds, train_config=ConfigRecord({"lr": 0.5}), **options)
    losses = {number: metrics["loss"] for number, metrics in result.evaluate_metrics_clientapp.items()}
    return result.arrays.to_numpy_ndarrays(), losses


class Schedule(FedAvg):
    def configure_train(self, server_round, arrays, config, grid):
        config["lr"] *= 0.5 if server_round % 2 == 0 else 1
        return super().configure_train(server_round, arrays, config, grid)


class Saving:
    """Leaves a checkpoint and a line for each round."""

    folder = os.getcwd()

    def aggregate_train(self, server_round, replies):
        arrays, metrics = super().aggregate_train(server_round, replies)
        os.makedirs(f"{self.folder}/saved", exist_ok=True)
        with tempfile.NamedTemporaryFile(dir="saved", delete=False) as file:
            numpy.savez(file, *arrays.to_numpy_ndarrays())
        os.replace(file.name, f"{self.folder}/saved/{server_round}.npz")
        with open("saved/log", "a") as log:
            total = sum(one.content["metrics"]["num-examples"] for one in replies)
            print(server_round, total, round(metrics["loss"], 4), file=log)
        return arrays, metrics


class SavingAvg(Saving, FedAvg):
    pass


class SavingAdam(Saving, FedAdam):
    pass


class Notifying(FedAvg):
    """Starts a program after each round, which a trial cannot."""

    def aggregate_train(self, server_round, replies):
        result = super().aggregate_train(server_round, replies)
        os.system(f"echo {server_round} >> notes")
        return result


class OwnLoop(FedAvg):
    """Has its own `start`, which stops once the loss is below a target."""

    def __init__(self, target=0):
        super().__init__()
        self.target = target

    def start(self, grid, initial_arrays, num_rounds=3, train_config=None):
        result, arrays = Result(), initial_arrays
        for number in range(1, num_rounds + 1):
            replies = self.exchange(grid, self.configure_train(number, arrays, train_config, grid))
            result.arrays = arrays = self.aggregate_train(number, replies)[0] or arrays
            replies = self.exchange(grid, self.configure_evaluate(number, arrays, ConfigRecord(), grid))
            if (metrics := self.aggregate_evaluate(number, replies)) is not None:
                result.evaluate_metrics_clientapp[number] = metrics
                if metrics["loss"] < self.target:
                    break
        return result

    def exchange(self, grid, messages):
        return grid.send_and_receive(messages, timeout=9)


class PollingLoop(OwnLoop):
    """Takes an empty ID for a message that was not sent, as Flower does."""

    def exchange(self, grid, messages):
        sent = [one for one in grid.push_messages(list(messages)) if one]
        return list(grid.pull_messages(message_ids=sent)) if sent else []


class Plateau(FedAvg):
    """Halves the learning rate whenever the loss falls by less than a tenth."""

    def __init__(self):
        super().__init__()
        self.losses, self.factor = [], 1

    def configure_train(self, server_round, arrays, config, grid):
        return super().configure_train(server_round, arrays, ConfigRecord({"lr": config["lr"] * self.factor}), grid)

    def aggregate_evaluate(self, server_round, replies):
        metrics = super().aggregate_evaluate(server_round, replies)
        self.losses.append(metrics["loss"])
        self.factor /= 2 if len(self.losses) > 1 and self.losses[-1] > 0.9 * self.losses[-2] else 1
        return metrics


class OwnAdam(Schedule):
    """Takes Adam's step with a falling rate, beside the clients' schedule."""

    def __init__(self):
        super().__init__()
        self.steps, self.moments, self.norms = 0, None, []

    def configure_train(self, server_round, arrays, config, grid):
        self.sent = arrays.to_numpy_ndarrays()
        return super().configure_train(server_round, arrays, config, grid)

    def aggregate_train(self, server_round, replies):
        mean, metrics = super().aggregate_train(server_round, replies)
        updates = [new - old for new, old in zip(mean.to_numpy_ndarrays(), self.sent, strict=True)]
        self.norms.append(float(numpy.linalg.norm(updates[0])))
        self.steps += 1
        self.moments = [
            (0.9 * first + 0.1 * one, 0.99 * second + 0.01 * one**2)
            for one, (first, second) in zip(updates, self.moments or [(0, 0)] * len(updates), strict=True)
        ]
        steps = [0.2 / self.steps * first / (numpy.sqrt(second) + 1e-3) for first, second in self.moments]
        return ArrayRecord([old + step for old, step in zip(self.sent, steps, strict=True)]), metrics


class Rule(FedAvg):
    """Aggregates each array by `rule(updates, weights, losses, round)`, whose first axes are the clients."""

    def __init__(self, rule):
        super().__init__()
        self.rule = rule

    def configure_train(self, server_round, arrays, config, grid):
        self.sent = arrays.to_numpy_ndarrays()
        return super().configure_train(server_round, arrays, config, grid)

    def aggregate_train(self, server_round, replies):
        weights, losses = (
            numpy.array([one.content["metrics"][key] for one in replies]) for key in ("num-examples", "loss")
        )
        models, arrays = [one.content["arrays"].to_numpy_ndarrays() for one in replies], []
        for place, old in enumerate(self.sent):
            updates = numpy.array([(one[place] - old).ravel() for one in models])
            arrays.append(old + self.rule(updates, weights, losses, server_round).reshape(old.shape))
        return ArrayRecord(arrays), None


def mean(updates, weights, kept=slice(None)):
    return numpy.average(updates[kept], 0, weights[kept])


def norms(updates):
    return numpy.linalg.norm(updates, axis=1)


def hidden_momentum():
    moments = {}

    def rule(updates, weights, *_):
        size = updates.shape[1]
        moments[size] = moments.get(size, 0) / 2 + mean(updates, weights)
        return moments[size]

    return rule
