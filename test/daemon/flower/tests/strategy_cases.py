"""Strategies at three members, compared with Flower's own loop, under whichever version is installed."""

import importlib
import importlib.util
import json
import logging
import multiprocessing
import os
import sqlite3
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import flwr.client
import flwr.common
import flwr.server
import numpy
from althing_node.flower.versions import new_context, set_identity
from flwr.server.client_proxy import ClientProxy
from polled_grid import PolledGrid
from stand_in import Job, Member, MemberError

APP = Path(__file__).with_name("strategies")
HAS_MESSAGE_API = Path(flwr.__file__).with_name("serverapp").joinpath("strategy").is_dir()
ROWS = (60, 25, 12)


class Grid(PolledGrid):
    """Flower's side of both APIs, in one process. `absent` has the pairs of a round and a member without a reply."""

    def __init__(self, contexts, absent):
        self.client, self.contexts, self.absent = importlib.import_module("client_app"), contexts, absent

    def get_node_ids(self):
        return range(1, 1 + len(self.contexts))

    def send_and_receive(self, messages, timeout):
        places = [(one, one.metadata.dst_node_id - 1) for one in messages]
        present = [pair for pair in places if (pair[0].content["config"]["server-round"], pair[1]) not in self.absent]
        return [self.client.app(one, self.contexts[place]) for one, place in present]

    def build_manager(self):
        manager = flwr.server.SimpleClientManager()
        for place, context in enumerate(self.contexts):
            client, proxy = self.client.Site(context).to_client(), mock.Mock(ClientProxy, cid=str(place))
            for name in ("fit", "evaluate"):
                setattr(proxy, name, self._forward(getattr(client, name), place))
            manager.register(proxy)
        return manager

    def _forward(self, method, place):
        def call(ins, timeout, group_id):
            assert (group_id, place) not in self.absent
            return method(ins)

        return call


def run_in_flower(directory, node_configs, run_config, absent):
    os.chdir(directory)
    sys.path.insert(0, str(APP))
    set_identity(1)
    grid = Grid([new_context(1, one, run_config) for one in node_configs], absent)
    is_older = os.environ["FLOWER_API"] == "older"
    importlib.import_module("server_app").app(grid.build_manager() if is_older else grid, grid.contexts[0])


class Cases(unittest.TestCase):
    API = ""

    def setUp(self):
        self.enterContext(mock.patch.dict(os.environ, FLOWER_API=self.API))

    def start(self, strategy, count=3, rounds=6, **options):
        self.base = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.run_config, self.node_configs, members = {"strategy": strategy, "rounds": rounds}, [], []
        for place, rows in enumerate(ROWS):
            labels = numpy.arange(rows) % (4 + 3 * place)
            features = numpy.random.default_rng(place).uniform(0, 4, (rows, 64)) + 12 * (
                numpy.arange(64) % 10 == labels[:, None]
            )
            numpy.savetxt(self.base / f"{place}.csv", numpy.c_[features, labels], delimiter=",", header="digits")
            self.node_configs.append({"data-path": str(self.base / f"{place}.csv")})
            (self.base / str(place)).mkdir()
        for place in range(count):
            members.append(Member(APP, self.base / str(place), self.node_configs[place], self.run_config, **options))
            self.addCleanup(members[-1].stop)
        return members

    def assert_as_flower(self, strategy, memory=None, interrupted=False, **options):
        """With `interrupted`, the second member restarts before round 4, and the third misses rounds 2 and 3."""
        members = self.start(strategy, **options)
        self.assertEqual(list((self.base / "0").iterdir()), [], "The trial has left files.")
        step = members[0].stated["job"]["training"].get("serverStep")
        self.assertEqual(step and step["memory"], memory)

        # A round of the node evaluates the model before it, or has the evaluation as its second half.
        missed = {(at, 2) for at in ((2, 3, 4, 5) if step else (1, 2))} if interrupted else set()
        job = Job(members, missed, {(7 if step else 3, 1)} if interrupted else ())
        model = job.run()

        (self.base / "flower").mkdir()
        arguments = self.base / "flower", self.node_configs, self.run_config, {(2, 2), (3, 2)} if interrupted else ()
        flower = multiprocessing.get_context("fork").Process(target=run_in_flower, args=arguments)
        flower.start()
        flower.join()
        wanted, losses = self.read_results("flower")
        self.assertGreater(abs(wanted).max(), 0.01)
        numpy.testing.assert_allclose(model, wanted, atol=2e-5)
        for place in "012":
            numpy.testing.assert_array_equal(self.read_results(place)[0], model)
        if step or not interrupted:
            found = self.read_results("0")[1]
            self.assertEqual(sorted(found), sorted(losses))
            numpy.testing.assert_allclose([found[key] for key in losses], list(losses.values()), 1e-5)
        return job

    def read_results(self, name):
        arrays = numpy.load(self.base / name / "final_model.npz").values()
        losses = json.loads((self.base / name / "losses.json").read_text())
        return numpy.concatenate([one.ravel() for one in arrays]), losses

    def assert_same_file(self, path):
        self.assertEqual((self.base / "0" / path).read_text(), (self.base / "flower" / path).read_text())

    def assert_refused(self, reason, *strategies, rounds=6):
        for strategy in strategies:
            with self.subTest(strategy), self.assertRaisesRegex(MemberError, f"AlthingError: .*{reason}"):
                self.start(strategy, 1, rounds)


