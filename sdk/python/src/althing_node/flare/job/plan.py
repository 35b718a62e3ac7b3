"""Sorts the parts of a recorded job into what runs at this site, what can be left out, and what is refused."""

from __future__ import annotations

import json
import logging
import numbers
import re
import shlex
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ...errors import printable
from ..fl_model import ExchangeFormat, FLModel, ParamsType
from ..refusal import cannot_start
from . import parts
from .aggregators import Aggregator, InTimeAccumulateWeightedAggregator
from .components import DataKind, ExcludeVars, Filter
from .controllers import FedAvg, ModelController, PTFedOptModelShareableGenerator, ScatterAndGather
from .filters import ResultFilters
from .jobs import ALL_SITES, RESULT_FILTER, SERVER, Entry, Options, Recipe, ScriptRunner
from .persistors import JoblibModelParamPersistor, Persistor
from .project import Definition
from .review import Review

# As in FLARE's FedAvg controller.
DEFAULT_ROUNDS = 5
_ROUNDS_NAME = re.compile(r"_?((n|num|total|max)_)?((fl|global)_)?rounds")


def _split_words(text: str) -> frozenset[str]:
    return frozenset(text.split())


# Each has the values with which it changes nothing.
_REFUSED_OPTIONS: dict[str, tuple[tuple[Any, ...], str]] = {
    "aggregation_weights": ((None, {}), parts.AGGREGATION),
    "weigh_by_local_iter": ((True,), parts.AGGREGATION),
    "start_round": ((0,), "The node's rounds start at 0. To continue a job, set model.start."),
    "task_name": (("train", None), parts.WORKFLOW),
    "train_task_name": (("train",), parts.WORKFLOW),
    "scope": ((None, ""), parts.SCOPE),
    "filter_id": ((None,), parts.FILTER),
    **dict.fromkeys(["task_data_filters", "task_result_filters"], ((None, []), parts.FILTER)),
    **dict.fromkeys(["workflows", "executors", "components"], ((None, []), parts.COMPONENT)),
}
_REPLACED_OPTIONS = {"stop_cond", "patience"}
_HARMLESS_OPTIONS = _split_words("""
    name min_clients n_clients num_clients mandatory_clients command framework execution_mode device source_model
    launch_external_process launch_once launch_timeout shutdown_timeout pipe_connect_type server_expected_format
    params_transfer_type params_exchange_format aggregator_data_kind key_metric key_metric_mode negate_key_metric
    best_model_filename save_filename memory_gc_rounds client_memory_gc_rounds server_memory_gc_rounds
    cuda_empty_cache enable_tensor_disk_offload allow_empty_global_weights ignore_result_error persistor_id
    task_check_period persist_every_n_rounds snapshot_every_n_rounds train_timeout wait_time_after_min_received
    fail_fast artifact_location tracking_uri kwargs task_to_optimize
""")
# FLARE calls these methods and the stand-ins do not, so a subclass that overrides one would lose its effect.
_UNCALLED_METHODS = _split_words("""
    start_controller stop_controller control_flow broadcast_model process_result_of_unknown_task _build_shareable
    _prepare_task _prepare_task_data _process_result _accept_train_result _check_results _prepare_train_task_data
    _process_train_result optimizer_update server_update shareable_to_learnable learnable_to_shareable load_model_file
    _prepare_client_apps _get_controller_kwargs _create_controller _get_model_params
    _get_model_aggregator _setup_model_and_persistor _apply_per_site_config process_env add_to_fed_job _filter_dxos
    _apply_filter
""")

_log = logging.getLogger("althing_node")


@dataclass
class Plan:
    """A project without a job has the defaults."""

    filters: ResultFilters
    rounds: int = DEFAULT_ROUNDS
    rounds_attribute: str = "num_rounds"
    """The controller's attribute that holds them."""
    folder: Path | None = None
    """Where the job's relative paths start."""
    script: str | None = None
    arguments: list[str] = field(default_factory=list)
    launcher: list[str] = field(default_factory=list)
    """The words of the job's command that precede the script."""
    model: Any = None
    checkpoint: Path | None = None
    first_settings: dict[str, Any] | None = None
    """What the first round sends in place of a model, as for scikit-learn."""
    fedprox_mu: float | None = None
    controller: ModelController | None = None
    components: dict[str, Any] = field(default_factory=dict)
    """The server's, by ID."""
    own_server_code: list[Any] = field(default_factory=list)
    """The project's controller and aggregator, which must pass a trial."""

    def list_shared_settings(self) -> list[str]:
        """Returns what every participant's job must agree on, besides the model. Plain FedAvg has nothing."""
        optimizer = self.controller and self.controller.optimizer
        settings = [
            self.fedprox_mu,
            optimizer and optimizer.settings,
            *(type(one).__name__ for one in self.own_server_code),
        ]
        return [json.dumps(one, sort_keys=True, default=lambda value: type(value).__name__) for one in settings if one]


