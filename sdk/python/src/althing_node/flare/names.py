"""The modules and names of `nvflare` that have a stand-in, and why a script cannot import others.

A job's definition can import any name. Those without a stand-in are placeholders, which are judged by their use.
"""

from __future__ import annotations

import importlib
import sys
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import Any, cast

from ..errors import AlthingError
from .job import jobs
from .job.parts import make_placeholder
from .refusal import unsupported


def _from(module: str, names: str) -> dict[str, str]:
    return {name: f"{module}:{name}" for name in names.split()}


_IGNORE = "job.jobs:ignore"
_API = {
    **_from("api", "init is_running receive send clear shutdown system_info get_config get_job_id get_site_name"),
    **_from("api", "get_task_name is_train is_evaluate is_submit_model"),
    **_from("fl_model", "FLModel ParamsType AnalyticsDataType"),
    **_from("tracking", "log"),
}

# For each module, its names and where this package defines them. They load on first use, as some need PyTorch.
MODULES = {
    "nvflare.client": _API,
    "nvflare.client.api": _API,
    "nvflare.client.config": {**_from("fl_model", "ConfigKey ExchangeFormat"), "TransferType": "fl_model:ParamsType"},
    "nvflare.client.lightning": {**_API, **_from("lightning", "patch logger")},
    "nvflare.client.hf": {**_API, **_from("huggingface", "patch is_running")},
    "nvflare.client.tracking": _from("tracking", "SummaryWriter MLflowWriter WandBWriter log"),
    "nvflare.apis.analytix": _from("fl_model", "AnalyticsDataType"),
    "nvflare.apis.fl_constant": _from("fl_model", "FLMetaKey ReturnCode ReservedKey"),
    "nvflare.app_common.abstract.fl_model": {
        **_from("fl_model", "FLModel ParamsType"),
        "MetaKey": "fl_model:FLMetaKey",
    },
    "nvflare.app_common.app_constant": _from("fl_model", "AppConstants AlgorithmConstants ModelName"),
    "nvflare.app_common.np.constants": _from("fl_model", "NPConstants"),
    "nvflare.app_common.utils.fedprox_utils": _from("utilities", "get_fedprox_mu"),
    "nvflare.app_opt.hf": _from("huggingface", "patch"),
    "nvflare.app_opt.monai.decomposers": {"register_monai_types": _IGNORE},
    "nvflare.app_opt.pt.decomposers": {"TensorDecomposer": "job.parts:Part"},
    "nvflare.app_opt.tf.fedprox_loss": _from("keras_fedprox", "TFFedProxLoss"),
    "nvflare.fuel.utils.fobs": {"register": _IGNORE, **_from("utilities", "dumpf")},
    "nvflare.fuel.utils.import_utils": _from("utilities", "optional_import"),
    "nvflare.app_opt.lightning": _from("lightning", "patch"),
    "nvflare.app_opt.lightning.api": _from("lightning", "patch"),
    "nvflare.app_opt.lightning.loggers.client_logger": _from("lightning", "ClientLogger"),
    "nvflare.app_opt.pt.fedproxloss": _from("fedprox", "PTFedProxLoss"),
    "nvflare.fuel.utils.log_utils": dict.fromkeys(
        ["get_script_logger", "get_module_logger", "get_obj_logger"], "tracking:get_logger"
    ),
}
# FLARE offers these from several modules each, so they are found by their last names.
_JOB_NAMES = {
    **_from("job.components", "DataKind DXO DXOFilter ExcludeVars Filter FLComponent FLContext FLModelUtils"),
    **_from("job.components", "PercentilePrivacy Shareable from_shareable"),
    **_from("job.aggregators", "Aggregator ModelAggregator WeightedAggregationHelper"),
    **_from("job.controllers", "ModelController BaseFedAvg FedAvg FedOpt ScatterAndGather"),
    **_from("job.controllers", "PTFedOptModelShareableGenerator"),
    **_from("job.persistors", "PTFileModelPersistor NPModelPersistor JoblibModelParamPersistor"),
    **_from("job.jobs", "FedJob BaseFedJob FedAvgJob Recipe FedAvgRecipe FedProxRecipe FedOptRecipe ScriptRunner"),
    **_from("job.jobs", "SubprocessLauncher set_per_site_config set_recipe_meta add_cross_site_evaluation"),
    **_from("utilities", "parse_compare_criteria split_gpus name_check"),
    **dict.fromkeys(
        ["InTimeAccumulateWeightedAggregator", "AccumulateWeightedAggregator"],
        "job.aggregators:InTimeAccumulateWeightedAggregator",
    ),
    **dict.fromkeys(["PTFedAvg", "PTFedAvgEarlyStopping"], "job.controllers:FedAvg"),
    **dict.fromkeys(["PTModel", "TFModel", "TFModelPersistor"], "job.persistors:Persistor"),
    **dict.fromkeys(["NumpyFedAvgRecipe", "SklearnFedAvgRecipe"], "job.jobs:FedAvgRecipe"),
    **dict.fromkeys(["BaseScriptRunner", "ScriptExecutor"], "job.jobs:ScriptRunner"),
    **dict.fromkeys(
        [
            f"{framework}{kind}Executor"
            for framework in ("", "PT", "TF")
            for kind in ("ClientAPI", "ClientAPILauncher", "InProcessClientAPI")
        ],
        "job.jobs:ClientAPIExecutor",
    ),
    **dict.fromkeys(["add_experiment_tracking", "add_final_global_evaluation", "cleanup_memory"], _IGNORE),
    "SAGMLFlowJob": "job.jobs:FedAvgJob",
    "FLModel": "fl_model:FLModel",
    "MetaKey": "fl_model:FLMetaKey",
}
_KERAS_NAMES = {"FedOpt": "job.controllers:KerasFedOpt", "FedOptRecipe": "job.jobs:KerasFedOptRecipe"}
# These packages reuse names such as FedAvgRecipe for other algorithms.
_OTHER_PACKAGES = {"he", "lr", "edge", "ccwf", "collab", "xgboost", "flower"}
_PACKAGES = {name.rsplit(".", depth)[0] for name in MODULES for depth in range(name.count(".") + 1)}

