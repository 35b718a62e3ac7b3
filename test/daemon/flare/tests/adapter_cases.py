"""Scripts in the shapes that public projects have, and what the adapter refuses."""

import os
import sys
import tempfile
import textwrap
import traceback
import unittest
from pathlib import Path
from unittest import mock

import numpy
import torch
from althing_node.errors import AlthingError
from althing_node.flare import tracking
from althing_node.flare.tensors import ParamsLayout
from local_node import LocalNode, requests

HEAD = "import builtins, sys, numpy\nimport nvflare.client as flare\nseen = builtins.seen\nflare.init()\n"
MODEL = "import numpy\ndef Net():\n    return {'w': numpy.zeros(2, numpy.float32)}\n"
STEP = "flare.send(flare.FLModel(params={'w': got.params['w'] + 1}, metrics={'w': got.params['w'][0]}))"
LOOP = f"while flare.is_running():\n    got = flare.receive()\n    {STEP}\n"
VALIDATES = """
    while flare.is_running():
        got = flare.receive()
        seen.append(flare.get_task_name())
        if flare.is_train():
            flare.send(flare.FLModel(params=got.params, meta={"NUM_STEPS_CURRENT_ROUND": 7}))
        elif flare.is_evaluate():
            flare.send(flare.FLModel(metrics={"accuracy": 0.5}))
"""


class Case(unittest.TestCase):
    def run_script(self, text, asked=None, head=HEAD, files=(), earlier=None, **options):
        """Returns the node. The script can append to the list `seen`."""
        self.node, self.seen = LocalNode(asked or requests(3), earlier), []
        with (
            tempfile.TemporaryDirectory() as name,
            mock.patch("builtins.seen", self.seen, create=True),
            mock.patch.object(sys, "path", list(sys.path)),
            mock.patch.object(sys, "argv", []),
        ):
            for path, source in {"client.py": head + textwrap.dedent(text), "model.py": MODEL, **dict(files)}.items():
                Path(name, path).parent.mkdir(parents=True, exist_ok=True)
                Path(name, path).write_text(textwrap.dedent(source))
            try:
                return self.node.run(Path(name), **options)
            finally:
                for module in ("model", "own", "own.inner"):
                    sys.modules.pop(module, None)

    def assert_refused_at_start(self, words, text, **options):
        with self.assertRaisesRegex(AlthingError, words):
            self.run_script(text, **options)
        self.assertIsNone(self.node.client)


