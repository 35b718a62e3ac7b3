"""A server that saves each round's model, scores it, and writes its history."""

import argparse
import json

import flwr as fl
import numpy


class SaveModelStrategy(fl.server.strategy.FedAvg):
    def aggregate_fit(self, server_round, results, failures):
        parameters, metrics = super().aggregate_fit(server_round, results, failures)
        if parameters is not None:
            numpy.savez(f"round-{server_round}.npz", *fl.common.parameters_to_ndarrays(parameters))
        return parameters, metrics


def weighted_average(metrics):
    return {"accuracy": sum(n * m["accuracy"] for n, m in metrics) / sum(n for n, _ in metrics)}


def evaluate(server_round, parameters, config):
    return float(numpy.linalg.norm(parameters[0])), {"largest": float(parameters[0].max())}


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--lr", type=float, default=0.1)
    args = parser.parse_args()

    history = fl.server.start_server(
        server_address="127.0.0.1:8080",
        config=fl.server.ServerConfig(num_rounds=3),
        strategy=SaveModelStrategy(
            min_fit_clients=3,
            min_evaluate_clients=3,
            min_available_clients=3,
            evaluate_fn=evaluate,
            on_fit_config_fn=lambda server_round: {"lr": args.lr / server_round},
            fit_metrics_aggregation_fn=weighted_average,
            evaluate_metrics_aggregation_fn=weighted_average,
        ),
    )
    with open("history.json", "w") as file:
        json.dump(vars(history), file)
