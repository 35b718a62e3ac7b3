"""FedProx (Li et al. 2020) for a training loop that is not ours."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence

import torch


@contextlib.contextmanager
def pulled_toward_start(parameters: Sequence[torch.Tensor], weight: float) -> Iterator[None]:
    """Inside, each optimizer step also descends `weight / 2` times the squared distance from the present values.

    The term is added just before the step, so gradient accumulation and loss scaling do not change its weight.

    Raises:
        RuntimeError: PyTorch is older than 2.0, or no `torch.optim` optimizer has stepped these parameters.
    """
    try:
        from torch.optim.optimizer import register_optimizer_step_pre_hook
    except ImportError as error:
        raise RuntimeError("fedprox needs PyTorch 2 to reach your loop's optimizer. Upgrade, or use fedavg.") from error

    anchors = {id(one): one.detach().clone() for one in parameters}
    has_stepped = False

    def pull(optimizer: torch.optim.Optimizer, _args: object, _options: object) -> None:
        nonlocal has_stepped
        if isinstance(optimizer, torch.optim.LBFGS) or getattr(optimizer, "grad_scale", None) is not None:
            raise RuntimeError(
                "fedprox cannot reach the gradients of LBFGS, or of a fused optimizer under loss scaling. "
                "Use another optimizer, or fedavg."
            )
        for one in (one for group in optimizer.param_groups for one in group["params"]):
            if id(one) in anchors and one.grad is not None:
                one.grad = (one.detach() - anchors[id(one)]).mul_(weight).add_(one.grad)
                has_stepped = True

    hook = register_optimizer_step_pre_hook(pull)
    try:
        yield
    finally:
        hook.remove()
    if not has_stepped:
        raise RuntimeError("fedprox needs a loop that steps a `torch.optim` optimizer. Use one, or use fedavg.")
