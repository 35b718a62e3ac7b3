"""The modules and names of `nvflare` that a script can import, and why it cannot import others."""

from __future__ import annotations

import importlib
import sys
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import Any

from ..errors import AlthingError
from .refusal import unsupported


def _from(module: str, names: str) -> dict[str, str]:
    return {name: f"{module}:{name}" for name in names.split()}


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
    "nvflare.client.tracking": _from("tracking", "SummaryWriter MLflowWriter WandBWriter log"),
    "nvflare.apis.analytix": _from("fl_model", "AnalyticsDataType"),
    "nvflare.apis.fl_constant": _from("fl_model", "FLMetaKey"),
    "nvflare.app_common.abstract.fl_model": {
        **_from("fl_model", "FLModel ParamsType"),
        "MetaKey": "fl_model:FLMetaKey",
    },
    "nvflare.app_common.app_constant": _from("fl_model", "AppConstants ModelName"),
    "nvflare.app_common.np.constants": _from("fl_model", "NPConstants"),
    "nvflare.app_opt.lightning": _from("lightning", "patch"),
    "nvflare.app_opt.lightning.api": _from("lightning", "patch"),
    "nvflare.app_opt.lightning.loggers.client_logger": _from("lightning", "ClientLogger"),
    "nvflare.app_opt.pt.fedproxloss": _from("fedprox", "PTFedProxLoss"),
    "nvflare.fuel.utils.log_utils": dict.fromkeys(
        ["get_script_logger", "get_module_logger", "get_obj_logger"], "tracking:get_logger"
    ),
}
_PACKAGES = {name.rsplit(".", depth)[0] for name in MODULES for depth in range(name.count(".") + 1)}

# The first that has a part of the name applies.
_REASONS = [
    (("scaffold", "algorithmconstants"), "The node runs FedAvg, and exchanges nothing but the model and metrics."),
    (("app_opt.he",), "The node's secure aggregation takes the place of homomorphic encryption. Remove it."),
    (("xgboost", "statistics", "psi"), "Use the node's own technique for it, which needs no script."),
    (("client.hf",), "Call flare.receive() and flare.send() around the Trainer, or use althing_node.transformers."),
    (("client.train", "client.evaluate", "decorator"), "FLARE has deprecated it. Call receive() and send() instead."),
    (("executor", "learner", "shareable", "dxo", "fl_context"), "Convert the code to FLARE's Client API."),
    (
        ("workflows", "controller", "aggregator", "recipe", "job_config", "fedjob", "filter", "ccwf"),
        "No server runs, and nobody sees a single update. The node runs FedAvg as the job file describes.",
    ),
]


def install() -> None:
    """Puts the stand-ins in the place of `nvflare` and its modules."""
    for name in sorted(_PACKAGES):
        module = sys.modules[name] = _StandIn(name)
        parent, _, child = name.rpartition(".")
        if parent:
            setattr(sys.modules[parent], child, module)


def require_known(dotted: str) -> None:
    """Checks a name such as `nvflare.client.ParamsType.DIFF`, as far as a class's own attributes.

    Raises:
        AlthingError: `trainer.flare_unsupported`.
    """
    module, *rest = dotted.split(".")
    while rest and f"{module}.{rest[0]}" in _PACKAGES:
        module = f"{module}.{rest.pop(0)}"
    if not rest or rest[0] == "*" or rest[0].startswith("__"):
        return
    target = MODULES.get(module, {}).get(rest[0])
    if target is None:
        raise _refusal(dotted)
    if len(rest) > 1 and target.startswith("fl_model:") and not hasattr(_load(target), rest[1]):
        raise _refusal(dotted)


def _refusal(dotted: str) -> AlthingError:
    reasons = (reason for parts, reason in _REASONS if any(part in dotted.lower() for part in parts))
    return unsupported(dotted, next(reasons, "The adapter has FLARE's Client API, and no other part of nvflare."))


def _load(target: str) -> Any:
    module, _, name = target.partition(":")
    return getattr(importlib.import_module(f".{module}", __package__), name)


class _StandIn(ModuleType):
    def __init__(self, name: str):
        super().__init__(name)
        self.__spec__ = ModuleSpec(name, None, is_package=True)
        self.__path__ = []
        self.__all__ = list(MODULES.get(name, {}))
        # The release whose behavior the stand-ins have.
        self.__version__ = "2.9.0"

    def __getattr__(self, name: str) -> Any:
        target = MODULES.get(self.__name__, {}).get(name)
        if target is None:
            raise AttributeError(str(_refusal(f"{self.__name__}.{name}")))
        return _load(target)
