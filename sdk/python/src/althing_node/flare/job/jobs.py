"""FLARE's Job API and recipes. They record what a job's definition adds, and start nothing."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NoReturn

from ..fl_model import ParamsType
from .aggregators import InTimeAccumulateWeightedAggregator
from .components import FLComponent
from .controllers import FedAvg, KerasFedOpt, PTFedOptModelShareableGenerator, ScatterAndGather
from .parts import make_placeholder
from .persistors import JoblibModelParamPersistor, NPModelPersistor, PTFileModelPersistor

SERVER, ALL_SITES = "server", "@ALL"
RESULT_FILTER, DATA_FILTER = "TASK_RESULT", "TASK_DATA"
# The default of FLARE's recipes.
_RECIPE_ROUNDS = 2
_PACKAGE = Path(__file__).parents[2]
_RUNNER_OPTIONS = ("command", "params_transfer_type", "server_expected_format")
_CONTROLLER_OPTIONS = ("aggregator", "exclude_vars", "aggregation_weights", "fedprox_mu", "stop_cond", "patience")


class Started(BaseException):
    """Ends a job's definition where FLARE would start the job."""


@dataclass
class Recording:
    """What a definition has done so far."""

    ends_at_export: bool
    jobs: list[FedJob] = field(default_factory=list)
    unknown_calls: list[tuple[str, str]] = field(default_factory=list)
    """The name and place of each call of a function or method that has no stand-in."""


_recordings: list[Recording] = []


@contextlib.contextmanager
def record(ends_at_export: bool = True) -> Iterator[Recording]:
    """If the definition starts a job, that is the only one in `jobs` afterwards."""
    _recordings.append(Recording(ends_at_export))
    try:
        yield _recordings[-1]
    except Started as started:
        _recordings[-1].jobs = [started.args[0]]
    finally:
        _recordings.pop()


def is_recording() -> bool:
    return bool(_recordings)


def note_unknown_call(name: str) -> None:
    _recordings[-1].unknown_calls.append((name, _locate_caller()))


def _locate_caller() -> str:
    frame = sys._getframe()
    while frame.f_back is not None and Path(frame.f_code.co_filename).is_relative_to(_PACKAGE):
        frame = frame.f_back
    return f"{Path(frame.f_code.co_filename).name}:{frame.f_lineno}"


@dataclass(frozen=True)
class Entry:
    """One object that was added to the server, to one site or to all sites."""

    part: Any
    target: str
    place: str
    id: str | None = None
    filter_type: str | None = None
    tasks: list[str] | None = None


class Options(dict[str, Any]):
    """The options of a job, a recipe or a runner that the stand-in has not used."""


class ScriptRunner:
    """Also stands in for the executors and launchers of the Client API, whose options have other names."""

    def __init__(self, script: str | None = None, script_args: str | list[str] = "", **options: Any):
        self.script = script or options.pop("task_script_path", None)
        self.script_args = script_args or options.pop("task_script_args", None) or ""
        self.options = options


class SubprocessLauncher(ScriptRunner):
    def __init__(self, script: str, **options: Any):
        super().__init__(command=script)


class ClientAPIExecutor(ScriptRunner):
    """Its many options concern only how FLARE talks to the script."""

    def __init__(self, **options: Any):
        used = ("task_script_path", "task_script_args", "train_task_name", *_RUNNER_OPTIONS)
        super().__init__(**{name: options[name] for name in used if options.get(name) is not None})


class _Recorder:
    def __getattr__(self, name: str) -> Any:
        if name.startswith("_") or not is_recording():
            raise AttributeError(name)
        note_unknown_call(name)
        return ignore

    def _ignore(self, *arguments: Any, **options: Any) -> None:
        """The files are here already, and nothing is streamed."""


def ignore(*arguments: Any, **options: Any) -> None:
    """Stands in for a function that only matters to FLARE's own transport or tracking."""