def read_plan(
    review: Review, definition: Definition | None, site: str, needs_arguments: bool, needs_model: bool
) -> Plan:
    """Adds to `review` what is left out, unless that changes neither an update nor the model.

    Args:
        needs_arguments: False if the script can do without the job's arguments, should they be another site's.
        needs_model: False if the operator has replaced the job's first model, and with it any checkpoint.

    Raises:
        AlthingError: `trainer.cannot_start` if the job's sites differ, and `site` is none of them.
    """
    reader = _Reader(review, Plan(ResultFilters(site)), needs_model)
    if definition is not None:
        reader.plan.folder = definition.folder
        entries = definition.job.entries
        own = _choose_site(entries, site, needs_arguments)
        # The server's exclusions follow the site's own filters, which may expect every tensor.
        for targets in ((ALL_SITES, own), (SERVER,)):
            for entry in entries:
                if entry.target in targets:
                    reader.read(entry)
        reader.finish()
        if own != site and not needs_arguments:
            reader.plan.arguments = []
    return reader.plan


def _choose_site(entries: list[Entry], site: str, needs_arguments: bool) -> str:
    """If all of the job's sites get the same script and filters, another site gets them too."""
    by_site: dict[str, list[object]] = {}
    for entry in entries:
        if entry.target in (SERVER, ALL_SITES):
            continue
        traits = by_site.setdefault(entry.target, [])
        if isinstance(entry.part, ScriptRunner) and needs_arguments:
            traits.append((entry.part.script, entry.part.script_args))
        elif entry.filter_type is not None:
            attributes = getattr(entry.part, "__dict__", {}).items()
            settings = [repr(item) for item in attributes if isinstance(item[1], str | int | float | list | dict)]
            traits.append((type(entry.part), entry.tasks, settings))
    first = next(iter(by_site), site)
    if site in by_site or not by_site:
        return site
    if any(traits != by_site[first] for traits in by_site.values()):
        raise cannot_start(
            printable(f"The job's sites {', '.join(by_site)} differ in their script, arguments or filters, and {site} ")
            + "is not one of them. Choose one with --site-name or ALTHING_SITE_NAME, or give the job more sites."
        )
    return first


