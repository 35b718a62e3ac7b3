"""Trains and evaluates on the file that the node configuration names as `data-path`."""

from flwr.app import ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp

from . import task

app = ClientApp()


@app.train()  # type: ignore[untyped-decorator]
def train(message: Message, context: Context) -> Message:
    model = task.network()
    model.load_state_dict(message.content["arrays"].to_torch_state_dict())
    records, _ = task.load_data(context.node_config["data-path"])

    loss = task.train(model, records, context.run_config["local-epochs"], message.content["config"]["lr"])
    metrics = MetricRecord({"train_loss": loss, "num-examples": len(records[1])})
    return Message(RecordDict({"arrays": ArrayRecord(model.state_dict()), "metrics": metrics}), reply_to=message)


@app.evaluate()  # type: ignore[untyped-decorator]
def evaluate(message: Message, context: Context) -> Message:
    model = task.network()
    model.load_state_dict(message.content["arrays"].to_torch_state_dict())
    _, records = task.load_data(context.node_config["data-path"])

    loss, accuracy = task.test(model, records)
    metrics = MetricRecord({"eval_loss": loss, "eval_acc": accuracy, "num-examples": len(records[1])})
    return Message(RecordDict({"metrics": metrics}), reply_to=message)
