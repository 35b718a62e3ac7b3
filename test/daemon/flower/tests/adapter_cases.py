"""The Flower adapter without a node. flower.test.ts runs it in a network namespace."""

import importlib
import os
import sys
import tempfile
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest import mock

import althing_node.flower
import numpy
from althing_node.errors import AlthingError
from althing_node.flower import server

PROJECT = """
[tool.flwr.app]
components = { serverapp = "app:server", clientapp = "app:client" }
config = { share = 1.0, nested = { epochs = 2 } }
"""
APP = """
import numpy
from builtins import seen
from flwr.app import *
from flwr.client.mod import fixedclipping_mod
from flwr.clientapp import ClientApp
from flwr.serverapp import ServerApp
from flwr.serverapp.strategy import *

client, server = ClientApp(), ServerApp()
initial = ArrayRecord([numpy.zeros(2), numpy.array(3)])

@client.train()
def train(message, context):
    seen.append((dict(message.content["config"]), context.run_config, "calls" in context.state))
    context.state["calls"] = ConfigRecord()
    arrays = [numpy.array(one + 1) for one in message.content["arrays"].to_numpy_ndarrays()]
    metrics = {"loss": 7.0, "secret": 1.0, "num-examples": 5}
    %s
    return Message(RecordDict({"a": ArrayRecord(arrays), "m": MetricRecord(metrics)}), reply_to=message)

@server.main()
def main(grid, context):
    %s

%s
"""
START = "FedAvg().start(grid, initial, train_config=ConfigRecord({'lr': 1.0}))"


def train(model: Any, job: str = "first", number: int = 2) -> Any:
    config = {"config": {"lr": 1, "server-round": number}, "runConfig": {"share": 2, "nested.epochs": 4}}
    facts = {"kind": "train", "job": job, "rounds": 3, "metrics": [{"name": "loss", "low": 0, "high": 9}], **config}
    facts["configs"] = {"trainConfig": {"lr": 1}}
    return model.answer(facts, {"parameters": numpy.array([1, 2, 3.5], numpy.float32)})


