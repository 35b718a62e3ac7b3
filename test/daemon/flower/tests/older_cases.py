"""The adapter for Flower's older API without a node, under whichever version is installed."""

import contextlib
import io
import multiprocessing
import os
import sys
import tempfile
import textwrap
import types
import unittest
from pathlib import Path
from unittest import mock

import flwr.client
import numpy
from althing_node.errors import AlthingError
from althing_node.flower import server
from althing_node.flower.configs import parse_configs
from althing_node.flower.projects import Scripts

NOISES = tuple(map(int, flwr.__version__.split('.')[:2])) > (1, 12)
HAS_APPS = hasattr(flwr.client, "ClientApp")
HAS_SERVER_FN = hasattr(flwr.server, "ServerAppComponents")
HEAD = """
import sys, numpy, seen
import flwr as fl
from flwr.client import *
from flwr.common import *
from flwr.server import *
from flwr.server.strategy import *
initial = ndarrays_to_parameters([numpy.zeros(2)])

def mean(replies, key):
    return sum(n * m[key] for n, m in replies) / sum(n for n, _ in replies)

def start(strategy=None, **options):
    seen.history = start_server(config=ServerConfig(num_rounds=2), strategy=strategy, **options)

class Mine(NumPyClient):
    def get_parameters(self, config):
        return [numpy.full(2, 5.0)]

    def fit(self, parameters, config):
        seen.configs.append(config)
        return [parameters[0] + 1], 7, {"loss": 0.25, "acc": 0.75}

    def evaluate(self, parameters, config):
        seen.configs.append(config)
        return 2.0, 3, {"acc": 0.5}
"""
CLIENT = "start_numpy_client(server_address='', client=Mine())"
AVERAGE = "start(FedAvg(evaluate_metrics_aggregation_fn=average))"
SUBCLASS = """
class Own(FedAvg):
    def aggregate_fit(self, at, results, failures):
%s
start(Own(%s))
"""
SUPER = "super().aggregate_fit(at, results, failures)"
REQUESTS = [("train", 1), ("evaluate", 1), ("train", 2), ("evaluate", 2)]


def subclass(*lines, options=""):
    return SUBCLASS % (textwrap.indent("\n".join(lines), " " * 8), options)


class Node:
    """Serves a job whose model after each round holds the round's number."""

    def __init__(self, job=None, requests=REQUESTS, last=2, **finished):
        self.job, self.requests, self.last, self.finished = job, requests, last, finished
        self.stated, self.answers = None, []

    def __call__(self, _name, model, *_, **__):
        self.stated, self.initial = model.flower, model.read().tolist()
        job = self.job or self.stated
        training, configs = job["job"]["training"], job["configs"]
        named = [{"name": name, "low": -1e9, "high": 1e9} for name in training.get("metrics", {})]
        for kind, at in self.requests:
            proximal = {"proximal-mu": training["proximalWeight"]} if "proximalWeight" in training else {}
            config = {**configs[f"{kind}Config"], **(proximal if kind == "train" else {}), "server-round": at}
            facts = {"kind": kind, "job": "a", "rounds": 2, "runConfig": configs["runConfig"], "metrics": named}
            parameters = numpy.full(2, at - (kind == "train"), numpy.float32)
            request = {**facts, "config": config, "configs": configs}
            self.answers.append(model.answer(request, {"parameters": parameters}))
        model.answer({"kind": "finished", **self.finished}, {"parameters": numpy.full(2, self.last, numpy.float32)})


