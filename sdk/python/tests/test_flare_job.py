"""Reads FLARE jobs without running them: what is refused by name, and which settings are taken."""

import importlib.util
import json
import os
import sys
import tempfile
import textwrap
import unittest
from pathlib import Path
from unittest import mock

from althing_node.errors import AlthingError
from althing_node.flare.job import project
from althing_node.flare.job.hocon import parse_hocon
from althing_node.flare.job.review import ModelCall
from althing_node.flare.job.settings import accept_review, choose_settings
from althing_node.flare.job.waivers import read_waivers

PROJECT = {
    "client.py": "import nvflare.client as flare\nimport model\nx.to(device, kind)\nexec('')",
    "model.py": "import torch\nclass Net(torch.nn.Module):\n    layer = dict(aggregator='mean')",
}
IMPORTS = """
from model import Net
from nvflare import FedJob
from nvflare.app_common.workflows.fedavg import FedAvg
from nvflare.job_config.script_runner import ScriptRunner
from nvflare.recipe import FedAvgRecipe, SimEnv
"""
RECIPE = IMPORTS + "plan = FedAvgRecipe(model=Net(), train_script='client.py', min_clients=2, num_rounds=3)\n"
JOB = IMPORTS + "job = FedJob()\njob.to(FedAvg(num_rounds=3), 'server')\njob.to_clients(ScriptRunner('client.py'))\n"
EXCLUDE = "nvflare.app_common.filters.ExcludeVars"
SERVER = """
# No braces, and no commas.
format_version = 2
net = "model.Net"
rounds: 4
task_result_filters = []
workflows = [
  {
    path = "nvflare.app_common.workflows.scatter_and_gather.ScatterAndGather"
    args { num_rounds = ${rounds}, start_round = 0 }
  }
]
components = [
  { path = "nvflare.app_opt.pt.file_model_persistor.PTFileModelPersistor", args.model.path = "{net}" }
  { name = InTimeAccumulateWeightedAggregator, args { aggregation_weights { site-1 = 1.0 } } } // By its short name.
]
"""


class Case(unittest.TestCase):
    def review(self, files, script="client.py", folder="."):
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.root = Path(temporary.name, "project")
        for path, text in {**PROJECT, **files}.items():
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
            (self.root / path).write_text(text if isinstance(text, str) else json.dumps(text))
        return project.review_project(self.root / script, [self.root / folder])

    def assert_named(self, names, files, **where):
        with self.subTest(files):
            self.assertEqual({one.name for one in self.review(files, **where).findings}, set(names.split()))


