"""A client in the shape of Flower's templates from version 1.10 to 1.20."""

import os

import task
from flwr.client import ClientApp, NumPyClient
from flwr.common import Context


class DigitsClient(NumPyClient):
    def __init__(self, training, testing):
        self.training, self.testing = training, testing

    def fit(self, parameters, config):
        if config["round"] == 2 and os.path.exists("crash"):
            os.remove("crash")
            raise MemoryError("The test ends this process.")
        weights = task.train(parameters, *self.training, config["lr"], 2, config["proximal_mu"])
        return weights, len(self.training[1]), {"loss": task.score(weights, *self.training)[0]}

    def evaluate(self, parameters, config):
        loss, accuracy = task.score(parameters, *self.testing)
        return loss, len(self.testing[1]), {"acc": accuracy}


def client_fn(context: Context):
    return DigitsClient(*task.load_data(context.node_config["data-path"])).to_client()


app = ClientApp(client_fn)
