"""Flower's own results as JSON, from its strategies on a grid in this process.

reference.py FOLDER NODE...   runs an app, and compares its final_model.npz with those in the nodes' folders;
                              a run-config.json in the working folder overrides its run configuration
reference.py                  runs each supported strategy on three simple clients
"""

import importlib
import json
import sys
import tomllib
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

import numpy
from althing_node.flower.strategies import job_sections
from flwr.app import ArrayRecord, ConfigRecord, Context, Message, MetricRecord, RecordDict
from flwr.serverapp import strategy
from flwr.serverapp.strategy.strategy_utils import aggregate_metricrecords
from flwr.supercore.task_identity import TaskIdentity
from polled_grid import PolledGrid

TaskIdentity.run_id = TaskIdentity.task_id = TaskIdentity.node_id = 1
ROUNDS = 4
WEIGHTS = [1, 700, 3_000_000]


class LocalGrid(PolledGrid):
    def __init__(self, answer: Callable[[int, Message], Message], nodes: int):
        self._answer, self._nodes = answer, nodes
        self.metrics: list[dict[str, float]] = []
        """Of each round's training, followed by those of its evaluation."""

    def get_node_ids(self) -> range:
        return range(1, self._nodes + 1)

    def send_and_receive(self, messages: Iterable[Message], timeout: float) -> list[Message]:
        replies = [self._answer(one.metadata.dst_node_id - 1, one) for one in messages]
        if replies:
            self.metrics.append(dict(aggregate_metricrecords([one.content for one in replies], "num-examples")))
        return replies


def run_app(folder: str, *nodes: str) -> dict[str, Any]:
    sys.path.insert(0, folder)
    settings = tomllib.loads(Path(folder, "pyproject.toml").read_text())["tool"]["flwr"]["app"]
    if Path("run-config.json").exists():
        settings["config"] |= json.loads(Path("run-config.json").read_text())
    client, server = (
        importlib.import_module(settings["components"][name].partition(":")[0]).app
        for name in ("clientapp", "serverapp")
    )
    contexts = [
        Context(1, 1 + at, {"data-path": f"{node}/digits.csv"}, RecordDict(), settings["config"])
        for at, node in enumerate(nodes)
    ]
    grid = LocalGrid(lambda node, message: client(message, contexts[node]), len(nodes))
    server(grid, contexts[0])

    own, *others = (
        numpy.concatenate([one.ravel() for one in numpy.load(f"{at}/final_model.npz").values()]) for at in (".", *nodes)
    )
    return {"metrics": grid.metrics, "distance": max(float(abs(own - other).max()) for other in others)}


def simple_client(node: int, message: Message) -> Message:
    """Moves toward a target that depends on the node, the round and the configuration."""
    (values,), config = message.content["arrays"].to_numpy_ndarrays(), message.content["config"]
    target = numpy.array([50, -0.001, 1]) * (node + config["server-round"] + config.get("proximal-mu", 0))
    arrays = ArrayRecord([values + config["lr"] * (target - values)])
    return Message(
        RecordDict({"arrays": arrays, "metrics": MetricRecord({"num-examples": WEIGHTS[node]})}), reply_to=message
    )


def run_strategy(name: str, **options: float) -> dict[str, Any]:
    chosen = getattr(strategy, name)(fraction_evaluate=0, **options)
    result = chosen.start(
        LocalGrid(simple_client, len(WEIGHTS)),
        ArrayRecord([numpy.zeros(3)]),
        ROUNDS,
        train_config=ConfigRecord({"lr": 0.5}),
    )
    return {
        "name": name,
        "job": job_sections(chosen, ROUNDS, 60, None),
        "parameters": result.arrays.to_numpy_ndarrays()[0].tolist(),
    }


if len(sys.argv) > 1:
    print(json.dumps(run_app(*sys.argv[1:])))
else:
    OPTIONS = {"FedProx": {"proximal_mu": 0.25}, "FedAvgM": {"server_learning_rate": 0.7, "server_momentum": 0.6}}
    print(
        json.dumps(
            [
                run_strategy(name, **OPTIONS.get(name, {}))
                for name in ("FedAvg", "FedAvgM", "FedProx", "FedAdam", "FedYogi", "FedAdagrad")
            ]
        )
    )