class FedJob(_Recorder):
    def __init__(self, name: str = "fed_job", min_clients: int = 1, *others: Any, **options: Any):
        self.name, self.entries = name, list[Entry]()
        self.comp_ids = {"persistor_id": "persistor", "locator_id": "locator"}
        model = options.pop("initial_model", None)
        if persistor := options.pop("model_persistor", None):
            self.to_server(persistor, "persistor")
        elif model is not None:
            self.to_server(PTFileModelPersistor(model=model, initial_ckpt=options.pop("initial_ckpt", None)))
        self.to_server(Options(options))
        _recordings[-1].jobs.append(self)

    def to(self, obj: Any, target: str, id: str | None = None, **options: Any) -> str:
        id = id or f"component{len(self.entries)}"
        kind, tasks = options.get("filter_type"), options.get("tasks")
        self.entries.append(Entry(obj, target, _locate_caller(), id, kind, tasks))
        return id

    def to_server(self, obj: Any, id: str | None = None, **options: Any) -> str:
        return self.to(obj, SERVER, id, **options)

    def to_clients(self, obj: Any, id: str | None = None, **options: Any) -> str:
        return self.to(obj, ALL_SITES, id, **options)

    def as_id(self, obj: Any) -> str:
        return self.to_server(obj)

    def simulator_run(self, *arguments: Any, **options: Any) -> NoReturn:
        raise Started(self)

    def export_job(self, *arguments: Any, **options: Any) -> None:
        if _recordings[-1].ends_at_export:
            raise Started(self)

    add_file_to = add_file_to_server = add_file_to_clients = set_app_packages = _Recorder._ignore


class BaseFedJob(FedJob):
    def __init__(self, initial_model: Any = None, *others: Any, **options: Any):
        # The variant without a framework starts with the name.
        super().__init__(initial_model=None if isinstance(initial_model, str) else initial_model, **options)


class FedAvgJob(BaseFedJob):
    def __init__(self, initial_model: Any, n_clients: int, num_rounds: int, *others: Any, **options: Any):
        super().__init__(initial_model, **options)
        self.to_server(FedAvg(num_clients=n_clients, num_rounds=num_rounds))


class Recipe(_Recorder):
    def __init__(self, job: FedJob):
        self.job = self._job = job
        self.name = job.name
        job.to_server(self)

    def execute(self, *arguments: Any, **options: Any) -> NoReturn:
        raise Started(self.job)

    run = execute

    def export(self, *arguments: Any, **options: Any) -> None:
        self.job.export_job()

    def add_client_output_filter(self, filter: Any, tasks: Any = None, clients: list[str] | None = None) -> None:
        for site in clients or [ALL_SITES]:
            self.job.to(filter, site, filter_type=RESULT_FILTER, tasks=tasks)

    def add_client_input_filter(self, filter: Any, tasks: Any = None, clients: list[str] | None = None) -> None:
        for site in clients or [ALL_SITES]:
            self.job.to(filter, site, filter_type=DATA_FILTER, tasks=tasks)

    def add_server_input_filter(self, filter: Any, tasks: Any = None) -> None:
        self.job.to_server(filter, filter_type=RESULT_FILTER, tasks=tasks)

    def add_server_output_filter(self, filter: Any, tasks: Any = None) -> None:
        self.job.to_server(filter, filter_type=DATA_FILTER, tasks=tasks)

    def add_server_config(self, config: dict[str, Any], clients: list[str] | None = None) -> None:
        self.job.to_server(config)

    add_client_config = add_server_config
    add_client_file = add_server_file = add_decomposers = _Recorder._ignore
    enable_log_streaming = enable_tensor_streaming = _Recorder._ignore