class TestOlderApi(unittest.TestCase):
    def run_project(self, main="start()", code=CLIENT, node=None, files=None, overrides=None, **scripts):
        node = node or Node()
        self.seen = sys.modules["seen"] = types.SimpleNamespace(configs=[], calls=[], __spec__=None)
        with (
            tempfile.TemporaryDirectory() as folder,
            mock.patch.object(server, "serve", node),
            mock.patch.object(sys, "path", list(sys.path)),
        ):
            for name, text in {"server.py": HEAD + main, "client.py": HEAD + code, **(files or {})}.items():
                Path(folder, name).parent.mkdir(exist_ok=True, parents=True)
                Path(folder, name).write_text(text)
                sys.modules.pop(name.removesuffix(".py"), None)
            server.run_app("app", Path(folder), {"partition-id": 4}, overrides or {}, None, Scripts(**scripts))
        return node

    def assert_refused(self, name, *project, at_start=True, **options):
        node = options.pop("node", Node())
        with self.subTest(name):
            with self.assertRaisesRegex(AlthingError, f"{name}.* is not supported"):
                self.run_project(*project, node=node, **options)
            self.assertEqual(node.stated is None, at_start)

    def test_trains_once_for_a_request_that_is_repeated(self):
        node = self.run_project(node=Node(requests=[("train", 1), ("train", 1), ("train", 2), ("evaluate", 2)]))
        self.assertEqual(len(self.seen.configs), 3)
        self.assertEqual([arrays["values"].tolist() for _, arrays in node.answers[:3]], [[1, 1]] * 3)

    def test_runs_each_form_of_client(self):
        raw = """
class Raw(Client):
    def get_parameters(self, ins):
        return GetParametersRes(Status(Code.OK, ""), ndarrays_to_parameters(Mine().get_parameters({})))
    def fit(self, ins):
        arrays, examples, _ = Mine().fit(parameters_to_ndarrays(ins.parameters), {})
        return FitRes(Status(Code.OK, ""), ndarrays_to_parameters(arrays), examples, {})
start_client(server_address="", client=Raw())
"""
        by_cid = "def client_fn(cid):\n    assert cid == '4'\n    return Mine()\n"
        by_context = "def client_fn(context):\n    assert context.node_config['partition-id'] == 4\n    return Mine()\n"
        makers = [by_cid, *([by_context] if HAS_SERVER_FN else [])]
        starts = ["start_client(server_address='', client_fn=client_fn)", *["app = ClientApp(client_fn)"] * HAS_APPS]
        for client in [CLIENT, CLIENT + "\nsys.exit(0)", raw, *(one + start for one in makers for start in starts)]:
            with self.subTest(client):
                node = self.run_project(code=client)
                self.assertEqual(node.initial, [5, 5])
                self.assertEqual(node.answers[0][0], {"weight": 7})
                self.assertEqual(node.answers[0][1]["values"].tolist(), [1, 1])
                evaluated = {"weight": 0} if client is raw else {"weight": 3, "metric:loss": 2}
                self.assertEqual(node.answers[1], (evaluated, {}))

    @unittest.skipUnless(HAS_APPS, "needs apps")
    def test_runs_each_form_of_server(self):
        parts = "config=ServerConfig(num_rounds=2), strategy=FedAvg(initial_parameters=initial)"
        workflow = f"""
app = ServerApp()
@app.main()
def main(grid, context):
    context = LegacyContext(context, {parts})
    fl.server.workflow.DefaultWorkflow(%s)(grid, context)
    seen.calls.append(context.history.losses_distributed)
"""
        own = "start(server=Server(client_manager=SimpleClientManager(), strategy=FedAvg(initial_parameters=initial)))"
        newer = [f"app = ServerApp(server_fn=lambda _: ServerAppComponents({parts}))", workflow % ""]
        for main in [own, f"app = ServerApp({parts})", *newer * HAS_SERVER_FN]:
            with self.subTest(main):
                node = self.run_project(main, node=Node(history=[[1, {"loss": 3}]]))
                self.assertEqual((node.initial, node.stated["job"]["training"]["rounds"]), ([0, 0], 2))
        if HAS_SERVER_FN:
            self.assertEqual(self.seen.calls, [[(1, 3)]])
            secure = "app = ClientApp(lambda cid: Mine(), mods=[fl.client.mod.secaggplus_mod])"
            node = self.run_project(workflow % "fl.server.workflow.SecAggPlusWorkflow(3, 2)", secure)
            self.assertEqual(node.answers[0][1]["values"].tolist(), [1, 1])
            own = "type('Own', (fl.server.workflow.SecAggPlusWorkflow,), {'__module__': 'own'})(3, 2)"
            self.assert_refused("workflow Own", workflow % own)

    @unittest.skipUnless(HAS_APPS, "needs apps")
    def test_runs_mods_that_need_no_server(self):
        mod = "def mod(message, context, go):\n    seen.calls.append(message.metadata.message_type)\n"
        app = "app = ClientApp(lambda cid: Mine(), mods=[%s])"
        self.run_project(code=mod + "    return go(message, context)\n" + app % "mod")
        self.assertEqual(self.seen.calls, ["get_parameters", "train", "evaluate", "train", "evaluate"])

        noising = app % "fl.client.mod.LocalDpMod(0.1, 1e-9, 1.0, 0.1)"
        if NOISES:
            self.assertAlmostEqual(numpy.linalg.norm(self.run_project(code=noising).answers[0][1]["values"]), 0.1, 5)
        else:
            self.assert_refused("LocalDpMod", "start()", noising)
        for name in ("adaptiveclipping_mod", "fixedclipping_mod"):
            self.assert_refused(name, "start()", app % f"fl.client.mod.{name}")
        # Flower's own examples have had both ways to start, and only the app has the mods.
        both = f"{mod}{app % 'mod'}\n{CLIENT}"
        self.assert_refused(r"start_client together with a ClientApp with the mods \[mod\]", "start()", both)
        self.run_project(code=f"{app % ''}\n{CLIENT}")
        for side in ("Server", "Client"):
            wrapper = f"DifferentialPrivacy{side}SideFixedClipping"
            self.assert_refused(wrapper, f"start({wrapper}(FedAvg(), 1.0, 1.0, 3))")

    @unittest.skipUnless(NOISES, "the LocalDpMod of flwr 1.12 discards its noise")
    def test_the_servers_seed_does_not_fix_the_clients_noise(self):
        app = "app = ClientApp(lambda cid: Mine(), mods=[fl.client.mod.LocalDpMod(1.0, 1.0, 1.0, 1e-5)])"
        main = "numpy.random.seed(42)\nstart(FedAvg(evaluate_fn=lambda *_: numpy.random.seed(42)))"
        first, second = (self.run_project(main, app).answers for _ in range(2))
        for place in (0, 2):
            self.assertNotEqual(first[place][1]["values"].tolist(), second[place][1]["values"].tolist())

    def test_each_side_has_its_own_generators(self):
        draw = "import random\ndef draw(*_):\n    seen.calls.append((random.random(), numpy.random.rand()))\n"
        seed = "random.seed(3); numpy.random.seed(3)\n"
        main = f"{draw}{seed}start(FedAvg(evaluate_fn=draw))"
        fit = "Mine.fit = lambda _, arrays, config: draw() or (arrays, 1, {})\n" + CLIENT

        self.run_project(main, draw + fit)
        seeded, unseeded = self.seen.calls[::2], self.seen.calls[1::2]
        self.assertFalse({*numpy.ravel(seeded)} & {*numpy.ravel(unseeded)})
        self.run_project(main, draw + seed + fit)
        self.assertEqual((self.seen.calls[::2], self.seen.calls[1::2]), (seeded, seeded[:2]))

    def test_each_side_has_its_own_modules(self):
        task = "import multiprocessing\nmultiprocessing.set_start_method('spawn')\nnet = {'head': 0}"
        main = """
def evaluate(*_):
    from parts.task import net
    net["head"] -= 10
    seen.calls.append((net["head"], sys.argv[1:]))
start(FedAvg(evaluate_fn=evaluate))
"""
        client = """
import parts.task, pickle
def fit(self, parameters, config):
    from parts.task import net
    pickle.dumps(self)
    net["head"] += 1
    return [parameters[0] + parts.task.net["head"]], 7, {}
Mine.fit = fit
"""
        self.addCleanup(multiprocessing.set_start_method, None, force=True)
        node = self.run_project(main, client + CLIENT, files={"parts/task.py": task}, server_args="-s")
        self.assertEqual([node.answers[place][1]["values"][0] for place in (0, 2)], [1, 2])
        self.assertEqual(self.seen.calls, [(head, ["-s"]) for head in (-10, -20, -30)])

    def test_loads_a_library_that_is_installed_in_the_folder_once(self):
        files = {"deps/library.py": "import seen\nseen.calls.append(1)", "deps/library-1.dist-info/METADATA": ""}
        load = "import os\nsys.path.append(os.path.dirname(__file__) + '/deps')\nimport library\n"
        self.run_project(load + "start()", load + CLIENT, files=files)
        self.assertEqual(self.seen.calls, [1])

    def test_goes_on_without_an_evaluate_fn_that_fails(self):
        options = "evaluate_fn=lambda at, *_: open('central-test.csv') if at else (1.0, {})"
        with self.assertLogs("althing_node", "ERROR") as logs:
            node = self.run_project(subclass("seen.calls.append(at)", f"return {SUPER}", options=options))
        (logged,) = logs.output
        self.assertRegex(logged, "(?s)evaluate_fn failed.*Traceback.*central-test.csv")
        self.assertEqual((len(node.answers), self.seen.calls), (4, [1, 2]))
        self.assertEqual(self.seen.history.losses_centralized, [(0, 1)])

    def test_passes_only_the_configurations_of_the_functions(self):
        options = (
            "on_fit_config_fn=lambda at: {'lr': 2.0 / at, 'key': b'1'}, on_evaluate_config_fn=lambda at: {'r': at}"
        )
        node = self.run_project(f"start(FedProx(proximal_mu=1, {options}))")
        fits = [{"lr": lr, "key": b"1", "proximal_mu": 1} for lr in (2.0, 1.0)]
        self.assertEqual(repr(self.seen.configs), repr([fits[0], {"r": 1}, fits[1], {"r": 2}]))
        self.assertEqual(node.stated["configs"]["trainConfig"], {"lr": 2, "all-rounds-sha256": mock.ANY})
        self.assertNotIn("aggregation", node.stated["job"])

    def test_follows_the_submitters_server_arguments(self):
        main = "start(FedAvg(on_fit_config_fn=lambda at, words=sys.argv[1:]: {'words': ' '.join(words)}))"
        submitted = self.run_project(main, server_args="--lr 3").stated
        self.run_project(main, node=Node(submitted), server_args="--lr 4")
        self.assertEqual(self.seen.configs[0], {"words": "--lr 3"})

    @unittest.skipUnless(HAS_SERVER_FN, "needs server_fn")
    def test_follows_the_submitters_run_configuration(self):
        main = """
def server_fn(context):
    return ServerAppComponents(strategy=FedAvg(on_fit_config_fn=lambda at: dict(context.run_config)))
app = ServerApp(server_fn=server_fn)
"""
        components = 'components = { serverapp = "server:app", clientapp = "client:app" }'
        files = {"pyproject.toml": f"[tool.flwr.app]\n{components}\nconfig = {{ lr = 0.5 }}"}
        project = (main, "app = ClientApp(lambda context: Mine())")
        submitted = self.run_project(*project, files=files, overrides={"lr": 2}).stated
        submitted["configs"]["runConfig"]["lr"] = 2
        self.run_project(*project, node=Node(submitted), files=files, overrides={"lr": 0.1})
        self.assertEqual(repr(self.seen.configs[0]), "{'lr': 2.0}")

    def test_refuses_configurations_that_could_differ(self):
        function = "start(FedAvg(on_fit_config_fn=lambda at: {'x': %s}, evaluate_fn=lambda *_: seen.calls.append(1)))"
        self.assert_refused("different values for the same round", function % "numpy.random.rand()")
        self.assert_refused("a different configuration", function % "len(seen.calls)", at_start=False)

        main = "import os\n" + function % "os.environ['LATER'] if at == 2 else ''"
        with mock.patch.dict(os.environ, LATER="a"):
            submitted = self.run_project(main).stated
        with mock.patch.dict(os.environ, LATER="b"):
            self.assert_refused("differ from the submitter", main, node=Node(submitted), at_start=False)

    def test_lets_each_organization_name_its_own_folders(self):
        main = "import os\nstart(FedAvg(on_fit_config_fn=lambda at: {'path': f\"runs/{os.environ['NOW']}/{at}\"}))"
        with mock.patch.dict(os.environ, NOW="noon"):
            submitted = self.run_project(main).stated
        with mock.patch.dict(os.environ, NOW="night"):
            self.run_project(main, node=Node(submitted))
        self.assertEqual(self.seen.configs[2], {"path": "runs/night/2"})

    def test_passes_arguments_to_the_named_scripts(self):
        files = {"a.py": f"{HEAD}seen.calls.append(sys.argv[1:])\nstart()"}
        files["b.py"] = f"{HEAD}seen.calls.append(sys.argv[1:])\n{CLIENT}"
        overrides = parse_configs(['client.name="a b" client.fast=true client.slow=false', "server.lr=1e-7"])
        scripts = {"server": "a.py", "client": "b.py", "client_args": "--data 'my file'"}
        submitted = self.run_project(files=files, overrides=overrides, **scripts).stated
        self.assertEqual(self.seen.calls, [["--lr=1e-07"], ["--data", "my file", "--fast", "--name=a b"]])

        self.assert_refused("client arguments differ", node=Node(submitted), at_start=False)
        self.assert_refused("--run-config lr", overrides={"lr": 1})
        for name in ("absent.py", __file__):
            with self.assertRaisesRegex(AlthingError, "has no .*--client and --server"):
                self.run_project(server=name)
        for text in ("lr", "lr=fast", "absent.toml"):
            with self.assertRaisesRegex(AlthingError, "Cannot read the configuration"):
                parse_configs([text])

    def test_calls_evaluate_fn_once_with_each_global_model(self):
        main = "start(FedAvg(evaluate_fn=lambda at, arrays, _: (float(arrays[0][0]), {'twice': 2 * at, 'text': ''})))"
        for name, node, rounds in [
            ("whole", Node(), [0, 1, 2]),
            ("repeated", Node(requests=[("train", 1), ("train", 1), ("train", 2)]), [0, 1, 2]),
            ("restarted", Node(requests=REQUESTS[2:]), [1, 2]),
            ("stopped early", Node(requests=REQUESTS[:3], last=1, trainedRounds=1), [0, 1]),
            ("stopped while left out", Node(requests=REQUESTS[:1], last=1, trainedRounds=1), [0, 1]),
        ]:
            with self.subTest(name), mock.patch("althing_node.flower.metrics.log_scalar") as log_scalar:
                self.run_project(main, node=node)
                self.assertEqual(self.seen.history.losses_centralized, [(at, at) for at in rounds])
                self.assertEqual(self.seen.history.metrics_centralized["twice"], [(at, 2 * at) for at in rounds])
                log_scalar.assert_called_with("evaluate_fn/loss", rounds[-1], rounds[-1])
                self.assertEqual(log_scalar.call_count, 2 * len(rounds))
                self.assertNotIn("twice", str(node.answers))

    def test_reports_the_means_of_the_aggregation_functions_under_their_names(self):
        every = "lambda replies: {key: mean(replies, key) for key in replies[0][1]}"
        percent = "lambda replies: {'acc': 100 * mean(replies, 'acc'), 'top': mean(replies, 'acc')}"
        history = [[0, {"train_acc": 0.1, "train_loss": 4}], [1, {"loss": 3, "acc": 20}]]
        node = self.run_project(
            f"start(FedAvg(fit_metrics_aggregation_fn={every}, evaluate_metrics_aggregation_fn={percent}))",
            node=Node(history=history),
        )
        self.assertEqual(node.answers[0][0], {"weight": 7, "metric:train_loss": 0.25, "metric:train_acc": 0.75})
        self.assertEqual(node.answers[1][0], {"weight": 3, "metric:loss": 2, "metric:acc": 50, "metric:top": 0.5})
        found = self.seen.history
        self.assertEqual(found.metrics_distributed_fit, {"acc": [(1, 0.1)], "loss": [(1, 4)]})
        self.assertEqual((found.losses_distributed, found.metrics_distributed), ([(1, 3)], {"acc": [(1, 20)]}))

    def test_leaves_no_invented_value_among_the_projects_results(self):
        main = """
def average(replies):
    seen.calls.append(mean(replies, "acc"))
    with open(__file__ + ".csv", "a") as file:
        print(seen.calls, file=file)
    return {"acc": seen.calls[-1]}
start(FedAvg(evaluate_metrics_aggregation_fn=average))
import os
seen.calls.append(os.path.exists(__file__ + ".csv"))
"""
        self.assertEqual(self.run_project(main).answers[1][0]["metric:acc"], 0.5)
        self.assertEqual(self.seen.calls, [False])

    def test_leaves_no_invented_value_in_the_projects_logs(self):
        with tempfile.TemporaryDirectory() as folder:
            main = f"""
import logging, os
own, file = logging.Logger("own"), open("{folder}/open", "w")
own.addHandler(logging.FileHandler("{folder}/early"))
own.addHandler(logging.FileHandler("{folder}/late", delay=True))
def average(replies):
    own.error("invented")
    print("invented", file=file, flush=True)
    os.write(os.open("{folder}/raw", os.O_WRONLY | os.O_CREAT), b"invented")
    return {{"acc": mean(replies, "acc")}}
file.write("before ")
{AVERAGE}
own.error("real")
print("after", file=file, flush=True)
"""
            self.run_project(main)
            written = {one.name: one.read_text() for one in Path(folder).iterdir()}
        self.assertEqual(written, {"open": "before after\n", "early": "real\n", "late": "real\n"})

    def test_leaves_out_a_metric_that_is_no_weighted_mean(self):
        for replies in [
            "[(n, {'acc': min(m['acc'], 10)}) for n, m in replies]",
            "[(n, {'acc': min(m['acc'], 1e6)}) for n, m in replies]",
            "[(n, {'acc': abs(m['acc'])}) for n, m in replies]",
            "[(n, m) for n, m in replies if m['acc']]",
            "[(1, m) for _, m in replies]",
            "[max(replies, key=lambda one: one[1]['acc'])]",
            "[(n, m['acc'].split()) for n, m in replies]",
        ]:
            main = f"def average(replies):\n    return {{'acc': mean({replies}, 'acc')}}\n{AVERAGE}"
            with self.subTest(replies), self.assertLogs("althing_node", "WARNING") as logs:
                node = self.run_project(main, node=Node(history=[[2, {"loss": 1}]], evaluatedWeight=3))
                self.assertEqual(list(node.stated["job"]["training"]["metrics"]), ["loss"])
                self.assertEqual(self.seen.history.metrics_distributed, {})
                self.assertIn("evaluate_metrics_aggregation_fn is not called", logs.output[0])

    def test_follows_a_function_that_rounds_checks_or_looks_for_its_key(self):
        helper = "def score():\n    return dict(top=0.25)\n"
        helper += "def evaluate(*_):\n    return 2.0, 3, {'acc': 0.5, **score()}\nMine.evaluate = evaluate\n"
        for value, wanted in [
            ("round(mean(replies, 'acc'), 4)", 0.5),
            ("round(100 * mean(replies, 'acc'), 1)", 50),
            ("mean(replies, 'acc') if 0 <= first['acc'] <= 1 else 1 / 0", 0.5),
            ("mean(replies, 'accuracy' if 'accuracy' in first else 'acc')", 0.5),
            ("mean(replies, 'top' if 'top' in first else 'acc')", 0.25),
            ("mean([(n, {0: m.get('accuracy', m.get('acc'))}) for n, m in replies], 0)", 0.5),
        ]:
            with self.subTest(value):
                main = f"def average(replies):\n    first = replies[0][1]\n    return {{'accuracy': {value}}}\n"
                main += "def evaluate(*_):\n    return 0.0, {'accuracy': 1}\n"
                answers = self.run_project(main + AVERAGE, helper + CLIENT).answers
                self.assertEqual(answers[1][0]["metric:accuracy"], wanted)

    def test_fedavgm_follows_server_opt(self):
        for options, change, wanted in [
            ("", "server_momentum = 0.9", (1, 0)),
            ("server_momentum=0.9, server_learning_rate=2", "server_opt = False", (1, 0)),
            ("server_learning_rate=2", "server_momentum = 0.9", (2, 0.9)),
        ]:
            with self.subTest(change):
                main = f"one = FedAvgM(initial_parameters=initial, {options})\none.{change}\nstart(one)"
                training = self.run_project(main).stated["job"]["training"]
                self.assertEqual((training["serverLearningRate"], training["momentum"]), wanted)

    def test_keeps_an_evaluations_metric_apart_from_the_trainings(self):
        node = self.run_project("start(FedAvg(fit_metrics_aggregation_fn=lambda one: {'acc': mean(one, 'acc')}))")
        self.assertEqual([facts.get("metric:acc") for facts, _ in node.answers[:2]], [0.75, None])

    def test_runs_a_subclass_that_looks_at_the_aggregate(self):
        save = "seen.calls.append((at, parameters_to_ndarrays(%s)[0][0]))"
        for lines in [
            ("if not results:", "    return None, {}", f"model, rest = {SUPER}", save % "model", "return model, rest"),
            (f"pair = {SUPER}", save % "pair[0]", "return pair"),
            ("if failures and at:", "    return None, {}", f"pair = {SUPER}", save % "pair[0]", "return pair"),
            (f"model, _ = {SUPER}", "if model is not None:", "    " + save % "model", "    return model, {}"),
            (f"pair = {SUPER}", "model, _ = pair", save % "model", "return model, {}"),
        ]:
            with self.subTest(lines):
                self.run_project(subclass(*lines))
                self.assertEqual(self.seen.calls, [(1, 1), (2, 2)])

    def test_fails_if_a_subclass_leaves_the_mean_unlike_in_its_trial(self):
        lines = (f"model, rest = {SUPER}", "return (initial if seen.configs else model), rest")
        self.assert_refused("returned a different model in round 1", subclass(*lines), at_start=False)

    def test_seals_the_replies_if_the_trial_cannot_finish(self):
        lines = (f"pair = {SUPER}", "import os; os.system('true')", "results[0]", "return pair")
        with self.assertRaisesRegex(AlthingError, "reads the individual replies"):
            self.run_project(subclass(*lines))

    def test_refuses_by_name_at_the_start(self):
        for name, *project in [
            ("FedMedian", "start(FedMedian())"),
            ("DPFedAvgFixed", "start(DPFedAvgFixed(FedAvg(), 3, 1.0))"),
            ("fails on synthetic replies", subclass("return 1 / 0")),
            ("calls a client directly", subclass("results[0][0].get_properties(None, None)")),
            ("server Own", "start(server=type('Own', (Server,), {})(client_manager=SimpleClientManager()))"),
            ("manager Own", "start(client_manager=type('Own', (SimpleClientManager,), {})())"),
            ("dict as the server's config", "start_server(config={'num_rounds': 3})"),
            ("fraction_fit=0", "start(FedAvg(fraction_fit=0))"),
            ("start_simulation", "from flwr.simulation import start_simulation\nstart_simulation(num_clients=3)"),
            ("start_simulation", "fl.simulation.start_simulation(num_clients=3)"),
            ("no strategy", "pass"),
            ("starts no client", "start()", "pass"),
            ("start_client in the server", CLIENT),
            ("without initial_parameters", "start()", f"del Mine.get_parameters\n{CLIENT}"),
            ("not NumPy arrays", "start(FedAvg(initial_parameters=Parameters([b'a tree'], '')))"),
        ]:
            self.assert_refused(name, *project)

    def test_names_the_simulation_in_a_folder_without_the_two_scripts(self):
        with tempfile.TemporaryDirectory() as folder, self.assertRaisesRegex(AlthingError, "^start_simulation is not"):
            Path(folder, "main.py").write_text("fl.simulation.start_simulation(num_clients=3)")
            server.run_app("app", Path(folder), {}, {})

    def test_ends_a_script_that_reconnects_after_every_error(self):
        client = f"Mine.fit = lambda *_: 1 / 0\nfor _ in range(3):\n    try:\n        {CLIENT}\n"
        with self.assertRaises(ZeroDivisionError):
            self.run_project(code=client + "    except Exception:\n        pass")

    def test_says_which_options_the_job_replaces(self):
        with self.assertLogs("althing_node", "WARNING") as logs:
            options = "fraction_fit=0.5, fraction_evaluate=0, min_available_clients=3, accept_failures=False"
            stated = self.run_project(f"start(FedAvg({options}))", node=Node(requests=[])).stated
        for option in ("fraction_fit=0.5", "min_available_clients=3", "accept_failures=False"):
            self.assertIn(option, str(logs.output))
        self.assertEqual(stated["job"]["selection"], {"strategy": "poisson", "probability": 0.5})
        self.assertNotIn("evaluateConfig", stated["configs"])


if __name__ == "__main__":
    with contextlib.redirect_stdout(io.StringIO()):
        unittest.main()