class _Reader:
    def __init__(self, review: Review, plan: Plan, needs_model: bool):
        self._review, self.plan, self._needs_model = review, plan, needs_model
        self._place = ""
        self._places: dict[int, str] = {}

    def read(self, entry: Entry) -> None:
        self._place = self._places[id(entry.part)] = entry.place
        if entry.target == SERVER and entry.id is not None:
            self.plan.components[entry.id] = entry.part
        if entry.filter_type is None:
            self._read_part(entry.part)
            return
        if parts.is_compression(entry.part):
            self._warn(type(entry.part).__name__, "Models and updates are sent without quantization.")
            return
        # The server's own filters would get single updates. Excluding a tensor is the same anywhere.
        runs_here = type(entry.part) is ExcludeVars or (entry.target != SERVER and isinstance(entry.part, Filter))
        if not runs_here or entry.filter_type != RESULT_FILTER:
            self._refuse(entry.part, parts.FILTER)
        elif self._accepts(entry.part):
            self.plan.filters.chain.append((entry.part, entry.tasks or ["*"]))

    def _read_part(self, part: Any) -> None:
        if isinstance(part, Options):
            self._read_options(part)
        elif isinstance(part, Mapping):
            self._read_options({name: one for name, one in part.items() if name in _REFUSED_OPTIONS})
        elif hasattr(type(part), "state_dict") or hasattr(type(part), "get_weights"):
            self.plan.model = part if self.plan.model is None else self.plan.model
        elif isinstance(part, ModelController):
            self._read_controller(part)
        elif isinstance(part, ScriptRunner):
            self._read_runner(part)
        elif isinstance(part, Persistor):
            self._read_persistor(part)
        elif isinstance(part, Recipe | Aggregator | PTFedOptModelShareableGenerator):
            # An aggregator or generator counts if the workflow names it.
            self._accepts(part)
        elif isinstance(part, parts.Part) and parts.CROSS_SITE.search(type(part).__name__):
            self._warn(
                type(part).__name__, "Only the global model is evaluated, because no local model leaves its site."
            )
        elif isinstance(part, parts.Part) and any(kind.__name__.endswith("Receiver") for kind in type(part).__mro__):
            _log.info("%s does not run. The script's curves are in `althing job curve`.", type(part).__name__)
        elif not isinstance(part, str) and not parts.is_auxiliary(part):
            self._refuse(part, parts.explain_part(part))

    def _accepts(self, part: Any) -> bool:
        """Returns False for a class of the project that is waived, or that overrides what is never called here."""
        if uncalled := parts.list_own_methods(part) & _UNCALLED_METHODS:
            self._refuse(part, f"It overrides {min(uncalled)}, which the adapter does not call.")
        elif parts.is_own(type(part)) and self._review.is_waived(type(part).__name__):
            self._refuse(part, "The job runs without it.")
        return type(part).__name__ not in self._review.findings

    def _read_options(self, options: Mapping[str, Any], must_be_known: bool = True) -> None:
        for name, value in options.items():
            if name in _REFUSED_OPTIONS:
                neutral, reason = _REFUSED_OPTIONS[name]
                is_uniform = name == "aggregation_weights" and value and all(one == 1 for one in value.values())
                if value not in neutral and not is_uniform:
                    self._review.refuse(name, self._place, reason)
            elif value is None or name in _HARMLESS_OPTIONS:
                continue
            elif name == "exclude_vars":
                self._exclude(value)
            elif name in _REPLACED_OPTIONS:
                self._warn(name, "Use training.patience in the job.")
            elif name == "meta_props" or not isinstance(value, str | int | float | list | Mapping):
                self._read_part(value)
            elif must_be_known:
                self._review.refuse(name, self._place, "The adapter does not know this option.")

    def _exclude(self, pattern: Any) -> None:
        for one in pattern.values() if isinstance(pattern, Mapping) else [pattern]:
            if one:
                self.plan.filters.chain.append((ExcludeVars(one), ["*"]))

    def _read_runner(self, runner: ScriptRunner) -> None:
        self._accepts(runner)
        self._read_options(runner.options)
        plan, command = self.plan, _split(runner.options.get("command", []))
        # A launcher's command includes the script and its arguments.
        at = next((index for index, word in enumerate(command) if word.endswith(".py")), len(command))
        if words := [runner.script, *_split(runner.script_args)] if runner.script else command[at:]:
            script, *arguments = words
            plan.script, plan.launcher = str(script), command if runner.script else command[:at]
            plan.arguments = [str(word).replace("{SITE_NAME}", plan.filters.site) for word in arguments]
        if "params_transfer_type" in runner.options:
            plan.filters.sends_differences = runner.options["params_transfer_type"] == ParamsType.DIFF
        if "server_expected_format" in runner.options:
            plan.filters.uses_tensors = runner.options["server_expected_format"] == ExchangeFormat.PYTORCH

    def _read_persistor(self, persistor: Persistor) -> None:
        if parts.list_own_methods(persistor) and not self._needs_model:
            self._warn(
                type(persistor).__name__, "The first model comes from --model, and the node stores the later models."
            )
        elif parts.list_own_methods(persistor):
            self._refuse(
                persistor,
                "The node stores the models. The persistor's first model is used, but its methods are not called.",
            )
        self._read_options({"exclude_vars": persistor.exclude_vars, "filter_id": persistor.filter_id})
        if isinstance(persistor, JoblibModelParamPersistor):
            self.plan.first_settings = persistor.initial_params
        if persistor.model is not None:
            self.plan.model = persistor.model
        if persistor.checkpoint is not None and self._needs_model:
            self._read_checkpoint(persistor)
        if persistor.inner is not None:
            self._read_part(persistor.inner)

    def _read_checkpoint(self, persistor: Persistor) -> None:
        assert self.plan.folder is not None and persistor.checkpoint is not None
        places = [self.plan.folder / persistor.checkpoint, Path(persistor.checkpoint)]
        found = next((path for path in places if path.exists()), None)
        if isinstance(persistor, JoblibModelParamPersistor):
            self._review.refuse("model_path", self._place, "To continue a job, set model.start.")
        elif found is None:
            reason = (
                f"The checkpoint {persistor.checkpoint} was not found. Only the organization that submits the job "
                "needs it."
            )
            self._review.refuse("initial_ckpt", self._place, reason)
        else:
            self.plan.checkpoint = found

    def _read_controller(self, controller: ModelController) -> None:
        if self.plan.controller is not None:
            self._refuse(controller, "The job has another workflow before it.")
            return
        self.plan.controller = controller
        self._read_rounds(controller)
        self.plan.fedprox_mu = getattr(controller, "fedprox_mu", None) or None
        self._read_options({**getattr(controller, "options", {}), "start_round": controller.start_round})
        if isinstance(controller, FedAvg):
            self._read_options({name: getattr(controller, name) for name in ("exclude_vars", "aggregation_weights")})
            # They are all 1, or waived.
            controller.aggregation_weights = {}

    def _read_rounds(self, controller: ModelController) -> None:
        """A project's own controller may keep them under another name, such as `_num_rounds`."""
        owners = [*filter(parts.is_own, reversed(type(controller).__mro__)), controller]
        counts = {
            name: value
            for owner in owners
            for name, value in vars(owner).items()
            if _ROUNDS_NAME.fullmatch(name) and isinstance(value, numbers.Integral)
        }
        names = ["num_rounds"] if "num_rounds" in counts else list(counts)
        if len(names) == 1:
            self.plan.rounds_attribute, self.plan.rounds = names[0], int(counts[names[0]])
        else:
            reason = f"{type(controller).__name__} has no such attribute. Give it one, or set training.rounds."
            self._review.refuse("num_rounds", self._place, reason)

    def finish(self) -> None:
        """Follows the IDs by which the parts name each other."""
        plan, controller = self.plan, self.plan.controller
        own_model = getattr(controller, "model", None) or getattr(controller, "initial_model", None)
        plan.model = own_model if plan.model is None else plan.model
        if isinstance(plan.model, str):
            plan.model = plan.components.get(plan.model)
        if isinstance(plan.model, FLModel):
            plan.model = plan.model.params
        kind = None if controller is None else self._finish_server(controller)
        plan.filters.expects_differences = plan.filters.sends_differences or kind == DataKind.WEIGHT_DIFF
        if plan.own_server_code and controller is not None and controller.optimizer is None:
            plan.filters.required_type = ParamsType.DIFF if plan.filters.expects_differences else ParamsType.FULL

    def _finish_server(self, controller: Any) -> object:
        """Leaves `plan.controller` only if the server does more than average. Returns the data kind that it expects."""
        plan = self.plan
        self._place = self._places[id(controller)]
        aggregator = getattr(controller, "aggregator", None)
        if isinstance(controller, ScatterAndGather):
            aggregator = plan.components.get(controller.aggregator_id)
            generator = plan.components.get(controller.shareable_generator_id)
            controller.optimizer = getattr(generator, "optimizer", None)
        kind = getattr(aggregator, "expected_data_kind", None) or controller.expected_data_kind

        if isinstance(aggregator, InTimeAccumulateWeightedAggregator):
            names = ("exclude_vars", "aggregation_weights", "weigh_by_local_iter")
            self._read_options({name: getattr(aggregator, name) for name in names})
        elif aggregator is not None and not isinstance(aggregator, Aggregator):
            self._refuse(aggregator, parts.AGGREGATION)
        if isinstance(aggregator, Aggregator) and parts.list_own_methods(aggregator) and self._accepts(aggregator):
            plan.own_server_code.append(aggregator)
        elif isinstance(controller, ScatterAndGather):
            plan.components[controller.aggregator_id] = InTimeAccumulateWeightedAggregator()
        elif aggregator is not None:
            controller.aggregator = None

        if parts.list_own_methods(controller) and not self._accepts(controller):
            plan.own_server_code, plan.controller = [], None
        elif parts.list_own_methods(controller):
            plan.own_server_code.insert(0, controller)
        elif not plan.own_server_code and controller.optimizer is None:
            plan.controller = None
        return kind

    def _refuse(self, part: object, reason: str) -> None:
        self._review.refuse(type(part).__name__, self._place, reason)

    def _warn(self, name: str, advice: str) -> None:
        _log.warning(printable(f"{name} ({self._place}) does not apply. {advice}"))


def _split(words: str | list[str]) -> list[str]:
    return shlex.split(words) if isinstance(words, str) else list(words)