class Loops(Case):
    def test_each_shape_trains_exactly_the_rounds(self):
        for text in [
            LOOP,
            f"for _ in range(4):\n    got = flare.receive()\n    {STEP}",
            f"for _ in range(100):\n    got = flare.receive()\n    {STEP}",
            f"while (got := flare.receive()) is not None:\n    {STEP}",
            f"got = flare.receive()\n{STEP}",
            f"assert flare.is_train()\ngot = flare.receive()\n{STEP}\nflare.shutdown()\nsys.exit(0)",
        ]:
            with self.subTest(text):
                node = self.run_script(text.replace(STEP, f"{STEP}; seen.append(flare.get_task_name())"))
                self.assertEqual(self.seen, ["train"] * 3)
                self.assertEqual((node.said("metric:w"), node.said("weight")), ([0, 1, 2, None], [1, 1, 1, 0]))
                self.assertEqual(node.parameters.tolist(), [3, 3])

    def test_metrics_of_a_model_that_a_validation_has_trained_are_dropped(self):
        text = LOOP.replace("    flare.send", "    flare.is_evaluate()\n    flare.send")
        with self.assertLogs("althing_node") as logs:
            self.assertEqual(self.run_script(text).answers[-1], {"weight": 0})
        self.assertIn("changed the model in the validate task", "".join(logs.output))
        self.assertEqual(self.run_script(text.replace(" + 1", "")).answers[-1], {"weight": 1, "metric:w": 0})

    def test_a_request_that_is_repeated_is_not_trained_again(self):
        node = self.run_script(LOOP + "    seen.append(got.current_round)", requests(2), repeats=2)
        self.assertEqual((self.seen, node.parameters.tolist()), ([0, 1], [2, 2]))

    def test_an_ended_job_interrupts_the_script_and_the_next_job_runs_it_again(self):
        text = f"""
            import threading
            while flare.is_running():
                got = flare.receive()
                if flare.get_job_id() == "job-1":
                    try:
                        builtins.abort_job()
                        threading.Event().wait()
                    except CAUGHT:
                        pass
                    finally:
                        seen.append("cleaned up")
                {STEP}
            seen.append("saved")
        """
        for caught in ("Exception", "BaseException"):
            with (
                self.subTest(caught),
                mock.patch("builtins.abort_job", lambda: self.node.interruption.request(), create=True),
            ):
                node = self.run_script(text.replace("CAUGHT", caught), [requests(3)[0], *requests(2, job="job-2")])
                self.assertEqual((self.seen, node.parameters.tolist()), (["cleaned up", "saved"], [2, 2]))

    def test_a_loop_that_has_ended_does_not_run_again_for_the_final_model(self):
        text = f"for _ in range(2):\n    got = flare.receive()\n    {STEP}\nseen.append('saved')\n"
        for ending in ("", "False and flare.is_evaluate()"):
            with self.subTest(ending):
                node = self.run_script(text + ending, requests(2))
                self.assertEqual((node.said("metric:w"), node.said("weight")), ([0, 1, None], [1, 1, 0]))
                self.assertEqual(self.seen, ["saved"])

        node = self.run_script(text, [*requests(4), *requests(2, job="job-2")])
        self.assertEqual((node.said("weight"), self.seen), ([1, 1, 1, 1, 0, 1, 1, 0], ["saved"] * 3))

    def test_a_job_that_ends_early_lets_the_script_finish(self):
        self.run_script(LOOP + "seen.append(flare.receive())", requests(9, trained=2))
        self.assertEqual(self.seen, [None])

    def test_rounds_count_from_zero_and_may_repeat_or_start_late(self):
        asked = [("job-1", kind, number, 4) for kind, number in [("train", 3), ("train", 3), ("evaluate", 4)]]
        self.run_script(LOOP + "    seen.append((got.current_round, got.total_rounds))", asked)
        self.assertEqual(self.seen, [(2, 4), (2, 4)])

    def test_a_task_stays_until_it_is_answered(self):
        self.run_script(LOOP.replace("got =", "first = flare.receive(); got =") + "    seen.append(got is first)")
        self.assertEqual(self.seen, [True] * 3)

    def test_another_job_gets_a_new_run(self):
        text = "seen.append(flare.system_info()['job_id'])\n" + LOOP + "seen.append('end')"
        self.run_script(text, [*requests(3, trained=2), *requests(1, job="job-2")])
        self.assertEqual(self.seen, ["job-1", "end", "job-2", "end"])

    def test_each_run_has_new_modules_and_no_seed_from_the_first_model(self):
        model = MODEL.replace("    return", "    numpy.random.seed(0)\n    return") + "runs = []"
        text = "import model\nmodel.runs += [1]\nseen.append((len(model.runs), numpy.random.rand()))\n"
        self.run_script(f"{text}got = flare.receive()\n{STEP}", files={"model.py": model})
        self.assertEqual([runs for runs, _ in self.seen], [1] * 3)
        self.assertNotIn(numpy.random.RandomState(0).rand(), [value for _, value in self.seen])

    def test_it_gets_its_arguments_and_site(self):
        text = "seen += [sys.argv[1:], flare.system_info()['site_name'], flare.is_submit_model(), __name__]\n"
        self.run_script(text + LOOP, arguments=["--lr=0.5"])
        self.assertEqual(self.seen, [["--lr=0.5"], "site-2", False, "__main__"])


