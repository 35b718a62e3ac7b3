"""Flower's own results with its older API, as JSON.

older_reference.py scripts FOLDER NODE...   runs server.py and a client.py for each node, over gRPC
older_reference.py app FOLDER NODE...       runs the app with Flower's Server in this process
older_reference.py                          runs each supported strategy on three simple clients
"""

import json
import socket
import subprocess
import sys
import time
from pathlib import Path
from types import SimpleNamespace

import flwr.server.strategy
import numpy
from althing_node.flower.strategies import job_sections
from flwr.client import NumPyClient
from flwr.common import ndarrays_to_parameters, parameters_to_ndarrays
from flwr.server import Server, SimpleClientManager

ROUNDS = 4
WEIGHTS = [1, 700, 3_000_000]


def run_server(strategy, clients, rounds):
    manager = SimpleClientManager()
    for place, client in enumerate(clients):
        fit, evaluate = (lambda ins, call=call, **_: call(ins) for call in (client.fit, client.evaluate))
        manager.register(SimpleNamespace(cid=str(place), fit=fit, evaluate=evaluate))
    server = Server(client_manager=manager, strategy=strategy)
    history, _ = server.fit(rounds, None)
    return vars(history), parameters_to_ndarrays(server.parameters)


def run_app(folder, *nodes):
    sys.path.insert(0, folder)
    from client_app import client_fn
    from server_app import server_fn

    parts = server_fn(SimpleNamespace(run_config={"num-server-rounds": 3, "lr": 1.0}))
    clients = [client_fn(SimpleNamespace(node_config={"data-path": f"{node}/digits.csv"})) for node in nodes]
    return run_server(parts.strategy, clients, parts.config.num_rounds)[0]


def run_scripts(folder, *nodes):
    def start(script, *arguments):
        return subprocess.Popen([sys.executable, f"{folder}/{script}", *arguments], stdout=sys.stderr)

    server = start("server.py", "--lr=0.8")
    while server.poll() is None and socket.socket().connect_ex(("127.0.0.1", 8080)) != 0:
        time.sleep(0.1)
    clients = [start("client.py", f"--data={node}/digits.csv", "--epochs=3") for node in nodes]
    assert [process.wait() for process in (*clients, server)] == [0] * 4
    return json.loads(Path("history.json").read_text())


def distance(nodes):
    """Returns the largest difference between a parameter that Flower saved in any round, and one that a node did."""
    own, *others = (
        numpy.concatenate([one.ravel() for at in (1, 2, 3) for one in numpy.load(f"{node}/round-{at}.npz").values()])
        for node in (".", *nodes)
    )
    return max(float(abs(own - other).max()) for other in others)


class SimpleClient(NumPyClient):
    """As in reference.py."""

    def __init__(self, node):
        self.node = node

    def fit(self, parameters, config):
        target = numpy.array([50, -0.001, 1]) * (self.node + config["round"] + config.get("proximal_mu", 0))
        return [parameters[0] + 0.5 * (target - parameters[0])], WEIGHTS[self.node], {}


def run_strategy(name, **options):
    strategy = getattr(flwr.server.strategy, name)(
        fraction_evaluate=0,
        initial_parameters=ndarrays_to_parameters([numpy.zeros(3)]),
        on_fit_config_fn=lambda at: {"round": at},
        **options,
    )
    _, (parameters,) = run_server(strategy, [SimpleClient(node).to_client() for node in range(3)], ROUNDS)
    return {"name": name, "job": job_sections(strategy, ROUNDS, None, None), "parameters": parameters.tolist()}


if len(sys.argv) > 1:
    history = {"app": run_app, "scripts": run_scripts}[sys.argv[1]](*sys.argv[2:])
    print(json.dumps({"history": history, "distance": distance(sys.argv[3:])}))
else:
    OPTIONS = {"FedProx": {"proximal_mu": 0.25}, "FedAvgM": {"server_learning_rate": 0.7, "server_momentum": 0.6}}
    NAMES = ("FedAvg", "FedAvgM", "FedProx", "FedAdam", "FedYogi", "FedAdagrad")
    print(json.dumps([run_strategy(name, **OPTIONS.get(name, {})) for name in NAMES]))
