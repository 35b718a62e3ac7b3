"""The base classes of FLARE's components, the messages that they exchange, and filters."""

from __future__ import annotations

import logging
import re
from enum import Enum
from typing import Any

import numpy

from ..fl_model import FLMetaKey, FLModel, ParamsType

_log = logging.getLogger("althing_node.job")


class DataKind(str, Enum):  # noqa: UP042 - A StrEnum would not print as FLARE's does.
    WEIGHTS = "WEIGHTS"
    WEIGHT_DIFF = "WEIGHT_DIFF"
    METRICS = "METRICS"
    COLLECTION = "COLLECTION"


class FLContext:
    """Holds the job's rounds and the current round."""

    def __init__(self, identity: str = "server"):
        self._identity = identity
        self._props: dict[str, Any] = {}

    def get_prop(self, key: str, default: Any = None) -> Any:
        return self._props.get(key, default)

    def set_prop(self, key: str, value: Any, private: bool = True, sticky: bool = True) -> None:
        self._props[key] = value

    def get_identity_name(self, default: str = "") -> str:
        return self._identity


class Shareable(dict[str, Any]):
    """Carries a DXO under the key `DXO`."""

    def __init__(self, *arguments: Any):
        super().__init__(*arguments)
        self._headers: dict[str, Any] = {}

    def get_header(self, key: str, default: Any = None) -> Any:
        return self._headers.get(key, default)

    def set_header(self, key: str, value: Any) -> None:
        self._headers[key] = value

    get_peer_prop = get_cookie = get_header

    def get_return_code(self, default: str = "OK") -> str:
        return default


class DXO:
    def __init__(self, data_kind: str, data: Any, meta: dict[str, Any] | None = None):
        self.data_kind, self.data, self.meta = data_kind, data, {} if meta is None else meta

    def get_meta_prop(self, key: str, default: Any = None) -> Any:
        return self.meta.get(key, default)

    def set_meta_prop(self, key: str, value: Any) -> None:
        self.meta[key] = value

    def get_meta_props(self) -> dict[str, Any]:
        return self.meta

    def update_shareable(self, shareable: Shareable) -> Shareable:
        shareable["DXO"] = self
        return shareable

    def to_shareable(self) -> Shareable:
        return self.update_shareable(Shareable())


def from_shareable(shareable: Shareable) -> DXO:
    dxo: DXO = shareable["DXO"]
    return dxo


class FLModelUtils:
    @staticmethod
    def to_shareable(model: FLModel) -> Shareable:
        meta = model.meta.copy()
        if model.metrics is not None:
            meta[FLMetaKey.INITIAL_METRICS] = model.metrics
        if model.params is None:
            return DXO(DataKind.METRICS, model.metrics, meta).to_shareable()
        kind = DataKind.WEIGHT_DIFF if model.params_type == ParamsType.DIFF else DataKind.WEIGHTS
        shareable = DXO(kind, model.params, meta).to_shareable()
        shareable.set_header(FLMetaKey.CURRENT_ROUND, model.current_round)
        return shareable

    @staticmethod
    def from_shareable(shareable: Shareable, fl_ctx: FLContext | None = None) -> FLModel:
        dxo = from_shareable(shareable)
        if dxo.data_kind == DataKind.METRICS:
            return FLModel(metrics=dxo.data, meta=dxo.meta)
        return FLModel(
            ParamsType.DIFF if dxo.data_kind == DataKind.WEIGHT_DIFF else ParamsType.FULL,
            dxo.data,
            metrics=dict.get(dxo.meta, FLMetaKey.INITIAL_METRICS),
            current_round=shareable.get_header(FLMetaKey.CURRENT_ROUND),
            meta=dxo.meta,
        )

    @staticmethod
    def update_model(model: FLModel, model_update: FLModel, replace_meta: bool = True) -> FLModel:
        model.meta = model_update.meta if replace_meta else {**model.meta, **model_update.meta}
        model.metrics = model_update.metrics
        if model_update.params_type == ParamsType.FULL:
            model.params = model_update.params
        else:
            model.params.update({name: model.params[name] + one for name, one in model_update.params.items()})
        return model


