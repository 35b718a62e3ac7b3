"""The loss of `nvflare.app_opt.tf.fedprox_loss`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import tensorflow


class TFFedProxLoss(tensorflow.keras.losses.Loss):  # type: ignore[misc]
    """Adds FedProx's term (Li et al. 2020) to a loss: mu / 2 times the squared distance between two models."""

    def __init__(
        self,
        local_model_weights: Sequence[Any],
        global_model_weights: Sequence[Any],
        mu: float,
        loss_fun: Any,
        **options: Any,
    ):
        super().__init__(**options)
        self._pairs = list(zip(local_model_weights, global_model_weights, strict=True))
        self.mu, self.loss_fun = mu, loss_fun

    def call(self, y_true: Any, y_pred: Any) -> Any:
        distance = sum(tensorflow.reduce_sum(tensorflow.square(own - other)) for own, other in self._pairs)
        return self.loss_fun(y_true, y_pred) + self.mu / 2 * distance