class FedAvgRecipe(Recipe):
    """Also the recipes for NumPy, Keras and scikit-learn, whose models show which one it is."""

    def __init__(self, *, train_script: str, train_args: str = "", **options: Any):
        super().__init__(FedJob(options.pop("name", "fedavg")))
        self.train_script, self.train_args = train_script, train_args
        self.num_rounds, self.min_clients = options.pop("num_rounds", _RECIPE_ROUNDS), options.pop("min_clients", 1)
        self._runner_options = _take(options, _RUNNER_OPTIONS)
        self._add_model(options)
        self._add_workflow(options)
        self._runner = self._create_client_runner({})
        self.job.to_clients(self._runner)
        self._sites: list[str] = []
        self.set_per_site_config(options.pop("per_site_config", None) or {})
        self.job.to_server(Options(options))

    def __setattr__(self, name: str, value: Any) -> None:
        """FLARE reads these two only when the job starts."""
        super().__setattr__(name, value)
        if name in ("train_script", "train_args") and "_runner" in vars(self):
            setattr(self._runner, "script" if name == "train_script" else "script_args", value)

    def set_per_site_config(self, config: Mapping[str, Mapping[str, Any]]) -> None:
        for site, stated in config.items():
            self.job.to(self._create_client_runner(stated), site)
            self._sites.append(site)

    def configured_sites(self) -> list[str]:
        return list(self._sites)

    def _create_client_runner(self, site_config: Mapping[str, Any]) -> ScriptRunner:
        own = {name: value for name, value in site_config.items() if value is not None}
        script, arguments = own.pop("train_script", self.train_script), own.pop("train_args", self.train_args)
        return ScriptRunner(script, arguments, **{**self._runner_options, **own})

    def _add_model(self, options: dict[str, Any]) -> None:
        given = _take(options, ("model", "initial_model", "initial_ckpt", "model_persistor", "model_params"))
        model, checkpoint = given.get("model", given.get("initial_model")), given.get("initial_ckpt")
        persistor: FLComponent = PTFileModelPersistor(model=model, initial_ckpt=checkpoint)
        if "model_params" in given:
            persistor = JoblibModelParamPersistor(given["model_params"])
        elif model is None and checkpoint is not None:
            persistor = NPModelPersistor(source_ckpt_file_full_name=checkpoint)
        self.job.to_server(given.get("model_persistor", persistor), "persistor")

    def _add_workflow(self, options: dict[str, Any]) -> None:
        controller = FedAvg(self.min_clients, self.num_rounds, **_take(options, _CONTROLLER_OPTIONS))
        controller.expected_data_kind = options.pop("aggregator_data_kind", None)
        self.job.to_server(controller)


class FedProxRecipe(FedAvgRecipe):
    def __init__(self, *, fedprox_mu: float = 0.01, **options: Any):
        super().__init__(fedprox_mu=fedprox_mu, **options)


class FedOptRecipe(FedAvgRecipe):
    def _add_workflow(self, options: dict[str, Any]) -> None:
        self._runner_options["params_transfer_type"] = ParamsType.DIFF
        generator = PTFedOptModelShareableGenerator(**_take(options, ("optimizer_args", "lr_scheduler_args")))
        self.job.to_server(generator, "shareable_generator")
        self.job.to_server(options.pop("aggregator", None) or InTimeAccumulateWeightedAggregator(), "aggregator")
        self.job.to_server(ScatterAndGather(self.min_clients, self.num_rounds))


class KerasFedOptRecipe(FedAvgRecipe):
    def _add_workflow(self, options: dict[str, Any]) -> None:
        stated = _take(options, ("optimizer_args", "lr_scheduler_args"))
        self.job.to_server(KerasFedOpt(self.min_clients, self.num_rounds, **stated))


def make_other_recipe(dotted: str) -> type:
    """Returns a recipe that is refused by this name. If the operator waives it, its model and script get FedAvg."""

    class OtherRecipe(FedAvgRecipe):
        def __init__(self, *arguments: Any, **options: Any):
            known = ("name", "model", "initial_model", "initial_ckpt", "num_rounds", "train_args", "exclude_vars")
            super().__init__(train_script=options.get("train_script", ""), **_take(options, known))
            self.job.to_server(make_placeholder(dotted)())

    return OtherRecipe


def set_per_site_config(recipe: FedAvgRecipe, config: Mapping[str, Mapping[str, Any]]) -> None:
    recipe.set_per_site_config(config)


def set_recipe_meta(recipe: Recipe, key: str, value: Any) -> None:
    recipe.job.to_server({key.lower(): value})


def add_cross_site_evaluation(recipe: Recipe, *arguments: Any, **options: Any) -> None:
    recipe.job.to_server(make_placeholder("nvflare.CrossSiteModelEval")())


def _take(options: dict[str, Any], names: tuple[str, ...]) -> dict[str, Any]:
    """Removes these options, and returns those that are set."""
    taken = {name: options.pop(name, None) for name in names}
    return {name: value for name, value in taken.items() if value is not None}