class Failures(Case):
    def test_an_exception_gives_up_the_task_and_keeps_its_traceback(self):
        try:
            self.run_script(LOOP.replace("    flare.send", "    1 / (1 - got.current_round)\n    flare.send"))
        except ZeroDivisionError as error:
            frames = traceback.extract_tb(error.__traceback__)
        self.assertEqual(Path(frames[-1].filename).name, "client.py")
        self.assertNotIn("ask", [frame.name for frame in frames])
        self.assertEqual(len(self.node.answers), 1)
        self.assertIsInstance(self.node.failure, ZeroDivisionError)

    def test_a_script_that_does_not_answer_fails(self):
        for text, kind, words in [
            ("flare.receive()", AlthingError, "without calling flare.send"),
            ("flare.receive()\nsys.exit(3)", SystemExit, "3"),
            ("flare.receive().metrics.keys()", AttributeError, "keys"),
            ("flare.is_running()\nflare.send(flare.FLModel(metrics={}))", RuntimeError, "flare.receive"),
            ("flare.receive()\nflare.send(flare.FLModel())", RuntimeError, "neither"),
            ("flare.receive()\nflare.send(flare.FLModel(metrics={}))", AlthingError, "without a dictionary of params"),
        ]:
            with self.subTest(text), self.assertRaisesRegex(kind, words):
                self.run_script(text)
            self.assertEqual(self.node.answers, [])
            self.assertIsInstance(self.node.failure, kind)

    def test_an_error_after_the_job_is_raised(self):
        with self.assertRaisesRegex(AttributeError, "save"):
            self.run_script(LOOP + "None.save()")

    def test_the_nodes_refusal_ends_the_script(self):
        refusal = AlthingError("no such trainer", code="trainer.not_found")
        with mock.patch.object(LocalNode, "_serve", side_effect=refusal), self.assertRaisesRegex(AlthingError, "such"):
            self.run_script(LOOP)


class Weights(Case):
    def test_steps_are_read_as_in_flare(self):
        cases = {"12": 12, "numpy.int64(5)": 5, "0.5": 0.5, "None": 1, "0": 1, "-3": 1, "numpy.inf": 1, "[2]": 1}
        for steps, weight in cases.items():
            with self.subTest(steps):
                text = LOOP.replace("metrics=", f"meta={{'NUM_STEPS_CURRENT_ROUND': {steps}}}, metrics=")
                self.assertEqual(self.run_script(text).said("weight"), [weight] * 3 + [0])

    def test_a_validation_has_the_weight_of_the_rounds(self):
        node = self.run_script(VALIDATES, requests(1))
        self.assertEqual(self.seen, ["train", "validate"])
        self.assertEqual(node.answers[-1], {"weight": 7, "metric:accuracy": 0.5})

    def test_a_process_that_has_not_trained_does_not_train_for_its_weight(self):
        node = self.run_script(VALIDATES, requests(1)[1:])
        self.assertEqual((self.seen, node.answers), (["validate"], [{"weight": 0}]))
        weighted = VALIDATES.replace("0.5}", "0.5}, meta={'NUM_STEPS_CURRENT_ROUND': 3}")
        self.assertEqual(self.run_script(weighted, requests(1)[1:]).answers, [{"weight": 3, "metric:accuracy": 0.5}])

    def test_a_job_without_metrics_has_no_final_task(self):
        self.run_script(LOOP.replace(", metrics={'w': got.params['w'][0]}", "") + "    seen.append(1)")
        self.assertEqual(len(self.seen), 3)

    def test_the_operator_states_the_records(self):
        with mock.patch.dict(os.environ, ALTHING_RECORD_COUNT="250"):
            self.assertEqual(self.run_script(LOOP).said("examples"), [250] * 4)
        self.assertEqual(self.run_script(LOOP).said("examples"), [None] * 4)
        with mock.patch.dict(os.environ, ALTHING_RECORD_COUNT="-1"):
            self.assert_refused_at_start("ALTHING_RECORD_COUNT", LOOP)


