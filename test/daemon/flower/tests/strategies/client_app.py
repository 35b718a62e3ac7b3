"""Softmax regression on the digits in a CSV file, for either of Flower's APIs."""

import os

import numpy
from flwr.client import ClientApp, NumPyClient


def compute(context, weights, bias):
    """Returns the number of rows, the loss and the gradients."""
    table = numpy.loadtxt(context.node_config["data-path"], delimiter=",", skiprows=1)
    features, labels = table[:, :-1] / 16, numpy.eye(10)[table[:, -1].astype(int)]
    scores = features @ weights + bias
    scores -= scores.max(1, keepdims=True)
    logs = scores - numpy.log(numpy.exp(scores).sum(1, keepdims=True))
    errors = (numpy.exp(logs) - labels) / len(table)
    return len(table), float(-(logs * labels).sum(1).mean()), (features.T @ errors, errors.sum(0))


def descend(context, arrays, config):
    if config["server-round"] == 3 and os.path.exists("crash"):
        os.remove("crash")
        raise RuntimeError("The test ends this process.")
    rows, loss, gradients = compute(context, *arrays)
    pairs = zip(arrays, gradients, strict=True)
    return [numpy.float32(one - config["lr"] * change) for one, change in pairs], rows, loss


class Site(NumPyClient):
    def __init__(self, context):
        self._context = context

    def fit(self, parameters, config):
        arrays, rows, loss = descend(self._context, parameters, config)
        return arrays, rows, {"loss": loss}

    def evaluate(self, parameters, config):
        rows, loss, _ = compute(self._context, *parameters)
        return loss, rows, {"half": loss / 2}


if os.environ.get("FLOWER_API") == "older":
    app = ClientApp(lambda context: Site(context).to_client())
else:
    from flwr.app import ArrayRecord, Message, MetricRecord, RecordDict

    app = ClientApp()

    @app.train()
    def train(message, context):
        arrays, rows, loss = descend(context, message.content["arrays"].to_numpy_ndarrays(), message.content["config"])
        metrics = MetricRecord({"loss": loss, "num-examples": rows})
        return Message(RecordDict({"arrays": ArrayRecord(arrays), "metrics": metrics}), reply_to=message)

    @app.evaluate()
    def evaluate(message, context):
        rows, loss, _ = compute(context, *message.content["arrays"].to_numpy_ndarrays())
        return Message(RecordDict({"metrics": MetricRecord({"loss": loss, "num-examples": rows})}), reply_to=message)
