"""Times one clipped step beside a plain step and each of Opacus's modes."""

import statistics
import time
import warnings
from collections.abc import Callable

import numpy
import torch
from althing_node.torch.training import TorchModel
from opacus import GradSampleModule
from opacus.grad_sample import GradSampleModuleExpandedWeights, GradSampleModuleFastGradientClipping
from opacus.optimizers import DPOptimizer, DPOptimizerFastGradientClipping
from opacus.utils.fast_gradient_clipping_utils import DPLossFastGradientClipping
from torch import nn
from workloads import BATCH, DEVICE, Row, Workload, compute_losses

Step = Callable[[], object]

OPACUS_MODES = {
    "hooks": GradSampleModule,
    "ghost": GradSampleModuleFastGradientClipping,
    "expanded weights": GradSampleModuleExpandedWeights,
}
MAX_REPEATS = 9
TIMING_SECONDS = 2
PROFILED_OPERATORS = 12


def time_step(step: Step) -> float:
    """Returns the median in milliseconds, without a first step that warms up."""
    seconds: list[float] = []
    while len(seconds) <= MAX_REPEATS and sum(seconds[1:]) < TIMING_SECONDS:
        began = time.perf_counter()
        step()
        if DEVICE == "cuda":
            torch.cuda.synchronize()
        seconds.append(time.perf_counter() - began)
    return 1000 * statistics.median(seconds[1:])


def prepare_plain(workload: Workload) -> Step:
    model, batch = workload.build_model(), workload.generate_records(BATCH).tensors

    def step() -> None:
        model.zero_grad()
        compute_losses(model, batch).mean().backward()

    return step


def prepare_clipped(workload: Workload) -> Step:
    trainer = TorchModel(workload.build_model(), workload.generate_records(BATCH), compute_losses, batch=BATCH)
    return lambda: trainer.clipped_sum(numpy.arange(BATCH), 1.0)


def prepare_opacus(workload: Workload, mode: str) -> Step:
    model, (inputs, labels) = workload.build_model(), workload.generate_records(BATCH).tensors
    for layer in model.modules():
        # Opacus's hooks fail on a result that is changed in place.
        if isinstance(layer, nn.ReLU):
            layer.inplace = False
    wrapped, criterion = OPACUS_MODES[mode](model), nn.CrossEntropyLoss()
    descent = torch.optim.SGD([one for one in wrapped.parameters() if one.requires_grad], 0.0)
    kind = DPOptimizerFastGradientClipping if mode == "ghost" else DPOptimizer
    optimizer = kind(descent, noise_multiplier=0.0, max_grad_norm=1.0, expected_batch_size=BATCH)
    if mode == "ghost":
        criterion = DPLossFastGradientClipping(wrapped, optimizer, criterion)

    def step() -> None:
        optimizer.zero_grad()
        criterion(wrapped(inputs), labels).backward()
        optimizer.step()

    return step


def time_opacus(workload: Workload) -> dict[str, float]:
    """Returns the milliseconds of each mode that can train the workload."""
    found = {}
    for mode in OPACUS_MODES:
        try:
            found[mode] = time_step(prepare_opacus(workload, mode))
        except (RuntimeError, TypeError) as error:
            warnings.warn(f"Opacus's mode '{mode}' fails on {workload}: {error}", stacklevel=1)
    return found


def profile_step(step: Step) -> list[Row]:
    """Returns the operators that take the most time on the device."""
    with torch.profiler.profile() as profile:
        step()
    measure = "self_device_time_total" if DEVICE == "cuda" else "self_cpu_time_total"
    operators = [one for one in profile.key_averages() if one.key.startswith("aten::")]
    operators.sort(key=lambda one: -getattr(one, measure))
    return [
        {"operator": one.key, "calls": one.count, "ms": getattr(one, measure) / 1000}
        for one in operators[:PROFILED_OPERATORS]
    ]


def measure_steps(workload: Workload) -> tuple[Row, list[Row]]:
    """Returns the timings, and the profile of the clipped step."""
    plain_ms, opacus = time_step(prepare_plain(workload)), time_opacus(workload)
    fastest = min(opacus, key=opacus.__getitem__)
    step = prepare_clipped(workload)
    clipped_ms = time_step(step)
    timings: Row = {
        **workload.describe(),
        "plain ms": plain_ms,
        "Opacus ms": opacus[fastest],
        "Opacus's fastest mode": fastest,
        "clipped ms": clipped_ms,
        "over plain": clipped_ms / plain_ms,
        "over Opacus": clipped_ms / opacus[fastest],
    }
    return timings, profile_step(step)