class PythonJobs(Case):
    def test_plain_fedavg_passes(self):
        for text in [
            RECIPE + "plan.execute(SimEnv(num_clients=2))\nraise SystemExit",
            RECIPE + "from nvflare.recipe import *\nadd_experiment_tracking(plan, 'tensorboard')\nprint(plan)",
            JOB + "job.to(Net(), 'server')\njob.to_server('notes.txt')\nx.to(device, torch.half)\nNet().eval()",
            IMPORTS + "shared = dict(min_clients=2, exclude_vars=None, aggregator=None)\nFedAvgRecipe(**shared)",
            JOB + "def runner():\n    return ScriptRunner('client.py')\nfor site in 'ab':\n    job.to(runner(), site)",
        ]:
            self.assert_named("", {"job.py": text})

    def test_any_usual_model_passes(self):
        for text in [
            "import torchvision\njob.to_server(torchvision.models.resnet18())",
            "from torchvision.models import ResNet\nclass Wide(ResNet): ...\njob.to_server(Wide())",
            "class Wide(Net): ...\njob.to_server(Wide().to('cpu'))",
            "net = Net()\nnet = net.cpu()\nnet = net.float()\njob.to_server(net)\npca = {'components': 3}",
        ]:
            self.assert_named("", {"job.py": JOB + text})
        self.assert_named("Wide", {"job.py": JOB + "import x\nclass Wide(Net, x.Krum): ...\njob.to_server(Wide())"})

    def test_jobs_that_commands_create_are_read(self):
        def notebook(source):
            return {"a.ipynb": {"cells": [{"cell_type": "code", "source": source}]}}

        self.assert_named("cyclic_pt", {"run.sh": "nvflare job create -j job \\\n  -w templates/cyclic_pt/ -sd ."})
        self.assert_named("sag_pt_he", notebook("! nvflare job create -force -w sag_pt_he"))
        self.assert_named("", {"run.sh": "# nvflare job create -w cyclic_pt\nnvflare job create -w sag_pt"})
        filters = f'task_result_filters = [{{ filters = [{{ path = "{EXCLUDE}" }}] }}]'
        self.assert_named("ExcludeVars", notebook(f"%%writefile job/config_fed_client.conf\n{filters}"))

    def test_filters_are_named_however_they_are_added(self):
        for text, names in {
            "from nvflare.app_common.filters import ExcludeVars as E\nplan.add_client_output_filter(E('a'))": None,
            "import nvflare.app_common.filters as f\njob.to(f.ExcludeVars('a'), 's', filter_type=kind)": None,
            f"import nvflare\njob.to_clients({EXCLUDE}('a'), **options)": None,
            "from nvflare.app_common.filters import *\nplan.add_server_input_filter(filter=ExcludeVars('a'))": None,
            f"plan.add_client_config({{'task_result_filters': ['{EXCLUDE}']}})": "ExcludeVars task_result_filters",
            "from guard import Noise\nfor site in 'ab':\n    job.to(Noise(), site, filter_type=1)": "Noise",
            "from nvflare.apis.dxo_filter import DXOFilter\nclass Mask(DXOFilter): ...": "Mask",
            "for one in chosen:\n    plan.add_client_output_filter(one)": "add_client_output_filter",
            "getattr(plan, 'add_client_output_filter')(chosen)": "add_client_output_filter getattr",
            "FedAvgRecipe(exclude_vars='head')": "exclude_vars",
            "kept = []\nkept.append('head')\nFedAvg(exclude_vars=kept)": "exclude_vars",
            "Plan = FedAvgRecipe\nPlan(**{'exclude_vars': 'head'})": "exclude_vars",
            "plan.exclude_vars = 'head'": "exclude_vars",
            "from nvflare.app_opt.pt import PTFileModelPersistor\nPTFileModelPersistor('head')": "exclude_vars",
            "FedJob(meta_props={'scope': 'private'})": "scope",
        }.items():
            self.assert_named(names or "ExcludeVars", {"job.py": RECIPE + JOB + text})

    def test_aggregators_and_workflows_are_named(self):
        for text, names in {
            "from nvflare.app_opt.pt.recipes import FedOptRecipe as FedAvgRecipe": "FedOptRecipe",
            "from nvflare.app_common.np.recipes.lr import FedAvgRecipe": "FedAvgRecipe",
            "from nvflare.app_common.workflows import cyclic\njob.to_server(cyclic.Cyclic())": "Cyclic",
            "class Median(FedAvg): ...\njob.to(Median(), 'server')": "Median",
            "from robust import Krum\nFedAvgRecipe(aggregator=Krum())": "Krum",
            "from robust import Rounds\nserver = FedAvg() if plain else Rounds()\njob.to(server, 'server')": "Rounds",
            "FedAvgRecipe(aggregation_weights={'site-1': 2})": "aggregation_weights",
            "FedAvg.aggregate_fn = staticmethod(median)": "aggregate_fn",
            "FedAvg(fedprox_mu=0.1, start_round=4)": "fedprox_mu start_round",
            "from nvflare.recipe import add_cross_site_evaluation as add\nadd(plan)": "add_cross_site_evaluation",
        }.items():
            self.assert_named(names, {"job.py": RECIPE + JOB + text})

    def test_what_cannot_be_determined_is_refused(self):
        for text, names in {
            "FedAvgRecipe(**json.load(file))": "FedAvgRecipe",
            "options = {}\noptions.update(other)\nFedAvgRecipe(**options)": "options",
            "FedAvgRecipe(newer_option=True)": "newer_option",
            "plan.newer_method()": "newer_method",
            "partial(FedAvgRecipe, **options)()": "FedAvgRecipe",
            "def add(part):\n    job.to(part, 'server')": "part",
            "from policies import harden\nharden(plan)": "harden",
            "import policies\npolicies.build().execute(SimEnv())": "build",
            "import importlib\nimportlib.import_module(name)": "import_module",
            "from nvflare.app_common import filters\ngetattr(filters, name)": "filters",
            "exec(text)": "exec",
            "def broken(:": "job.py",
        }.items():
            self.assert_named(names, {"job.py": RECIPE + JOB + text})

    def test_other_files_and_helper_modules_are_read(self):
        importing = "from nvflare.app_common.filters import SVTPrivacy"
        self.assert_named("SVTPrivacy", {"jobs/private/run.py": importing})
        self.assert_named("SVTPrivacy", {"a.ipynb": {"cells": [{"cell_type": "code", "source": ["!ls\n", importing]}]}})
        helper = "import guard\ndef secure(plan):\n    plan.add_client_output_filter(guard.Noise())"
        self.assert_named("Noise", {"tools.py": helper})
        passing = {"parts/__init__.py": "from nvflare.recipe import FedAvgRecipe as Plan"}
        self.assert_named("exclude_vars", {**passing, "run.py": "import parts\nparts.Plan(exclude_vars='head')"})
        self.assert_named("Krum", {"job.py": JOB + "import more", "more.py": "import x\njob.to(x.Krum(), 'server')"})
        self.assert_named("", {".venv/lib/filters.py": importing, "old.py": "print 'Python 2'", "a.py": "import a"})

    def test_a_job_above_the_script_is_read(self):
        job = RECIPE.replace("client.py", "src/client.py") + "plan.exclude_vars = 'head'"
        where = {"script": "src/client.py", "folder": "src"}
        self.assert_named("exclude_vars", {"src/client.py": "", "run.py": job}, **where)
        self.assert_named("", {"src/client.py": "", "run.py": job.replace("src/", "other/")}, **where)

    def test_a_switch_excuses_an_evaluation_but_no_filter(self):
        text = RECIPE + textwrap.dedent("""
            import nvflare.recipe
            parser.add_argument("--more", action="store_true")
            args = parser.parse_args()
            if args.more:
                nvflare.recipe.add_cross_site_evaluation(plan)
                plan.add_client_output_filter(Noise())
        """)
        review = self.review({"job.py": text})
        self.assertEqual([one.name for one in review.findings], ["add_client_output_filter"])
        self.assertIn("add_cross_site_evaluation (job.py:13) is off", review.notices[0])

    def test_a_file_past_the_limit_is_refused(self):
        with mock.patch.object(project, "MAX_FILE_MIB", 2**-10):
            self.assert_named("", {"job.py": "#" * 1024, "records.json": " " * 1025})
            self.assert_named("job.py", {"job.py": "#" * 1025})