class TestAdapter(unittest.TestCase):
    def run_app(
        self,
        main: str = START,
        work: Callable[[Any], object] = train,
        client: str = "",
        top: str = "",
        **overrides: Any,
    ) -> None:
        self.seen: list[Any] = []
        with (
            mock.patch("builtins.seen", self.seen, create=True),
            tempfile.TemporaryDirectory() as folder,
            mock.patch.object(server, "serve", lambda _, model, *__, **___: work(model)),
        ):
            Path(folder, "pyproject.toml").write_text(PROJECT)
            Path(folder, "app.py").write_text(APP % (client, main, top))
            sys.modules.pop("app", None)
            server.run_app("app", Path(folder), {}, overrides)

    def test_passes_the_jobs_configuration_and_keeps_state_for_each_job(self) -> None:
        self.run_app(work=lambda model: [train(model, *one) for one in [("first", 2), ("first", 3), ("second", 2)]])
        seen = self.seen
        self.assertEqual(repr(seen[0][:2]), repr(({"lr": 1.0, "server-round": 2}, {"share": 2.0, "nested.epochs": 4})))
        self.assertEqual([has_state for _, _, has_state in seen], [False, True, False])

    def test_answers_with_the_update_the_weight_and_only_the_named_metrics(self) -> None:
        answers = []
        with self.assertLogs("althing_node", "WARNING") as logs:
            self.run_app(work=lambda model: answers.append(train(model)))
        self.assertEqual(answers[0][0], {"weight": 5, "metric:loss": 7})
        self.assertEqual(answers[0][1]["values"].tolist(), [1, 1, 1])
        self.assertIn("secret is not shared", logs.output[0])

    def test_proposes_the_strategy_and_the_metrics_in_the_source(self) -> None:
        stated: dict[str, Any] = {}
        self.run_app(
            "FedAvg(fraction_train=0.5).start(grid, initial, 7)", lambda model: stated.update(model.flower), share=0.5
        )
        self.assertEqual(stated["configs"], {"runConfig": {"share": 0.5, "nested.epochs": 2}, "trainConfig": {}})
        self.assertEqual(list(stated["job"]["training"]["metrics"]), ["loss", "secret"])
        self.assertEqual(stated["job"]["selection"], {"strategy": "poisson", "probability": 0.5})

    def test_calls_evaluate_fn_under_the_jobs_configuration_and_returns_the_means(self) -> None:
        def work(model: Any) -> None:
            train(model)
            finished = {"kind": "finished", "history": [[1, {"loss": 6}]]}
            model.answer(finished, {"parameters": numpy.array([4, 5, 6], numpy.float32)})

        score = "lambda _, arrays: MetricRecord({'x': context.run_config['share'] * arrays['0'].numpy()[0]})"
        self.run_app(f"seen.append(FedAvg().start(grid, initial, evaluate_fn={score}))", work)
        result = self.seen[-1]
        self.assertEqual({at: one["x"] for at, one in result.evaluate_metrics_serverapp.items()}, {1: 2, 3: 8})
        self.assertEqual(dict(result.train_metrics_clientapp[2]), {"loss": 6})

    def test_goes_on_without_an_evaluate_fn_that_fails(self) -> None:
        def work(model: Any) -> None:
            self.assertEqual(train(model)[0]["weight"], 5)
            model.answer({"kind": "finished"}, {"parameters": numpy.array([4, 5, 6], numpy.float32)})

        with self.assertLogs("althing_node", "ERROR") as logs:
            self.run_app("FedAvg().start(grid, initial, evaluate_fn=lambda *_: open('central-test.csv'))", work)
        (logged,) = logs.output
        self.assertRegex(logged, "(?s)evaluate_fn failed.*Traceback.*central-test.csv")

    def test_evaluate_fn_leaves_a_seeded_client_and_its_module_alone(self) -> None:
        self.run_app(
            "FedAvg().start(grid, initial, evaluate_fn=lambda *_: drawn.append(numpy.random.rand()))",
            client="seen.append((numpy.random.rand(), drawn))",
            top="numpy.random.seed(0); drawn = []",
        )
        self.assertEqual(self.seen[-1], (numpy.random.RandomState(0).rand(), []))

    def test_each_side_has_its_own_generator_of_pytorch(self) -> None:
        def drawn(main: str, top: str = "") -> list[float]:
            start = "FedAvg().start(grid, initial, evaluate_fn=lambda *_: seen.append(torch.rand(1).item()))"
            client = "import torch; seen.append(torch.rand(1).item())"
            self.run_app(f"import torch; {main}; {start}; seen.append(torch.rand(1).item())", client=client, top=top)
            return [one for one in self.seen if isinstance(one, float)]

        first, second = (drawn("torch.manual_seed(1)") for _ in range(2))
        self.assertEqual(first[::2], second[::2])
        self.assertNotEqual(first[1], second[1])
        self.assertEqual(drawn("pass", "import torch; torch.manual_seed(1)")[:3], [first[0], first[0], first[2]])

    def test_follows_an_aggregation_function_that_gives_the_weighted_mean(self) -> None:
        answers = []
        values, weights = (f"[one['metrics'][{key}] for one in replies]" for key in ("'secret'", "key"))
        mean = f"numpy.average({values}, weights={weights})"
        function = f"lambda replies, key: MetricRecord({{'loss': {mean}}})"
        main = f"FedAvg(train_metrics_aggr_fn={function}).start(grid, initial)"
        self.run_app(main, lambda model: answers.append(train(model)))
        self.assertEqual(answers[0][0], {"weight": 5, "metric:loss": 1})

    def test_finds_the_arguments_of_a_start_that_has_renamed_them(self) -> None:
        start = "lambda self, driver, model, count=3, timeout=9: FedAvg.start(self, driver, model, count)"
        for arguments in ("grid, initial, 7", "count=7, model=initial, driver=grid"):
            stated: list[Any] = []
            main = f"type('Own', (FedAvg,), {{'start': {start}}})().start({arguments})"
            self.run_app(main, lambda model, stated=stated: stated.append(model.flower["job"]["training"]["rounds"]))
            self.assertEqual(stated, [7])

    def test_refuses_by_name(self) -> None:
        for name, main, client in [
            ("FedMedian", "FedMedian().start(grid, initial)", ""),
            (
                "DifferentialPrivacyServerSideFixedClipping",
                "DifferentialPrivacyServerSideFixedClipping(FedAvg(), 1, 1, 3).start(grid, initial)",
                "",
            ),
            ("Own.start without", "type('Own', (FedAvg,), {'start': lambda self: None})().start()", ""),
            ("@app.train.. with a strategy from", "import flwr.server; flwr.server.start_server()", ""),
            ("fraction_train=0", "FedAvg(fraction_train=0).start(grid, initial)", ""),
            ("grid.get_node_ids", "grid.get_node_ids()", ""),
            ("no strategy", "pass", ""),
            ("value of key", "FedAvg().start(grid, initial, train_config=ConfigRecord({'key': b'1'}))", ""),
            ("array 0", "FedAvg().start(grid, ArrayRecord([numpy.array(2**24 + 1)]))", ""),
            ("array 1", START, "arrays.pop()"),
            ("num-examples", START, "del metrics['num-examples']"),
        ]:
            with self.subTest(name), self.assertRaisesRegex(AlthingError, f"{name}.* is not supported"):
                self.run_app(main, client=client)
        for name, top in [
            ("no @app.train", "client._registered_funcs.clear()"),
            ("fixedclipping_mod", "client.evaluate(mods=[fixedclipping_mod])(print)"),
        ]:
            with self.subTest(name), self.assertRaisesRegex(AlthingError, f"{name}.* is not supported"):
                self.run_app(top=top)
        with self.assertRaisesRegex(AlthingError, "--run-config other"):
            self.run_app(other=1)

    def test_checks_a_flag_that_the_strategy_reads_from_each_reply(self) -> None:
        own = "lambda self, at, all: FedAvg.aggregate_train(self, at, [m for m in all if m.content['config']['ok']])"
        main = f"type('Own', (FedAvg,), {{'aggregate_train': {own}}})().start(grid, initial)"
        with self.assertRaisesRegex(AlthingError, "does not set ok to True"):
            self.run_app(main)

    def test_warns_about_an_untested_version_and_refuses_one_without_a_needed_name(self) -> None:
        with mock.patch("importlib.metadata.version", lambda _: "1.99.0"):
            with self.assertLogs("althing_node", "WARNING") as logs:
                self.run_app()
            self.assertIn("flwr 1.99.0 is untested", logs.output[0])
            with self.assertRaisesRegex(AlthingError, "flwr 1.99.0, which has no ClientApp._registered_funcs"):
                self.run_app(top="del client._registered_funcs")

    def test_turns_telemetry_off(self) -> None:
        with mock.patch.dict(os.environ, FLWR_TELEMETRY_ENABLED="1"):
            importlib.reload(althing_node.flower)
            self.assertEqual(os.environ["FLWR_TELEMETRY_ENABLED"], "0")


if __name__ == "__main__":
    unittest.main()