class FLComponent:
    """Its methods for logging write to the process's output."""

    logger = _log

    def __init__(self, *arguments: Any, **options: Any):
        """Subclasses need not call this."""

    def handle_event(self, event_type: str, fl_ctx: FLContext) -> None:
        """Ignores the event."""

    def debug(self, msg: str) -> None:
        _log.debug("%s", msg)

    def info(self, msg: str) -> None:
        _log.info("%s", msg)

    def warning(self, msg: str) -> None:
        _log.warning("%s", msg)

    error = exception = critical = warning

    def panic(self, msg: str) -> None:
        raise RuntimeError(msg)

    def log_debug(self, fl_ctx: object, msg: str, fire_event: bool = False) -> None:
        self.debug(msg)

    def log_info(self, fl_ctx: object, msg: str, fire_event: bool = False) -> None:
        _log.info("%s", msg)

    def log_warning(self, fl_ctx: object, msg: str, fire_event: bool = False) -> None:
        _log.warning("%s", msg)

    log_error = log_exception = log_critical = log_warning

    def system_panic(self, reason: str, fl_ctx: object) -> None:
        self.panic(reason)


class Filter(FLComponent):
    def process(self, shareable: Shareable, fl_ctx: FLContext) -> Shareable:
        raise NotImplementedError


class DXOFilter(Filter):
    def __init__(self, supported_data_kinds: list[str] | None, data_kinds_to_filter: list[str] | None):
        self.data_kinds = data_kinds_to_filter or supported_data_kinds

    def process(self, shareable: Shareable, fl_ctx: FLContext) -> Shareable:
        dxo = from_shareable(shareable)
        if not dxo.data or (self.data_kinds and dxo.data_kind not in self.data_kinds):
            return shareable
        return (self.process_dxo(dxo, shareable, fl_ctx) or dxo).update_shareable(shareable)

    def process_dxo(self, dxo: DXO, shareable: Shareable, fl_ctx: FLContext) -> DXO | None:
        raise NotImplementedError


class ExcludeVars(DXOFilter):
    """Removes the tensors in a list of names, or those in whose names a regular expression is found."""

    def __init__(self, exclude_vars: list[str] | str | None = None, data_kinds: list[str] | None = None):
        super().__init__([DataKind.WEIGHTS, DataKind.WEIGHT_DIFF], data_kinds)
        self.exclude_vars = exclude_vars

    def process_dxo(self, dxo: DXO, shareable: Shareable, fl_ctx: FLContext) -> DXO:
        dxo.data = {name: value for name, value in dxo.data.items() if not self.excludes(name)}
        return dxo

    def excludes(self, name: str) -> bool:
        if isinstance(self.exclude_vars, str):
            return bool(self.exclude_vars and re.search(self.exclude_vars, name))
        return name in (self.exclude_vars or ())


class PercentilePrivacy(DXOFilter):
    """Zeroes the values below a percentile of all magnitudes, and clips the others to `gamma` for each step.

    It follows Shokri and Shmatikov (2015) as FLARE does, and gives no differential privacy.
    """

    def __init__(self, percentile: float = 10, gamma: float = 0.01, data_kinds: list[str] | None = None):
        super().__init__([DataKind.WEIGHTS, DataKind.WEIGHT_DIFF], data_kinds)
        self.percentile, self.gamma = percentile, gamma

    def process_dxo(self, dxo: DXO, shareable: Shareable, fl_ctx: FLContext) -> DXO:
        if self.gamma <= 0 or not 0 <= self.percentile <= 100:
            return dxo
        steps = dxo.get_meta_prop(FLMetaKey.NUM_STEPS_CURRENT_ROUND, 1)
        rates = {name: numpy.asarray(one) / steps for name, one in dxo.data.items()}
        cutoff = numpy.percentile(numpy.concatenate([abs(one).ravel() for one in rates.values()]), self.percentile)
        for name, rate in rates.items():
            if rate.ndim > 0:
                dxo.data[name] = numpy.where(abs(rate) < cutoff, 0, rate).clip(-self.gamma, self.gamma) * steps
        return dxo
