"""A client in the shape of Flower's quickstarts before version 1.8."""

import argparse

import flwr as fl
import task

parser = argparse.ArgumentParser()
parser.add_argument("--data", default="digits.csv")
parser.add_argument("--epochs", type=int, default=2)
args = parser.parse_args()
training, testing = task.load_data(args.data)


class DigitsClient(fl.client.NumPyClient):
    def get_parameters(self, config):
        return task.initial_weights()

    def fit(self, parameters, config):
        weights = task.train(parameters, *training, config["lr"], args.epochs)
        return weights, len(training[1]), {"accuracy": task.score(weights, *training)[1]}

    def evaluate(self, parameters, config):
        loss, accuracy = task.score(parameters, *testing)
        return loss, len(testing[1]), {"accuracy": accuracy}


fl.client.start_numpy_client(server_address="127.0.0.1:8080", client=DigitsClient())
print("The client has ended.")
