"""The writers of `nvflare.client.tracking`. Numbers go to this organization's node, and the rest to its log."""

from __future__ import annotations

import logging
from collections.abc import Mapping
from typing import Any

from ..scalars import log_scalar
from .fl_model import AnalyticsDataType

_log = logging.getLogger("althing_node")


def log(key: str, value: Any, data_type: AnalyticsDataType, ctx: object = None, **options: Any) -> None:
    """Records one value, or a dictionary of them, at the step in the option `global_step`."""
    if data_type in (AnalyticsDataType.SCALAR, AnalyticsDataType.METRIC):
        values = {key: value}
    elif data_type == AnalyticsDataType.SCALARS:
        values = {f"{key}/{name}": one for name, one in value.items()}
    elif data_type == AnalyticsDataType.METRICS:
        values = value
    else:
        _log.info("%s: %s", key, value)
        return

    for tag, one in values.items():
        log_scalar(tag, one, options.get("global_step"))


def get_logger(subject: object = None, name: str | None = None) -> logging.Logger:
    """Stands in for the loggers of `nvflare.fuel.utils.log_utils`. They write to the process's output."""
    return _log.getChild("script")


class _Writer:
    def __init__(self, ctx: object = None):
        self.ctx = ctx


class SummaryWriter(_Writer):
    def add_scalar(self, tag: str, scalar: float, global_step: int | None = None, **options: Any) -> None:
        log(tag, scalar, AnalyticsDataType.SCALAR, global_step=global_step)

    def add_scalars(self, tag: str, scalars: Mapping[str, float], global_step: int | None = None, **_: Any) -> None:
        log(tag, scalars, AnalyticsDataType.SCALARS, global_step=global_step)

    def flush(self) -> None:
        """The values travel with the script's next result."""


class WandBWriter(_Writer):
    def log(self, metrics: Mapping[str, float], step: int | None = None) -> None:
        log("metrics", metrics, AnalyticsDataType.METRICS, global_step=step)


class MLflowWriter(_Writer):
    def log_metric(self, key: str, value: float, step: int | None = None) -> None:
        log(key, value, AnalyticsDataType.METRIC, global_step=step)

    def log_metrics(self, metrics: Mapping[str, float], step: int | None = None) -> None:
        log("metrics", metrics, AnalyticsDataType.METRICS, global_step=step)

    def log_param(self, key: str, value: Any) -> None:
        log(key, value, AnalyticsDataType.PARAMETER)

    def log_params(self, values: Mapping[str, Any]) -> None:
        log("params", values, AnalyticsDataType.PARAMETERS)

    def log_text(self, text: str, artifact_file_path: str) -> None:
        log(artifact_file_path, text, AnalyticsDataType.TEXT)

    def set_tag(self, key: str, tag: Any) -> None:
        log(key, tag, AnalyticsDataType.TAG)

    def set_tags(self, tags: Mapping[str, Any]) -> None:
        log("tags", tags, AnalyticsDataType.TAGS)