@unittest.skipUnless(HAS_MESSAGE_API, "needs the Message API")
class TestMessageApi(Cases):
    API = "message"

    def test_follows_a_schedule_through_a_restart_and_missed_rounds(self):
        self.assert_as_flower("Schedule()", interrupted=True)

    def test_saves_only_real_models_and_means(self):
        for strategy in ("SavingAvg()", "SavingAdam(eta=0.05)"):
            with self.subTest(strategy):
                self.assert_as_flower(strategy)
                self.assert_same_file("saved/log")
                own, flower = (numpy.load(self.base / name / "saved/3.npz")["arr_0"] for name in ("0", "flower"))
                numpy.testing.assert_allclose(own, flower, atol=2e-5)

    def test_runs_a_strategy_whose_trial_cannot_finish(self):
        self.assert_as_flower("Notifying()")
        self.assert_same_file("notes")

    def test_runs_a_loop_that_polls_for_replies(self):
        self.assert_as_flower("PollingLoop()")

    def test_runs_a_start_of_its_own(self):
        self.assert_as_flower("OwnLoop()", interrupted=True)

    def test_stops_early(self):
        job = self.assert_as_flower("OwnLoop(target=2.0)", memory=0)
        self.assertIn(len(job.log), range(2, 11))

    def test_stops_when_should_stop_says_so(self):
        job = self.assert_as_flower("stopping_below(2.0, FedAvg())", memory=0)
        self.assertIn(len(job.log), range(2, 11))

    def test_stops_for_a_condition_that_no_trial_meets(self):
        job = self.assert_as_flower("stopping_below(2.0, FedAvg(), floor=1.0)", memory=0)
        self.assertIn(len(job.log), range(2, 11))

    def test_reacts_to_the_evaluation_through_a_restart_and_missed_rounds(self):
        self.assert_as_flower("Plateau()", memory=0, interrupted=True)

    def test_takes_its_own_step_through_a_restart_and_missed_rounds(self):
        # Two moments for each parameter, and the count of steps.
        self.assert_as_flower("OwnAdam()", memory=2 * 650 + 3, interrupted=True)

    def test_takes_the_step_on_request(self):
        self.assert_as_flower("stock.FedYogi()")
        self.assert_as_flower("stock.FedYogi()", memory=2 * 650, server_step=True)

    def test_runs_a_weighted_mean_that_is_written_out(self):
        self.assert_as_flower("Rule(lambda u, w, *_: mean(u, w))")

    def test_refuses_what_needs_individual_updates(self):
        stock = importlib.import_module("flwr.serverapp.strategy")
        names = ("FedMedian()", "FedTrimmedAvg()", "Krum()", "MultiKrum()", "Bulyan()", "QFedAvg(0.1)")
        self.assert_refused("", *(f"stock.{one}" for one in names if hasattr(stock, one.split("(")[0])))
        rules = [
            "numpy.median(u, 0)",
            "u.mean(0)",
            "0.99 * mean(u, w) + 0.01 * u.mean(0)",
            "mean(u, numpy.sqrt(w))",
            "mean(u, numpy.minimum(w, 100_000))",
            "mean(u, w * losses)",
            "mean(u, w, w >= 5)",
            "mean(u, w, losses <= max(1.5, losses.min()))",
            "mean(u / numpy.maximum(1, norms(u) / 10_000)[:, None], w)",
            "mean(u, w, norms(u) <= norms(u).mean() + 3 * norms(u).std())",
            "mean(u, w, numpy.argsort(norms(u))[: len(u) - len(u) // 20])",
            "mean(u, w) if number < 6 else numpy.median(u, 0)",
        ]
        self.assert_refused("needs individual updates", *(f"Rule(lambda u, w, losses, number: {one})" for one in rules))

    # The trial then has only the rounds 1, 2, 7 and 12, as for a large model.
    @mock.patch("althing_node.flower.verdict._BUDGET_VALUES", 0)
    def test_refuses_a_median_in_a_round_that_the_trial_has_left_out(self):
        rule = "Rule(lambda u, w, _, number: numpy.median(u, 0) if number == 3 else mean(u, w))"
        with self.assertRaisesRegex(MemberError, "needs individual updates.* in round 3"):
            Job(self.start(rule, 1, rounds=12)).run()

    def test_refuses_noise_and_state_that_cannot_be_passed_on(self):
        self.assert_refused(
            "different values", "Rule(lambda u, w, *_: mean(u, w) + numpy.random.normal(size=u.shape[1]))"
        )
        self.assert_refused("adds secret noise", "stock.DifferentialPrivacyClientSideFixedClipping(FedAvg(), 1, 1, 3)")
        self.assert_refused("outside its own attributes", "Rule(hidden_momentum())")


