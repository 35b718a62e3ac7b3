"""Tells the metrics of a FLARE script's received model from those of the model that it has trained."""

import ast
import textwrap
import unittest

import numpy
from althing_node.flare.client import FlareClient
from althing_node.flare.exchange import Result
from althing_node.flare.job.filters import ResultFilters
from althing_node.flare.job.plan import Plan
from althing_node.flare.metric_order import MetricOrder
from althing_node.flare.tensors import ParamsLayout

HELPERS = """
def evaluate(net):
    right = 0
    for x, y in test_set:
        right += (net(x) == y).sum().item()
    return right / len(test_set)

def train(net):
    net.train()
    total = 0
    for x, y in train_set:
        loss = criterion(net(x), y)
        total += loss.item()
        loss.backward()
    return total

def run_round(net):
    metrics = {"a": evaluate(net)}
    metrics["b"] = train(net)
    return net.state_dict(), metrics
"""
LOOP = """
def main():
    warm_up = train(net)
    while flare.is_running():
        received = flare.receive()
{}
main()
"""
SEND = "\nflare.send(FLModel(params=net.state_dict(), metrics={'a': a, 'b': float(b)}))"


def find_late(body: str) -> str:
    script = LOOP.format(textwrap.indent(body, " " * 8))
    order = MetricOrder([ast.parse(script), ast.parse(HELPERS)])
    return "".join(filter(order.is_late, "ab"))


class Order(unittest.TestCase):
    def test_metrics_of_the_received_model_are_not_late(self) -> None:
        for body in [
            "net.train()\na = b = evaluate(net)\ntrain(net)",
            "data = get_train_loader()\na, b = library.measure(net)\nnet.fit(data)",
            "train(net)\na = evaluate(received.params)\nb = len(train_set)",
            "if flare.is_train():\n    a = b = evaluate(net)\n    train(net)\nelse:\n    a = b = evaluate(net)",
        ]:
            with self.subTest(body):
                self.assertEqual(find_late(body + SEND), "")

    def test_metrics_after_or_of_training_are_late(self) -> None:
        for body in [
            "a = evaluate(net)\ntrain(net)\nb = evaluate(net)",
            "a = evaluate(net)\nb = train(net)",
            "a = evaluate(net)\nb = net.fit(x, y).history['loss'][-1]",
            "a = evaluate(net)\ntrainer.train()\nb = trainer.evaluate()['accuracy']",
            "a = score(w)\nfor _ in range(3):\n    b = score(w)\n    w = w - rate * gradient(w)",
            "a = score(w)\nw -= rate * gradient(w)\nb = score(w)",
            "a = b = evaluate(net)\nif rounds:\n    train(net)\n    b = evaluate(net)",
        ]:
            with self.subTest(body):
                self.assertEqual(find_late(body + SEND), "b")

    def test_keys_are_followed_through_dictionaries(self) -> None:
        for body in [
            "params, found = run_round(net)\nflare.send(FLModel(params=params, metrics=found))",
            "found = dict(a=evaluate(net))\nfound.update(b=train(net))\nflare.send(FLModel(metrics={**found}))",
            "reply = FLModel(metrics={'a': evaluate(net)})\nreply.metrics['b'] = train(net)\nflare.send(reply)",
        ]:
            with self.subTest(body):
                self.assertEqual(find_late(body), "b")
        self.assertEqual(find_late("train(net)\nflare.send(FLModel(metrics=library.measure(net)))"), "ab")

    def test_the_answer_marks_late_metrics_of_training_only(self) -> None:
        values = numpy.zeros(2, numpy.float32)
        result = Result(1, {"a": 1.0, "b": 2.0}, values)
        plan = Plan(ResultFilters("site-1"))
        client = FlareClient(ParamsLayout({"w": values}), lambda _: result, "ab", "b".__eq__, True, None, plan, None)
        named = [{"name": name, "low": 0, "high": 9} for name in "ab"]
        for kind, marks in {"train": {"fit:b": True}, "evaluate": {}}.items():
            request = {"kind": kind, "job": "j", "rounds": 1, "config": {"server-round": 1}, "metrics": named}
            facts, _ = client.answer(request, {"parameters": values})
            self.assertEqual(facts, {"weight": 1, "metric:a": 1, "metric:b": 2, **marks})
