"""What the adapter takes from a project's job, which server code passes its trial, and what is refused by name."""

import json
import os
import tempfile
import textwrap
import unittest
from pathlib import Path
from unittest import mock

import numpy
import torch
from adapter_cases import HEAD, LOOP, Case
from althing_node.errors import AlthingError
from local_node import LocalNode, requests

IMPORTS = """
import argparse, builtins, numpy, sys
from model import Net
from nvflare import FedJob, FilterType
from nvflare.apis.dxo_filter import DXOFilter
from nvflare.app_common.abstract.fl_model import FLModel
from nvflare.app_common.aggregators.model_aggregator import ModelAggregator
from nvflare.app_common.filters import ExcludeVars, PercentilePrivacy, SVTPrivacy
from nvflare.app_common.workflows.base_fedavg import BaseFedAvg
from nvflare.app_common.workflows.fedavg import FedAvg
from nvflare.app_opt.pt.recipes import FedOptRecipe, FedProxRecipe, ScaffoldRecipe
from nvflare.job_config.script_runner import ScriptRunner
from nvflare.recipe import *
def build(recipe=FedAvgRecipe, **options):
    return recipe(**{"model": Net(), "train_script": "client.py", "min_clients": 2, "num_rounds": 3, **options})
def control(controller):
    job = FedJob()
    job.to_server(controller)
    job.to_clients(ScriptRunner("client.py"))
    return job
"""
TWO_TENSORS = "import numpy\ndef Net():\n    return {'w': numpy.zeros(2, 'f4'), 'head': numpy.zeros(1, 'f4')}\n"
ADDS_ONE = """
    while flare.is_running():
        got = flare.receive()
        seen.append(got.params["head"].item())
        flare.send(flare.FLModel(params={name: one + 1 for name, one in got.params.items()}))
"""
AGGREGATOR = """
class Own(ModelAggregator):
    velocity, results = 0, []
    def reset_stats(self):
        self.results = []
    def accept_model(self, model):
        self.results.append(model)
    def aggregate_model(self):
        updates = numpy.array([one.params["w"] for one in self.results])
        steps = [one.meta["NUM_STEPS_CURRENT_ROUND"] for one in self.results]
        mean, round = numpy.average(updates, 0, steps), self.results[0].current_round
        norms, metrics = numpy.linalg.norm(updates, axis=1), numpy.array([one.metrics["w"] for one in self.results])
        def keep(kept, otherwise):
            return numpy.average(updates, 0, kept * steps) if kept.any() else otherwise
        RULE
        return FLModel(self.results[0].params_type, {"w": mean})
build(aggregator=Own(), params_transfer_type="DIFF", num_rounds=9)
"""
CONTROLLER = """
class Own(BaseFedAvg):
    def run(self):
        model, local = FLModel(params=Net()), 0
        for round in range(self.start_round, self.start_round + self.num_rounds):
            model.meta["rate"] = 0.5**round
            results = self.send_model_and_wait(targets=self.sample_clients(), data=model)
            model = self.update_model(model, self.aggregate(results))
            RULE
controller = Own(num_rounds=3)
controller.model = Net()
control(controller)
"""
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
  { id = aggregator, name = InTimeAccumulateWeightedAggregator, args { aggregation_weights { site-1 = 1.0 } } }
]
"""
CLIENT = {
    "script": "client.py",
    "executors": [{"executor": {"name": "PTClientAPILauncherExecutor", "args": {"launcher_id": "launcher"}}}],
    "components": [{"name": "SubprocessLauncher", "args": {"script": "python3 -u custom/{script} --at {SITE_NAME}"}}],
}
EXCLUDE, NOISE = "nvflare.app_common.filters.ExcludeVars", "nvflare.app_common.filters.SVTPrivacy"


class JobCase(Case):
    def setUp(self):
        self.directory = self.enterContext(tempfile.TemporaryDirectory())
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.directory)

    def run_job(self, job, script=LOOP, files=(), **options):
        files = {**({} if job is None else {"job.py": IMPORTS + textwrap.dedent(job)}), **dict(files)}
        options = {"model": None, "directory": self.directory, **options}
        return self.run_script(script, files=files, **options)

    def assert_refused(self, words, job, **options):
        with self.subTest(job or options):
            with self.assertRaisesRegex(AlthingError, words):
                self.run_job(job, **options)
            self.assertIsNone(self.node.client)


class Settings(JobCase):
    def test_computed_values_and_the_branch_that_is_taken(self):
        job = """
            parser = argparse.ArgumentParser()
            parser.add_argument("--half", type=int, default=2)
            half = parser.parse_args().half
            plan = build(ScaffoldRecipe) if half > 9 else build(num_rounds=2 * half, train_args=f"--lr {1 / half}")
            add_experiment_tracking(plan, "tensorboard")
            plan.execute(SimEnv(num_clients=2))
            raise SystemExit("The job has been started.")
        """
        script = "seen += sys.argv[1:]\n" + LOOP
        for options, rounds, arguments in [
            ({}, 4, ["--lr", "0.5"]),
            ({"arguments": ["--own"]}, 4, ["--own"]),
            ({"script_path": "job.py", "arguments": ["--half=4"], "added": ["-x"]}, 8, ["--lr", "0.25", "-x"]),
            ({"script_path": ""}, 4, ["--lr", "0.5"]),
        ]:
            node = self.run_job(job, script, **options)
            self.assertEqual((node.training["rounds"], self.seen), (rounds, arguments))
            self.assertEqual(node.parameters.tolist(), [3, 3])
        self.assert_refused("ScaffoldRecipe .job.py:", job, script_path="", arguments=["--half=10"])

    def test_a_script_with_its_own_model_keeps_its_defaults_and_needs_no_persistor(self):
        job = """
            class Own(PTFileModelPersistor):
                def save_model(self): ...
            build(train_args="--data /server", model_persistor=Own(model=Net()))
        """
        self.assert_refused("--waive=Own", job)
        with self.assertLogs("althing_node", "WARNING") as logs:
            self.run_job(job, "seen += sys.argv[1:]\n" + LOOP, model="model:Net")
        self.assertEqual(self.seen, [])
        self.assertIn("does not get the job's arguments: --data /server", "".join(logs.output))

    def test_each_site_gets_its_own_arguments(self):
        job = "set_per_site_config(build(), {'a': {'train_args': '-a'}, 'b': {'train_args': 'OTHER'}})"
        self.run_job(job, "seen += sys.argv[1:]\n" + LOOP, site="b")
        self.assertEqual(self.seen, ["OTHER"])
        self.assert_refused("sites a, b differ.*site-2 is not one of them", job)
        self.run_job(job.replace("OTHER", "-a"), "seen += sys.argv[1:]\n" + LOOP)
        self.assertEqual(self.seen, ["-a"])

    def test_several_jobs_need_a_choice(self):
        files = {"private.py": IMPORTS + "build(num_rounds=7).execute(SimEnv())"}
        self.assert_refused("several FLARE jobs: job.py, private.py", "build().execute(SimEnv())", files=files)
        self.assertEqual(self.run_job("build()", files=files, script_path="private.py").training["rounds"], 7)

    def test_a_checkpoint_is_the_first_model(self):
        numpy.save("first.npy", numpy.float32([5, 6]))
        script = LOOP.replace("'w'", "'numpy_key'")
        self.assertEqual(
            self.run_job("build(model=None, initial_ckpt='first.npy')", script).parameters.tolist(), [8, 9]
        )
        self.assert_refused("initial_ckpt.*absent.npy was not found", "build(initial_ckpt='absent.npy')")
        self.assertEqual(
            self.run_job("build(initial_ckpt='absent.npy')", model="model:Net").parameters.tolist(), [3, 3]
        )

    def test_settings_in_place_of_a_first_model(self):
        script = """
            while flare.is_running():
                got = flare.receive().params
                seen.append(sorted(got))
                flare.send(flare.FLModel(params={"coef": got.get("coef", numpy.zeros(got.get("width", 0))) + 1}))
        """
        node = self.run_job("build(SklearnFedAvgRecipe, model=None, model_params={'width': 3})", script)
        self.assertEqual((node.parameters.tolist(), self.seen), ([3, 3, 3], [["width"], ["width"], ["coef"], ["coef"]]))

    def test_participants_must_agree_on_fedprox(self):
        script = LOOP + "    seen.append(got.meta.get('fedprox_mu'))"
        bases = {self.run_job(job, script).client.base for job in ("build()", "build(FedProxRecipe, fedprox_mu=0.5)")}
        self.assertEqual(self.seen, [0.5] * 3)
        self.assertEqual(len({*bases, self.run_job("build(FedProxRecipe)").client.base}), 3)


class Refusals(JobCase):
    def test_parts_are_named(self):
        for job, name in {
            "build().add_client_output_filter(SVTPrivacy())": "SVTPrivacy",
            "build().add_client_input_filter(ExcludeVars('w'))": "ExcludeVars",
            "class Mask(DXOFilter): ...\nbuild().add_server_input_filter(Mask(None, None))": "Mask",
            "class Mask(SVTPrivacy): ...\nbuild().add_client_output_filter(Mask())": "Mask",
            "job = control(FedAvg(model=Net()))\njob.export_job('.')\n"
            "job.to(SVTPrivacy(), 'site-1', filter_type=FilterType.TASK_RESULT)\njob.simulator_run('.')": "SVTPrivacy",
            "build().add_client_config({'task_result_filters': [1]})": "task_result_filters",
            "from nvflare.apis.job_def import JobMetaKey as Key\nset_recipe_meta(build(), Key.SCOPE, 'a')": "scope",
            "FedJob(meta_props={'scope': 'private'})": "scope",
            "from nvflare.app_common.np.recipes.lr import FedAvgRecipe as Newton\nbuild(Newton)": "FedAvgRecipe",
            "from nvflare.app_common.workflows import cyclic\ncontrol(cyclic.Cyclic())": "Cyclic",
            "from nvflare.app_common.aggregators import Collector\nbuild(aggregator=Collector())": "Collector",
            "class Own(FedAvg):\n    def _process_result(self): ...\ncontrol(Own())": "Own",
            "build(aggregation_weights={'site-1': 2})": "aggregation_weights",
            "control(FedAvg(start_round=4))": "start_round",
            "build(newer_option=True)": "newer_option",
            "build().newer_method()": "newer_method",
            "from nvflare.recipe import add_privacy\nadd_privacy(build())": "add_privacy",
            "build(), build()": "job.py",
            "1 / 0": "job.py",
        }.items():
            with mock.patch("sys.stderr"):
                self.assert_refused(rf"(?s)\n  {name} \(.*--waive={name} .*name:{name}", job)

    def test_a_waived_part_does_not_run(self):
        job = "build(ScaffoldRecipe).add_client_output_filter(SVTPrivacy())"
        with mock.patch.dict(os.environ, ALTHING_FLARE_WAIVE="other:ScaffoldRecipe, name:SVTPrivacy"):
            self.assert_refused("add --waive=ScaffoldRecipe before", job)
            with self.assertLogs("althing_node") as logs:
                self.assertEqual(self.run_job(job, waived=["ScaffoldRecipe"]).parameters.tolist(), [3, 3])
        self.assertRegex("".join(logs.output), r"SVTPrivacy \(job.py:\d+\) is waived")
        self.assertEqual(self.run_job("1 / 0", waived=["job.py"], model="model:Net").training["rounds"], 5)

    def test_a_script_with_its_own_model_does_without_a_plain_job_that_fails(self):
        job = "from nvflare.recipe import FedAvgRecipe\nopen('absent')\nFedAvgRecipe(num_rounds=2)"
        self.assertEqual(self.run_job(None, files={"job.py": job}, model="model:Net").training["rounds"], 5)
        with mock.patch("sys.stderr"):
            files = {"job.py": job.replace("num_rounds=2", "exclude_vars='w'")}
            self.assert_refused("--waive=job.py", None, files=files, model="model:Net")

    def test_jobs_that_are_not_run_must_be_plain(self):
        policy = json.dumps({"scopes": [{"task_result_filters": [{"path": NOISE}]}]})
        self.assert_refused("SVTPrivacy .privacy.json", "build()", files={"local/privacy.json": policy})
        self.assert_refused("scope .meta.json", "build()", files={"a/meta.json": '{"deploy_map": {}, "scope": "b"}'})
        self.assert_refused("run.sh", None, files={"run.sh": "nvflare job create -j job \\\n  -w cyclic_pt -sd ."})
        self.assert_refused("a.ipynb", None, files={"a.ipynb": "import nvflare; plan.add_client_output_filter(f)"})
        self.run_job(None, files={"run.sh": "nvflare job create -w sag_pt"}, model="model:Net")

    def test_a_module_above_the_job_is_pointed_out(self):
        files = {"jobs/a/job.py": IMPORTS.replace("from model", "from own.net") + "build()", "own/net.py": ""}
        self.assert_refused(r"imports own, which is in (.*). Add --folder=\1 ", None, files=files, script_path="jobs/a")

    def test_the_whole_approved_folder_is_read(self):
        for path, text in {
            "trainers/name.folder": f"{self.directory}/project",
            "project/jobs/private.py": "from nvflare.recipe import CyclicRecipe\nCyclicRecipe()",
            "project/src/client.py": HEAD + LOOP,
        }.items():
            Path(path).parent.mkdir(parents=True)
            Path(path).write_text(text)
        with self.assertRaisesRegex(AlthingError, "CyclicRecipe .private.py:2"):
            LocalNode([]).run(Path("project").absolute(), script_path="src/client.py", directory=self.directory)


class Configurations(JobCase):
    def configure(self, server):
        return {"config/config_fed_server.conf": server, "config/config_fed_client.json": json.dumps(CLIENT)}

    def test_settings_and_exclusions_are_taken(self):
        server = SERVER.replace("args { agg", "args { exclude_vars = head, agg")
        files = {**self.configure(server), "model.py": TWO_TENSORS}
        node = self.run_job(None, "seen += sys.argv[1:]\n" + LOOP, files, script_path="")
        self.assertEqual((node.training["rounds"], node.client.layout), (4, [("w", (2,))]))
        self.assertEqual(self.seen, ["--at", "site-2"])

    def test_parts_are_named(self):
        for (old, new), name in {
            ("filters = []", f"filters = [{{ tasks = [train], filters = [{{ path = {NOISE} }}] }}]"): "SVTPrivacy",
            ("filters = []", "filters += { filters = [{ name = SVTPrivacy }] }"): "SVTPrivacy",
            ("filters = []", "filters = ${shared}"): "task_result_filters",
            ("scatter_and_gather.ScatterAndGather", "cyclic.Cyclic"): "Cyclic",
            ("name = InTimeAccumulateWeightedAggregator", "path = absent.Median"): "Median",
            ("site-1 = 1.0", "site-1 = 2"): "aggregation_weights",
            ("args { agg", "args { weigh_by_local_iter = false, agg"): "weigh_by_local_iter",
            ("rounds: 4", 'include "more.conf"'): "config_fed_server.conf",
            ("rounds: 4", "a = " + "[" * 5000): "config_fed_server.conf",
        }.items():
            self.assert_refused(f"--waive={name} ", None, files=self.configure(SERVER.replace(old, new)))

    def test_each_site_gets_its_own_app(self):
        def configure(arguments, filters):
            runner = {
                "name": "ClientAPIExecutor",
                "args": {"task_script_path": "client.py", "task_script_args": arguments},
            }
            return json.dumps({"executors": [{"executor": runner}], "task_result_filters": filters})

        excludes = [{"tasks": ["train"], "filters": [{"path": EXCLUDE, "args": {"exclude_vars": ["head"]}}]}]
        files = {
            "meta.json": json.dumps({"deploy_map": {"main": ["server"], "a": ["site-1"], "b": ["site-2"]}}),
            "main/config/config_fed_server.conf": SERVER,
            "a/config/config_fed_client.json": configure("-a", []),
            "b/config/config_fed_client.json": configure("-b", excludes),
            **{f"{app}/custom/client.py": f"{HEAD}seen += ['{app}', *sys.argv[1:]]\n{LOOP}" for app in "ab"},
            "model.py": TWO_TENSORS,
        }
        node = self.run_job(None, files=files, script_path="")
        self.assertEqual((node.client.layout, self.seen), ([("w", (2,))], ["b", "-b"]))
        self.assert_refused("apps a, b.*assigns none of them to ward", None, files=files, script_path="", site="ward")

    def test_sites_differ_in_a_list_of_excluded_tensors(self):
        job = """
            plan = build()
            plan.add_client_output_filter(ExcludeVars(["head"]), clients=["a"])
            plan.add_client_output_filter(ExcludeVars(["w"]), clients=["b"])
        """
        self.assert_refused("sites a, b differ", job, files={"model.py": TWO_TENSORS})

    def test_the_apps_of_an_exported_job_are_read(self):
        files = {
            "job/meta.json": json.dumps({"scope": "private"}),
            "job/site/custom/client.py": HEAD + LOOP,
            "job/server/config/config_fed_server.yml": f"task_data_filters:\n- filters:\n  - path: {EXCLUDE}\n",
        }
        self.assert_refused(
            "--waive=ExcludeVars --waive=scope|--waive=scope --waive=ExcludeVars",
            None,
            files=files,
            script_path="job/site/custom/client.py",
        )


class Filters(JobCase):
    def run_two(self, job, **options):
        return self.run_job(job, ADDS_ONE, {"model.py": TWO_TENSORS}, **options)

    def test_excluded_tensors_stay_however_they_are_named(self):
        own = """
            class Own(DXOFilter):
                def process_dxo(self, dxo, shareable, fl_ctx):
                    del dxo.data["head"]
                    return dxo
            build().add_client_output_filter(Own(None, None), tasks=["train"])
        """
        for number, job in enumerate(
            [
                "build(exclude_vars='^he')",
                "build().add_client_output_filter(ExcludeVars(['head']))",
                "build().add_server_input_filter(ExcludeVars('head'))",
                own,
            ]
        ):
            with self.subTest(job):
                node = self.run_two(job, asked=requests(3, job=f"job-{number}"))
                self.assertEqual((node.client.layout, node.parameters.tolist()), ([("w", (2,))], [3, 3]))
                self.assertEqual(self.seen, [0, 1, 2])

    def test_they_survive_a_restart_and_a_repeated_round_but_not_their_job(self):
        job = "build(exclude_vars='head')"
        self.run_two(job, asked=requests(4, trained=2))
        self.run_two(job, asked=[*requests(4)[1:], *requests(1, job="job-2")])
        self.assertEqual(self.seen, [1, 2, 3, 0])
        self.assertEqual(numpy.load("trainers/name.local/job-1.npz")["after/head"], 4)

    def test_with_differences_the_script_gets_their_first_values_as_in_flare(self):
        node = self.run_two("build(exclude_vars='head', params_transfer_type='DIFF')")
        self.assertEqual((self.seen, node.parameters.tolist()), ([0, 0, 0], [3, 3]))

    def test_percentile_privacy_zeroes_and_clips_each_steps_change(self):
        script = """
            flare.receive()
            meta = {"NUM_STEPS_CURRENT_ROUND": 2}
            flare.send(flare.FLModel(params={"w": numpy.float32([1, -9]), "head": numpy.float32([3])}, meta=meta))
        """
        job = "build().add_client_output_filter(PercentilePrivacy(percentile=50, gamma=2))"
        node = self.run_job(job, script, {"model.py": TWO_TENSORS}, asked=requests(1))
        self.assertEqual(node.parameters.tolist(), [0, -4, 3])

    def test_a_projects_filter_runs_on_each_result(self):
        job = """
            class Own(DXOFilter):
                def process_dxo(self, dxo, shareable, fl_ctx):
                    dxo.data = RULE
            build(params_transfer_type="DIFF").add_client_output_filter(Own(None, None))
        """
        node = self.run_two(job.replace("RULE", "{name: one.clip(0, 0.25) for name, one in dxo.data.items()}"))
        self.assertEqual(node.parameters.tolist(), [0.75] * 3)
        with self.assertRaisesRegex(AlthingError, "Own is not supported. It renames"):
            self.run_two(job.replace("RULE", "{'other': dxo.data['w']}"))
        with self.assertRaisesRegex(AlthingError, "removes head only from some results"):
            self.run_two(job.replace("RULE", "{n: one for n, one in dxo.data.items() if n == 'w' or one.any()}"))
        self.assertEqual(self.node.answers, [])


class ServerCode(JobCase):
    def test_an_aggregator_that_saves_runs_only_on_real_means(self):
        node = self.run_job(AGGREGATOR.replace("RULE", "with open('saved', 'a') as file: print(mean[0], file=file)"))
        self.assertEqual((node.parameters.tolist(), node.training["serverStep"]), ([3, 3], {"memory": 0}))
        self.assertEqual(Path("saved").read_text(), "1.0\n" * 3)

    def test_whatever_needs_individual_updates_is_refused(self):
        for rule in [
            "mean = numpy.median(updates, 0)",
            "mean = updates.mean(0)",
            "mean = updates[0]",
            "mean = 1e-4 * numpy.median(updates, 0)",
            "cut = int(0.05 * len(updates)); mean = numpy.sort(updates, 0)[cut:-cut].mean(0) if cut else mean",
            "mean = numpy.average(updates.clip(-4, 4), 0, steps)",
            "mean = numpy.average(updates, 0, [one.meta.get('rows', n) for one, n in zip(self.results, steps)])",
            "mean = numpy.average(updates, 0, [one.metrics['w'] * n for one, n in zip(self.results, steps)])",
            "mean = numpy.median(updates, 0) if round == 8 else mean",
            "mean = numpy.average(updates, 0, numpy.minimum(steps, 5000))",
            "mean = numpy.average(updates / numpy.maximum(1, norms / 1000)[:, None], 0, steps)",
            "mean = keep(norms < 0.1, 0 * mean)",
            "mean = keep(norms < 500, mean)",
            "mean = keep(metrics >= 0.6, mean)",
            "mean = keep(metrics >= 0.05, mean)",
            "mean = keep(metrics < 2, mean)",
            "mean = numpy.dot(steps, updates) / numpy.maximum(1e-9, numpy.dot(steps, updates != 0))",
        ]:
            self.assert_refused("Own, which needs individual updates", AGGREGATOR.replace("RULE", rule))

    def test_weights_by_name_are_refused_at_the_site_that_has_one(self):
        weights = "[{'ward': 2}.get(one.meta['client_name'], 1) * n for one, n in zip(self.results, steps)]"
        job = AGGREGATOR.replace("RULE", f"mean = numpy.average(updates, 0, {weights})")
        self.assert_refused("Own, which needs individual updates", job, site="ward")

    def test_options_that_a_subclass_assigns_count_too(self):
        job = """
            class Own(FedAvg):
                def __init__(self):
                    super().__init__(model=Net())
                    FIRST
                def _aggregate_one_result(self, result):
                    LATER
                    super()._aggregate_one_result(result)
            control(Own())
        """

        def assign(first="pass", later="pass"):
            return job.replace("FIRST", first).replace("LATER", later)

        node = self.run_job(assign("self.exclude_vars = 'head'"), ADDS_ONE, {"model.py": TWO_TENSORS})
        self.assertEqual(node.client.layout, [("w", (2,))])
        self.assert_refused("--waive=aggregation_weights", assign("self.aggregation_weights = {'a': 2}"))
        by_metric = "self.aggregation_weights = {result.meta['client_name']: result.metrics['w']}"
        self.assert_refused("needs individual updates", assign(later=by_metric))

    def test_a_restarted_controller_sends_the_same_meta(self):
        script = LOOP + "    seen.append(got.meta['rate'])"
        job = (
            CONTROLLER.replace("0.5**round", "self.rate").replace("local = F", "self.rate = F").replace("), 0", "), 1")
        )
        for rule, rates in {
            "self.rate /= 2": [2**-5, 2**-6],
            "self.rate /= 10 if round == 4 else 1": [0.1, 0.1],
            "self.rate /= 2 if model.metrics['w'] > 0.9 else 1": [2**-4, 2**-5],
        }.items():
            with self.subTest(rule):
                own = job.replace("RULE", rule).replace("num_rounds=3", "num_rounds=7")
                first = self.run_job(own, script, asked=requests(7, trained=5))
                self.run_job(own, script, asked=requests(7)[5:], earlier=first)
                numpy.testing.assert_allclose(self.seen, rates)

    def test_a_rate_that_changes_after_the_trials_rounds_survives_a_restart(self):
        script = LOOP + "    seen.append(got.meta['rate'])"
        job = CONTROLLER.replace("0.5**round", "self.rate").replace("    def run", "    rate = 0.5\n    def run")
        job = job.replace("RULE", "self.rate /= 2 if round == 4 else 1")
        first = self.run_job(job, script, asked=requests(7, trained=5))
        self.run_job(job, script, asked=requests(7)[5:], earlier=first)
        self.assertEqual(self.seen, [0.25, 0.25])

    def test_counts_and_timings_are_harmless(self):
        rule = "import time; self.sites, self.ended = len(steps), time.perf_counter(); "
        job = AGGREGATOR.replace("RULE", rule + "mean = self.velocity = 0.5 * self.velocity + mean")
        job = job.replace('{"w": mean})', '{"w": mean}, meta={"contributors": len(steps)})')
        self.assertEqual(self.run_job(job).parameters.tolist(), [1 + 1.5 + 1.75] * 2)
        script = LOOP + "    seen.append(got.meta.get('contributors'))"
        self.assert_refused("needs individual updates", job, script=script)

    def test_a_controller_has_its_rounds_under_any_name(self):
        job = """
            from nvflare.app_common.workflows.model_controller import ModelController
            class Own(ModelController):
                model, NAME = Net(), 8
                def run(self):
                    model = self.load_model()
                    for _ in range(self.NAME):
                        model = BaseFedAvg.aggregate_fn(self.send_model_and_wait(data=model))
                        self.save_model(model)
            control(Own())
        """
        self.assertEqual(self.run_job(job.replace("NAME", "_n_rounds")).training["rounds"], 8)
        self.assert_refused("--waive=num_rounds", job.replace("NAME", "epochs"))

    def test_patience_survives_a_restart(self):
        rule = "self.waited = self.waited + 1 if model.metrics['w'] > self.best else 0; "
        rule += "self.best = min(self.best, model.metrics['w'])\n            if self.waited == 4: break"
        job = CONTROLLER.replace("RULE", rule).replace("num_rounds=3", "num_rounds=12")
        job = job.replace("    def run", "    best, waited = 1e9, 0\n    def run")
        first = self.run_job(job, asked=requests(12, trained=3))
        self.assertEqual(self.run_job(job, asked=requests(12)[3:], earlier=first).parameters.tolist(), [5, 5])

    def test_the_last_step_is_never_lost(self):
        job = CONTROLLER.replace("self.update_model(model, self.aggregate(results))", "self.aggregate(results)")
        self.assert_refused("does not pass its last model to save_model", job.replace("RULE", "pass"))
        self.assertEqual(self.run_job(job.replace("RULE", "self.save_model(model)")).parameters.tolist(), [3, 3])
        saves = job.replace("    def run", "    def save_model(self, model, name): ...\n    def run")
        self.assertEqual(self.run_job(saves.replace("RULE", "self.save_model(model, 'a')")).parameters.tolist(), [3, 3])

    def test_a_median_that_is_assigned_is_refused_too(self):
        job = """
            controller = FedAvg(model=Net())
            def median(results):
                return FLModel(params={"w": numpy.median([one.params["w"] for one in results], 0)})
            controller.aggregate_fn = median
            control(controller)
        """
        self.assert_refused("FedAvg, which needs individual updates", job)

    def test_a_median_in_one_round_fails_that_step(self):
        job = AGGREGATOR.replace("RULE", "mean = numpy.median(updates, 0) if round == 5 else mean")
        with self.assertRaisesRegex(AlthingError, "individual updates in round 5"):
            self.run_job(job, asked=requests(9))
        self.assertEqual(self.node.parameters.tolist(), [5, 5])

    def test_momentum_survives_a_restart(self):
        job = AGGREGATOR.replace("RULE", "mean = self.velocity = 0.5 * self.velocity + mean")
        first = self.run_job(job, asked=requests(3, trained=2))
        second = self.run_job(job, asked=requests(3)[2:], earlier=first)
        self.assertEqual(second.parameters.tolist(), [1 + 1.5 + 1.75] * 2)
        self.assertEqual(self.run_job(job, repeats=2).parameters.tolist(), second.parameters.tolist())
        again = self.run_job(job, asked=[*requests(2), *requests(1, job="job-2")])
        self.assertEqual(again.parameters.tolist(), [1 + 1.5 + 1] * 2)

    def test_a_controller_sends_meta_and_stops(self):
        script = LOOP + "    seen.append(got.meta['rate'])"
        node = self.run_job(CONTROLLER.replace("RULE", "if model.metrics['w'] >= 1: break"), script)
        self.assertEqual((self.seen, node.parameters.tolist()), ([1, 0.5], [2, 2]))

    def test_a_controller_that_cannot_run_on_the_mean_is_refused(self):
        for rule, words in {
            "local += 1; model.params['w'] *= local": "a restarted process could not repeat",
            "self.send_model_and_wait('validate', model)": "task validate of Own",
            "self.send_model_and_wait(data=model, targets=['site-1'])": "to only some sites",
            "local += 1\n            if local == 3: model.params['w'] *= 2": "could not repeat",
            "results[1]": "fails on synthetic results with IndexError",
        }.items():
            self.assert_refused(words, CONTROLLER.replace("RULE", rule).replace("num_rounds=3", "num_rounds=6"))

    def test_fedopt_is_pytorchs_optimizer_across_a_restart(self):
        model = "import torch\ndef Net():\n    torch.manual_seed(0)\n    return torch.nn.BatchNorm1d(2)\n"
        script = """
            while flare.is_running():
                got = flare.receive()
                flare.send(flare.FLModel(params={n: one + got.current_round + 1 for n, one in got.params.items()}))
        """
        job = """
            schedule = {"path": "torch.optim.lr_scheduler.StepLR", "args": {"step_size": 2, "gamma": 0.5}}
            adam = {"path": "torch.optim.Adam", "args": {"lr": 0.1}}
            build(FedOptRecipe, optimizer_args=adam, lr_scheduler_args=schedule)
        """
        first = self.run_job(job, script, {"model.py": model}, asked=requests(4, trained=2))
        node = self.run_job(job, script, {"model.py": model}, asked=requests(4)[2:], earlier=first)

        bias = torch.zeros(1)
        optimizer = torch.optim.Adam([bias], 0.1)
        scheduler = torch.optim.lr_scheduler.StepLR(optimizer, 2, 0.5)
        for update in (1.0, 2.0, 3.0, 4.0):
            bias.grad = torch.tensor([-update])
            optimizer.step()
            scheduler.step()
        expected = [1 + bias.item()] * 2 + [bias.item()] * 2 + [10, 10, 11, 11, 10]
        numpy.testing.assert_allclose(node.parameters, expected, rtol=1e-6)


if __name__ == "__main__":
    unittest.main()