class TestOlderApi(Cases):
    API = "older"

    def test_logs_means_of_its_own(self):
        self.assert_as_flower("Logging(**USUAL)")
        self.assert_same_file("log")

    def test_stops_early(self):
        self.assertIn(len(self.assert_as_flower("Stopping(**USUAL)", memory=0).log), range(2, 11))

    def test_gives_several_replies_to_a_strategy_that_insists(self):
        self.assert_as_flower("Quorum(3)")

    def test_gives_no_evaluation_of_a_model_that_the_strategy_has_missed(self):
        self.assert_as_flower("SavingEvaluated(**USUAL)", interrupted=True)
        for place in "012":
            saved = sorted((self.base / place).glob("evaluated-*.npz"))
            self.assertGreater(len(saved), 2)
            for path in saved:
                own, flower = (numpy.load(one)["arr_0"] for one in (path, self.base / "flower" / path.name))
                numpy.testing.assert_allclose(own, flower, atol=2e-5)

    def test_runs_an_evaluation_that_a_trial_cannot_finish(self):
        self.assert_as_flower("Recording()")
        self.assert_same_file("notes")
        own, flower = (sqlite3.connect(self.base / name / "losses.db") for name in ("0", "flower"))
        self.assertEqual(*(one.execute("select * from losses").fetchall() for one in (own, flower)))

    def test_refuses_to_use_a_result_that_means_cannot_give(self):
        self.start("Judging(find_worst, lambda m: m['half'])", 1)
        self.start("Judging(count_in_text, print)", 1)
        uses = ("m['worst']", "m.get('worst', 0)", "'worst' in m")
        self.assert_refused("uses worst from evaluate_m", *(f"Judging(find_worst, lambda m: {one})" for one in uses))
        self.assert_refused("uses hits from", "Judging(count_in_text, lambda m: m.get('hits', 0))")
        self.assert_refused("uses the results from", "Judging(count_in_text, lambda m: [*m.items()])")

    def test_refuses_weights_from_two_metrics_or_from_single_values(self):
        self.start("Reweighted(lambda *_: 1.0)", 1)
        rules = ["m['correct'] / m['total']", "m['val_loss'] < 2 * m['loss']", "new != old", "new != 0"]
        self.assert_refused("needs individual updates", *(f"Reweighted(lambda new, old, m: {one})" for one in rules))

    def test_runs_this_versions_fedadam_through_a_restart_and_missed_rounds(self):
        corrects_bias = "eta_norm" in Path(flwr.server.strategy.fedadam.__file__).read_text()
        memory = None if corrects_bias else 3 * 650
        self.assert_as_flower("stock.FedAdam(eta=0.05, tau=1e-3, **USUAL)", memory, interrupted=True)

    def test_schedules_the_servers_rate(self):
        self.assert_as_flower("FallingRate(**USUAL)", memory=3 * 650 + 3, interrupted=True)

    @unittest.skipUnless(importlib.util.find_spec("torch") and numpy.__version__ >= "2", "needs PyTorch")
    def test_takes_the_step_of_a_pytorch_optimizer(self):
        importlib.import_module("torch").optim.Adam([sys.modules["torch"].zeros(1)])
        self.assert_as_flower("TorchStep(**USUAL)", memory=mock.ANY, interrupted=True)

    def test_shows_members_whose_models_differ(self):
        with self.assertRaisesRegex(MemberError, "parameters differ"):
            Job(self.start("Local(**USUAL)")).run()

    def test_refuses_what_needs_individual_updates(self):
        names = ("FedMedian(", "FedTrimmedAvg(", "Krum(", "Krum(num_clients_to_keep=2, ", "Bulyan(to_keep=0, ")
        self.assert_refused("needs individual updates", *(f"stock.{one}**USUAL)" for one in names))
        self.assert_refused("", "stock.QFedAvg(evaluate_fn=lambda *_: (1.0, {}), **USUAL)")


if __name__ == "__main__":
    logging.disable(logging.WARNING)
    unittest.main()
