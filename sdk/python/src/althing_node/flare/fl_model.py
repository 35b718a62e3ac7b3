"""FLARE's `FLModel` and the constants that scripts import, with the names and values of nvflare 2.9."""

from __future__ import annotations

import math
from collections.abc import Mapping
from enum import Enum
from typing import Any


class ParamsType(str, Enum):  # noqa: UP042 - A StrEnum would not print as FLARE's does.
    FULL = "FULL"
    DIFF = "DIFF"


class FLModel:
    """A task for the script, or its result.

    Raises:
        ValueError: `params_type` is unknown, or is given without `params`.
        TypeError: `metrics` or `meta` is not a dictionary.
    """

    def __init__(
        self,
        params_type: str | ParamsType | None = None,
        params: Any = None,
        optimizer_params: Any = None,
        metrics: dict[str, Any] | None = None,
        start_round: int | None = 0,
        current_round: int | None = None,
        total_rounds: int | None = None,
        meta: dict[str, Any] | None = None,
    ):
        if params_type is not None and params is None:
            raise ValueError("An FLModel with params_type needs params.")
        for name, value in (("metrics", metrics), ("meta", meta)):
            if not isinstance(value, dict | None):
                raise TypeError(f"An FLModel's {name} must be a dictionary.")

        self.params_type = None if params is None else ParamsType(params_type or ParamsType.FULL)
        self.params, self.optimizer_params = params, optimizer_params
        self.metrics, self.meta = metrics, {} if meta is None else meta
        self.start_round, self.current_round, self.total_rounds = start_round, current_round, total_rounds

    def summary(self) -> dict[str, Any]:
        """Returns the fields that are set, with the length of each dictionary in its place."""
        fields = {name: value for name, value in vars(self).items() if value is not None}
        return {name: len(value) if isinstance(value, dict) else value for name, value in fields.items()}

    def __repr__(self) -> str:
        return str(self.summary())


class FLMetaKey:
    NUM_STEPS_CURRENT_ROUND = "NUM_STEPS_CURRENT_ROUND"
    INITIAL_METRICS = "initial_metrics"
    VALIDATE_TYPE = "validate_type"
    SUBMIT_MODEL_NAME = "submit_model_name"
    START_ROUND = "start_round"
    CURRENT_ROUND = "current_round"
    TOTAL_ROUNDS = "total_rounds"
    JOB_ID = "job_id"
    SITE_NAME = "site_name"


def read_steps(meta: Mapping[str, Any]) -> float | None:
    """Like FLARE's FedAvg, this takes anything but a positive finite number for absent."""
    value = meta.get(FLMetaKey.NUM_STEPS_CURRENT_ROUND)
    try:
        steps = 0.0 if value is None or isinstance(value, bool) else float(value)
    except (TypeError, ValueError, OverflowError):
        return None
    return steps if 0 < steps < math.inf else None


class AlgorithmConstants:
    FEDPROX_MU = "fedprox_mu"


class AppConstants:
    CONTRIBUTION_ROUND = "current_round"
    CURRENT_ROUND = "current_round"
    NUM_ROUNDS = "num_rounds"
    TASK_TRAIN = "train"
    TASK_VALIDATION = "validate"
    TASK_SUBMIT_MODEL = "submit_model"


class ReturnCode:
    OK = "OK"


class ReservedKey:
    IDENTITY_NAME = "client_name"


class ModelName:
    BEST_MODEL = "best_model"
    FINAL_MODEL = "final_model"


class NPConstants:
    NUMPY_KEY = "numpy_key"


class ConfigKey:
    TASK_NAME = "TASK_NAME"
    TASK_EXCHANGE = "TASK_EXCHANGE"
    EXCHANGE_FORMAT = "exchange_format"
    TRANSFER_TYPE = "transfer_type"
    TRAIN_WITH_EVAL = "train_with_eval"
    TRAIN_TASK_NAME = "train_task_name"
    EVAL_TASK_NAME = "eval_task_name"
    SUBMIT_MODEL_TASK_NAME = "submit_model_task_name"


class ExchangeFormat(str, Enum):  # noqa: UP042 - A StrEnum would not print as FLARE's does.
    RAW = "raw"
    PYTORCH = "pytorch"
    NUMPY = "numpy"
    KERAS_LAYER_WEIGHTS = "keras_layer_weights"


class AnalyticsDataType(Enum):
    SCALAR = "SCALAR"
    SCALARS = "SCALARS"
    METRIC = "METRIC"
    METRICS = "METRICS"
    PARAMETER = "PARAMETER"
    PARAMETERS = "PARAMETERS"
    TAG = "TAG"
    TAGS = "TAGS"
    TEXT = "TEXT"
