"""Trains and evaluates on the file that the node configuration names as `data-path`."""

import warnings

from flwr.app import ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from sklearn.exceptions import ConvergenceWarning
from sklearn.metrics import log_loss

from .task import load_data, model_with

app = ClientApp()


@app.train()  # type: ignore[untyped-decorator]
def train(message: Message, context: Context) -> Message:
    parameters = message.content["arrays"].to_numpy_ndarrays()
    model = model_with(parameters, C=context.run_config["C"], max_iter=context.run_config["local-epochs"])
    (pixels, digits), _ = load_data(context.node_config["data-path"])

    with warnings.catch_warnings(action="ignore", category=ConvergenceWarning):
        model.fit(pixels, digits)
    metrics = MetricRecord(
        {"train_logloss": log_loss(digits, model.predict_proba(pixels)), "num-examples": len(digits)}
    )
    return Message(
        RecordDict({"arrays": ArrayRecord([model.coef_, model.intercept_]), "metrics": metrics}), reply_to=message
    )


@app.evaluate()  # type: ignore[untyped-decorator]
def evaluate(message: Message, context: Context) -> Message:
    model = model_with(message.content["arrays"].to_numpy_ndarrays())
    _, (pixels, digits) = load_data(context.node_config["data-path"])

    loss = log_loss(digits, model.predict_proba(pixels), labels=model.classes_)
    metrics = MetricRecord({"test_logloss": loss, "accuracy": model.score(pixels, digits), "num-examples": len(digits)})
    return Message(RecordDict({"metrics": metrics}), reply_to=message)