class Configurations(Case):
    def test_plain_fedavg_and_other_files_pass(self):
        self.assert_named("", {"config_fed_server.conf": SERVER, "ci.yml": "workflows: [a]", "data.json": "{"})

    def test_parts_are_named(self):
        for (old, new), names in {
            ("filters = []", f"filters = [{{ tasks = [train], filters = [{{ path = {EXCLUDE} }}] }}]"): "ExcludeVars",
            ("filters = []", "filters += { filters = [{ name = SVTPrivacy }] }"): "SVTPrivacy",
            ("filters = []", "filters = ${shared}"): "task_result_filters",
            ("scatter_and_gather.ScatterAndGather", "cyclic.Cyclic"): "Cyclic",
            ("nvflare.app_common.workflows.scatter_and_gather", "custom"): "ScatterAndGather",
            ("name = InTimeAccumulateWeightedAggregator", "path = own.Median"): "Median",
            ("name = InTimeAccumulateWeightedAggregator", 'path = "{chosen}"'): "components",
            ("site-1 = 1.0", "site-1 = 2"): "aggregation_weights",
            ("args { agg", "args { weigh_by_local_iter = false, exclude_vars = head, agg"): (
                "weigh_by_local_iter exclude_vars"
            ),
            ("start_round = 0", "aggregator { path = own.Median }"): "Median",
            ("rounds: 4", 'include "more.conf"'): "server.conf",
            ("rounds: 4", "a = " + "[" * 5000): "server.conf",
        }.items():
            self.assert_named(names, {"server.conf": SERVER.replace(old, new)})

    def test_a_sites_privacy_policy_and_a_jobs_scope_are_named(self):
        policy = {"scopes": [{"name": "private", "task_result_filters": [{"path": EXCLUDE, "args": {}}]}]}
        self.assert_named("ExcludeVars", {"local/privacy.json": policy})
        self.assert_named("", {"local/privacy.json.sample": policy})
        self.assert_named("scope", {"meta.json": {"deploy_map": {}, "scope": "private"}})

    def test_the_apps_of_an_exported_job_are_read(self):
        files = {
            "meta.json": {"deploy_map": {}},
            "site/custom/client.py": "",
            "server/config/config_fed_server.json": {"task_data_filters": [{"filters": [{"path": "own.Noise"}]}]},
        }
        self.assert_named("Noise", files, script="site/custom/client.py", folder="site/custom")

    def test_yaml_is_refused_without_its_parser(self):
        with mock.patch.dict(sys.modules, yaml=None):
            (finding,) = self.review({"config_fed_client.yml": "executors: []"}).findings
        self.assertIn("pyyaml is not installed", finding.reason)

    @unittest.skipUnless(importlib.util.find_spec("yaml"), "needs PyYAML")
    def test_yaml(self):
        doubling = "a0: &a0 [{}]\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}, *a{n}]\n" for n in range(60))
        text = f"{doubling}task_result_filters:\n- filters:\n  - path: {EXCLUDE}\n"
        self.assert_named("ExcludeVars", {"config_fed_client.yml": text})
        self.assert_named("config_fed_client.yml", {"config_fed_client.yml": "a: !!python/name:os.system"})

    def test_hocon(self):
        document = {"a": [1, -2.5e3, True, None, {"b": 'é\n"#//'}], "c.d": {}}
        self.assertEqual(parse_hocon(json.dumps(document, indent=1)), document)
        text = 'a.b = 1\na { c: two words # no\n d = """x"y""" }\nu = grpc://h:1\nl = [1]\nl += "2"'
        expected = {"a": {"b": 1, "c": "two words", "d": 'x"y'}, "u": "grpc://h:1", "l": [1, "2"]}
        self.assertEqual(parse_hocon(text), expected)
        for broken in ("{", "a", "a = [1", "a = 1 }", "{} {}", 'a = "b', "a = [1] [2]", "a = ${b} { c = 1 }"):
            with self.subTest(broken), self.assertRaises(ValueError):
                parse_hocon(broken)


