"""Milliseconds for dp-accounting to compose one more step and state epsilon, on the coarsest grid that is tight."""

import sys
import time

from measurement import SETTING, say

from dp_accounting.pld import privacy_loss_distribution

STEPS, DELTA = SETTING["steps"], SETTING["delta"]
INTERVALS = [0.02 * 0.8**i for i in range(25)]


def one_step(interval):
    return privacy_loss_distribution.from_gaussian_mechanism(
        SETTING["noiseMultiplier"], sampling_prob=SETTING["samplingRate"], value_discretization_interval=interval
    )


def is_tight(epsilon):
    return abs(epsilon / SETTING["epsilon"] - 1) <= SETTING["tolerance"]


interval = next(i for i in INTERVALS if is_tight(one_step(i).self_compose(STEPS).get_epsilon_for_delta(DELTA)))
before = time.perf_counter()
step = one_step(interval)
total = privacy_loss_distribution.identity(interval)
for _ in range(STEPS):
    # The default keeps tails far below delta, which only lengthen the grid.
    total = total.compose(step, tail_mass_truncation=DELTA * 1e-4 / STEPS)
    epsilon = total.get_epsilon_for_delta(DELTA)
seconds = time.perf_counter() - before
if not is_tight(epsilon):
    sys.exit(f"Epsilon is {epsilon}, not {SETTING['epsilon']}.")
say("result", ms=seconds * 1000 / STEPS)