class Tensors(unittest.TestCase):
    def test_a_module_keeps_its_types_and_ties(self):
        module = torch.nn.Sequential(torch.nn.Linear(2, 2), torch.nn.Linear(2, 2), torch.nn.BatchNorm1d(2)).bfloat16()
        module[1].weight = module[0].weight
        module.register_buffer("mask", torch.tensor([True, False]))
        layout = ParamsLayout(module)
        params = layout.params(layout.initial)
        torch.testing.assert_close(params, dict(module.state_dict()), rtol=0, atol=0)

        module.load_state_dict(params)
        module[0].weight.data.fill_(2)
        module[2].num_batches_tracked += 3
        trained = layout.initial + layout.change(module.state_dict(), layout.initial)
        torch.testing.assert_close(layout.params(trained), dict(module.state_dict()), rtol=0, atol=0)

    def test_a_mean_of_integers_is_a_fraction(self):
        for first in (torch.tensor(0), numpy.array(0)):
            layout = ParamsLayout({"count": first})
            self.assertEqual(layout.params(numpy.float32([2.5]))["count"].item(), 2.5)
            self.assertEqual(layout.params(numpy.float32([2]))["count"].dtype, first.dtype)

    def test_keras_layers_are_lists(self):
        layout = ParamsLayout({"flatten": [], "dense": [numpy.ones((2, 1)), numpy.zeros(1)]})
        self.assertEqual(layout.shapes, {"dense_nvf_0": (2, 1), "dense_nvf_1": (1,)})
        params = layout.params(layout.initial)
        params["dense"][1] += 4
        self.assertEqual(layout.change({**params, "flatten": []}, layout.initial).tolist(), [0, 0, 4])

    def test_only_differences_may_omit_a_tensor(self):
        layout = ParamsLayout({"a": numpy.ones(1), "b": numpy.ones(1)})
        self.assertEqual(layout.change({"b": [3]}, None).tolist(), [0, 3])
        for params, words in [
            ({"b": [3]}, "FULL params without a"),
            ({"a": [1], "b": [1], "c": [1]}, "c, which the first model lacks"),
            ({"a": [1], "b": [[1]]}, "b with a different shape"),
            ({"a": [1], "b": ["x"]}, "value of b"),
        ]:
            with self.subTest(words), self.assertRaisesRegex(AlthingError, words):
                layout.change(params, layout.initial)

    def test_what_float32_cannot_hold_is_refused(self):
        ParamsLayout({"a": numpy.array([2**24, -(2**24)])})
        for value in ([2**24 + 1], [-(2**24) - 1], [numpy.nan], [1e39], [], [1j], None):
            with self.subTest(value), self.assertRaisesRegex(AlthingError, "(tensor|value of) a is not supported"):
                ParamsLayout({"a": numpy.array(value)})
        for first in ({}, [numpy.ones(1)], None):
            with self.subTest(first), self.assertRaisesRegex(AlthingError, "first model"):
                ParamsLayout(first)


