"""A server in the shape of Flower's templates from version 1.10 to 1.20."""

import numpy
import task
from flwr.common import Context, ndarrays_to_parameters
from flwr.server import ServerApp, ServerAppComponents, ServerConfig
from flwr.server.strategy import FedProx


def mean(metrics, key):
    return numpy.average([m[key] for _, m in metrics], weights=[n for n, _ in metrics])


def save(server_round, parameters, config):
    numpy.savez(f"round-{server_round}.npz", *parameters)


def server_fn(context: Context):
    strategy = FedProx(
        proximal_mu=0.5,
        initial_parameters=ndarrays_to_parameters(task.initial_weights()),
        evaluate_fn=save,
        on_fit_config_fn=lambda at: {"round": at, "lr": context.run_config["lr"] / at},
        fit_metrics_aggregation_fn=lambda metrics: {"loss": mean(metrics, "loss")},
        evaluate_metrics_aggregation_fn=lambda metrics: {"percent": 100 * mean(metrics, "acc")},
    )
    return ServerAppComponents(strategy=strategy, config=ServerConfig(context.run_config["num-server-rounds"]))


app = ServerApp(server_fn=server_fn)