class Waivers(Case):
    def test_each_name_needs_its_own(self):
        review = self.review({"job.py": RECIPE + f"import nvflare\n{EXCLUDE}()\nFedAvg(start_round=1)"})
        with self.assertRaisesRegex(AlthingError, r"(?s)start_round \(job.py:10\).*: --waive=start_round$") as caught:
            accept_review(review, ["ExcludeVars"])
        self.assertEqual(caught.exception.code, "trainer.flare_unsupported")
        with self.assertLogs("althing_node") as logs:
            accept_review(review, ["ExcludeVars", "start_round"])
        self.assertIn("ExcludeVars (job.py:9) is waived", "".join(logs.output))

    def test_the_variable_names_the_trainer(self):
        with mock.patch.dict(os.environ, ALTHING_FLARE_WAIVE="net:A, other:B,C,net:job.py"):
            self.assertEqual(read_waivers("net"), {"A", "job.py"})


class Settings(Case):
    def choose(self, files, model=None, arguments=()):
        with self.assertLogs("althing_node") as self.logs:
            chosen = choose_settings(self.review(files), "client.py", model, arguments)
        return chosen.rounds, chosen.model, list(chosen.arguments)

    def test_literals_and_the_defaults_of_options(self):
        text = IMPORTS + textwrap.dedent("""
            from settings import EPOCHS
            def parse():
                parser.add_argument("--num-rounds", type=int, default=7)
                return parser.parse_args()
            args = parse()
            FedAvgRecipe(model=Net(3, depth=[1]), num_rounds=args.num_rounds, train_script="client.py",
                         train_args=f"--epochs {EPOCHS} --name 'a b'")
            FedAvgRecipe(num_rounds=9, train_script="other.py")
        """)
        files = {"job.py": text, "settings.py": "EPOCHS = 2"}
        chosen = self.choose(files)
        model = ModelCall("model:Net", self.root, (3,), {"depth": [1]})
        self.assertEqual(chosen, (7, model, ["--epochs", "2", "--name", "a b"]))
        self.assertEqual(self.choose(files, "own:build", ["--lr=1"]), (7, ModelCall("own:build"), ["--lr=1"]))

    def test_a_configuration(self):
        executor = {"name": "ClientAPIExecutor", "args": {"command": "python3 -u custom/{script} --lr 0.1"}}
        client = {"script": "client.py", "executors": [{"executor": executor}]}
        chosen = self.choose({"config_fed_server.conf": SERVER, "config_fed_client.json": client})
        self.assertEqual(chosen, (4, ModelCall("model:Net", self.root), ["--lr", "0.1"]))

    def test_computed_values_are_not_guessed(self):
        text = IMPORTS + textwrap.dedent("""
            rounds, options = 3, "--fast"
            options += " --more"
            net = Net()
            net.load_state_dict(saved)
            FedAvgRecipe(model=net, num_rounds=rounds * 2, train_script="client.py", train_args=options)
        """)
        self.assertEqual(self.choose({"job.py": text}, "model:Net"), (5, ModelCall("model:Net"), []))
        self.assertRegex("".join(self.logs.output), "not one literal number.*are not literal")
        with self.assertRaisesRegex(AlthingError, "not literal. Name a class"):
            self.choose({"job.py": text})
        self.assertEqual(self.choose({"job.py": RECIPE + "FedAvg(num_rounds=4)"})[0], 5)