class Names(Case):
    def test_usual_imports_work(self):
        text = """
            import nvflare, torch
            from nvflare import client
            from nvflare.apis.fl_constant import FLMetaKey
            from nvflare.app_common.abstract.fl_model import FLModel, MetaKey, ParamsType
            from nvflare.app_common.app_constant import ModelName
            from nvflare.app_opt.pt.fedproxloss import PTFedProxLoss
            from nvflare.client import *
            from nvflare.client.api import receive
            from typing import TYPE_CHECKING
            if TYPE_CHECKING:
                from nvflare.client.api_context import APIContext
            one, other = (torch.nn.ParameterList([torch.full([2], value)]) for value in (1.0, 4.0))
            seen += [nvflare.client.FLModel is client.FLModel is FLModel, PTFedProxLoss(0.5)(one, other).item()]
            seen += [MetaKey.NUM_STEPS_CURRENT_ROUND, get_config()["TASK_EXCHANGE"]["exchange_format"]]
        """
        self.run_script(textwrap.dedent(text) + LOOP, files={"job.py": "from nvflare.recipe import SimEnv"})
        self.assertEqual(self.seen, [True, 4.5, "NUM_STEPS_CURRENT_ROUND", "numpy"])

    def test_a_spawned_worker_can_import_the_script(self):
        text = """
            import multiprocessing
            import nvflare.client as flare
            def find():
                return flare.FLModel.__module__
            if __name__ == "__main__":
                multiprocessing.set_start_method("spawn")
                with multiprocessing.Pool(1) as pool:
                    assert pool.apply(find) == "althing_node.flare.fl_model"
                flare.send(flare.FLModel(params=flare.receive().params))
        """
        self.assertEqual(self.run_script(text, requests(2), head="").said("weight"), [1, 1, 0])

    def test_others_are_refused_by_name(self):
        for line, words in {
            "from nvflare.app_opt.pt.scaffold import PTScaffoldHelper": "PTScaffoldHelper is not supported. The node",
            "from nvflare.apis.executor import Executor": "Executor is not supported. Convert",
            "from nvflare.app_common.workflows.cyclic import Cyclic": "Cyclic is not supported. The adapter does not",
            "flare.train(print)": "nvflare.client.train is not supported. FLARE has deprecated",
            "flare.ParamsType.WEIGHTS": "ParamsType.WEIGHTS is not",
            "got = flare.receive(); got.meta['fedprox_mu']": "fedprox_mu.*does not send it",
            "from own import inner": "nvflare.app_opt.he.model_encryptor is not",
        }.items():
            files = {
                "own/inner.py": "from . import deep",
                "own/deep.py": "import nvflare.app_opt.he.model_encryptor",
            }
            with self.subTest(line):
                self.assert_refused_at_start(words, f"{LOOP}{line}", files=files)
        self.assert_refused_at_start("does not import nvflare.client", "print()", head="")
        self.assert_refused_at_start("rank=1. in a process with a different rank", "flare.init(rank=1)")

    def test_optional_meta_is_allowed(self):
        self.run_script(LOOP + "    if 'mu' in got.meta: got.meta['mu']\n    seen.append(got.meta['site_name'])")
        self.assertEqual(self.seen, ["site-2"] * 3)

    def test_a_bad_first_model_is_explained(self):
        for model, words in {
            "model": "such as model:Net",
            "absent:Net": "module absent",
            "model:Absent": "not a class or function",
            "model:Wide": "needs arguments",
        }.items():
            with self.subTest(model):
                self.assert_refused_at_start(words, LOOP, model=model, files={"model.py": "def Wide(width): ..."})

    def test_writers_record_scalars(self):
        text = """
            from nvflare.client.tracking import MLflowWriter, SummaryWriter, WandBWriter
            SummaryWriter().add_scalar(tag="a", scalar=numpy.float32(1), global_step=numpy.int64(2))
            SummaryWriter().add_scalars("b", {"c": 2})
            MLflowWriter().log_metric("d", 3, 4)
            MLflowWriter().log_params({"lr": 0.1})
            WandBWriter().log({"e": 4}, step=5)
            flare.log("f", 5, flare.AnalyticsDataType.SCALAR, global_step=6)
        """
        with mock.patch.object(tracking, "log_scalar") as log_scalar, self.assertLogs("althing_node") as logs:
            self.run_script(textwrap.dedent(text) + LOOP)
        recorded = [call.args for call in log_scalar.call_args_list]
        self.assertEqual(recorded, [("a", 1, 2), ("b/c", 2, None), ("d", 3, 4), ("e", 4, 5), ("f", 5, 6)])
        self.assertIn("'lr': 0.1", "".join(logs.output))


class Metrics(Case):
    def test_names_come_from_the_source(self):
        own = """
            def evaluate():
                scores = {"loss": 1}
                scores["auc"] = 2
                scores.update(f1=3)
                return 0, dict(scores, recall=4)
        """
        text = """
            from own import evaluate
            settings = {"batch": 8}
            while flare.is_running():
                got = flare.receive()
                _, found = evaluate()
                result = flare.FLModel(params=got.params, metrics={**found, "accuracy": "high"})
                result.metrics["patient" + str(17)] = 1
                flare.send(result)
        """
        with self.assertLogs("althing_node") as logs:
            node = self.run_script(text, files={"own.py": own})
        names = list(node.client.flare["job"]["training"]["metrics"])
        self.assertEqual(names, ["accuracy", "auc", "f1", "loss", "recall"])
        self.assertEqual(
            node.answers[0], {"weight": 1, "metric:loss": 1, "metric:auc": 2, "metric:f1": 3, "metric:recall": 4}
        )
        self.assertRegex("".join(logs.output), "accuracy is left out.*patient17 is not shared")


if __name__ == "__main__":
    unittest.main()
