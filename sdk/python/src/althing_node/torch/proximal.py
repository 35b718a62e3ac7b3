"""FedProx (Li et al. 2020) for a training loop that is not ours."""

from __future__ import annotations

import contextlib
import weakref
from collections.abc import Iterator, Sequence
from typing import Any

import torch

Args = tuple[Any, ...]
Options = dict[str, Any]


@contextlib.contextmanager
def pulled_toward_start(parameters: Sequence[torch.Tensor], weight: float) -> Iterator[None]:
    """Inside, each optimizer step also descends `weight / 2` times the squared distance from the present values.

    The term is added just before the step, so gradient accumulation, loss scaling and clipping do not change it.

    Raises:
        RuntimeError: PyTorch is older than 2.0, or no `torch.optim` optimizer has stepped these parameters.
    """
    try:
        from torch.optim.optimizer import register_optimizer_step_pre_hook
    except ImportError as error:
        raise RuntimeError(
            "fedprox needs PyTorch 2 to hook into your loop's optimizer. Upgrade, or use fedavg."
        ) from error

    term = _Term(parameters, weight)
    hook = register_optimizer_step_pre_hook(term.before_step)
    try:
        yield
    finally:
        hook.remove()
    if not term.pulled:
        raise RuntimeError("fedprox needs a loop that steps a `torch.optim` optimizer. Use one, or use fedavg.")


class _Term:
    def __init__(self, parameters: Sequence[torch.Tensor], weight: float):
        self._anchors = {id(one): one.detach().clone() for one in parameters}
        self._weight = weight
        self.pulled: dict[int, tuple[weakref.ref[torch.Tensor], int]] = {}
        """By parameter: the last gradient that got the term, and its version then."""

    def before_step(self, optimizer: torch.optim.Optimizer, args: Args, options: Options) -> tuple[Args, Options]:
        """Adds the term now, or after the step's closure has computed the gradients. `args` begin with `optimizer`."""
        if isinstance(optimizer, torch.optim.LBFGS) or getattr(optimizer, "grad_scale", None) is not None:
            raise RuntimeError(
                "fedprox cannot access the gradients of LBFGS, or of a fused optimizer under loss scaling. "
                "Use another optimizer, or fedavg."
            )

        is_positional = len(args) > 1 and callable(args[1])
        closure = args[1] if is_positional else options.get("closure")
        if closure is None:
            self._add(optimizer)
            return args, options

        def with_term() -> object:
            loss = closure()
            self._add(optimizer)
            return loss

        return ((args[0], with_term, *args[2:]), options) if is_positional else (args, options | {"closure": with_term})

    def _add(self, optimizer: torch.optim.Optimizer) -> None:
        for one in (one for group in optimizer.param_groups for one in group["params"]):
            if id(one) not in self._anchors or self._has_term(one):
                continue
            pull = (one.detach() - self._anchors[id(one)]).mul_(self._weight)
            one.grad = pull if one.grad is None else pull.add_(one.grad)
            self.pulled[id(one)] = (weakref.ref(pull), pull._version)

    def _has_term(self, one: torch.Tensor) -> bool:
        """An optimizer that wraps or extends another passes the same gradients through two steps."""
        if (gradient := one.grad) is None or id(one) not in self.pulled:
            return False
        pulled, version = self.pulled[id(one)]
        return gradient._version == version and pulled() is gradient