# The first that has a part of the name applies.
_REASONS = [
    (("scaffold",), "The node exchanges nothing but the model and metrics."),
    (("app_opt.he",), "The node's secure aggregation replaces homomorphic encryption. Remove it."),
    (("xgboost", "statistics", "psi"), "Use the node's own technique for it, which needs no script."),
    (("client.train", "client.evaluate", "decorator"), "FLARE has deprecated it. Call receive() and send() instead."),
    (("executor", "learner", "shareable", "dxo", "fl_context"), "Convert the code to FLARE's Client API."),
]


def install() -> None:
    """Puts the stand-ins in the place of `nvflare` and its modules."""
    for name in sorted(_PACKAGES):
        _add_module(name)
    if _Finder not in sys.meta_path:
        sys.meta_path.insert(0, _Finder)


def require_known(dotted: str) -> None:
    """Checks a name in a training script, such as `nvflare.client.ParamsType.DIFF`, as far as a class's attributes.

    Raises:
        AlthingError: `trainer.flare_unsupported`.
    """
    words = dotted.split(".")
    # A module that the script shares with the job may define a filter or an aggregator.
    is_for_job = any(word in _JOB_NAMES and _find_target(".".join(words[:n]), word) for n, word in enumerate(words))
    if not is_client_name(dotted) and not is_for_job:
        raise _refusal(dotted)


def is_client_name(dotted: str) -> bool:
    """Whether it belongs to the Client API, or to what scripts use with it."""
    module, *rest = dotted.split(".")
    while rest and f"{module}.{rest[0]}" in _PACKAGES:
        module = f"{module}.{rest.pop(0)}"
    if not rest or rest[0] == "*" or rest[0].startswith("__"):
        return True
    target = MODULES.get(module, {}).get(rest[0])
    if target is None:
        return False
    return len(rest) == 1 or not target.startswith("fl_model:") or hasattr(_load(target), rest[1])


def _find_target(module: str, name: str) -> str | None:
    words = module.split(".")
    if name in MODULES.get(module, {}):
        return MODULES[module][name]
    if not _OTHER_PACKAGES.isdisjoint(words) or module.startswith("nvflare.client"):
        return None
    return ("tf" in words and _KERAS_NAMES.get(name)) or _JOB_NAMES.get(name)


def _refusal(dotted: str) -> AlthingError:
    reasons = (reason for parts, reason in _REASONS if any(part in dotted.lower() for part in parts))
    return unsupported(dotted, next(reasons, "The adapter does not implement this part of nvflare."))


def _load(target: str) -> Any:
    module, _, name = target.partition(":")
    return getattr(importlib.import_module(f".{module}", __package__), name)


def _add_module(name: str) -> _StandIn:
    module = sys.modules[name] = _StandIn(name)
    parent, _, child = name.rpartition(".")
    if parent:
        setattr(sys.modules[parent], child, module)
    return module


class _StandIn(ModuleType):
    def __init__(self, name: str):
        super().__init__(name)
        self.__spec__ = ModuleSpec(name, None, is_package=True)
        self.__path__ = []
        self.__all__ = list(MODULES.get(name, [*_JOB_NAMES, "SimEnv", "PocEnv", "ProdEnv"]))
        # The release whose behavior the stand-ins have.
        self.__version__ = "2.9.0"

    def __getattr__(self, name: str) -> Any:
        dotted = f"{self.__name__}.{name}"
        if target := _find_target(self.__name__, name):
            return _load(target)
        if name.startswith("_") or not jobs.is_recording():
            raise AttributeError(str(_refusal(dotted)))
        if not name[0].isupper():
            return _add_module(dotted)
        setattr(self, name, jobs.make_other_recipe(dotted) if "Recipe" in name else make_placeholder(dotted))
        return getattr(self, name)

    def __call__(self, *arguments: Any, **options: Any) -> None:
        """A name in lower case may be a module or a function."""
        if not jobs.is_recording():
            raise _refusal(self.__name__)
        jobs.note_unknown_call(self.__name__.rpartition(".")[2])


class _Finder:
    """Lets every module below `nvflare` be imported. Only its names are checked."""

    @classmethod
    def find_spec(cls, name: str, path: object = None, target: object = None) -> ModuleSpec | None:
        is_module = name.startswith("nvflare.") and not name.rpartition(".")[2][0].isupper()
        return ModuleSpec(name, cast(Any, cls), is_package=True) if is_module else None

    @staticmethod
    def create_module(spec: ModuleSpec) -> ModuleType:
        return _StandIn(spec.name)

    @staticmethod
    def exec_module(module: ModuleType) -> None:
        """It has no code."""
