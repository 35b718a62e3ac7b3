"""Writes binomial-gaussian.json: reference values for a Gaussian with a binomial sensitivity.

Run it with dp-accounting 0.6.0 and mpmath installed. It takes a few minutes.
"""

import json
from importlib.metadata import version
from pathlib import Path

import mpmath as mp
import numpy as np
from dp_accounting.pld import privacy_loss_distribution
from scipy import special, stats

# sites, sampling probability, noise multiplier, steps, delta
RUNS = [
    (2, 0.1, 4.7, 100, 1e-6),
    (10, 0.1, 22.5, 100, 1e-6),
    (3, 0.01, 1.5, 1000, 1e-5),
    (16, 0.01, 3.5, 1000, 1e-6),
    (4, 0.5, 3.0, 1, 1e-6),
    (2, 0.05, 0.9, 10, 1e-8),
    (16, 0.95, 200.0, 50, 1e-6),
    (5, 0.002, 1.2, 5000, 1e-6),
]
# sites, sampling probability, noise multiplier
CURVES = [(2, 0.1, 1.0), (3, 1e-5, 2.0), (16, 0.02, 5.0), (8, 0.97, 30.0), (4, 0.3, 0.3), (16, 0.001, 100.0)]
ORDERS = [1.01, 2, 5.5, 32, 256, 4096]


def weights_of(sites: int, q: float) -> np.ndarray:
    return stats.binom.pmf(range(sites + 1), sites, q)


def library_epsilons(sites: int, q: float, z: float, steps: int, delta: float) -> dict[str, float]:
    """The library's upper bounds on epsilon in each direction, with a grid of a hundredth of a step's loss."""
    step = privacy_loss_distribution.from_mixture_gaussian_mechanism(
        z,
        [float(k) for k in range(sites + 1)],
        list(weights_of(sites, q)),
        value_discretization_interval=sites * q / z / 100,
        log_mass_truncation_bound=-40,
    )
    run = step.self_compose(steps)
    # The library only exposes the maximum over both directions.
    return {
        "remove": run._pmf_remove.get_epsilon_for_delta(delta),
        "add": run._pmf_add.get_epsilon_for_delta(delta),
    }


def divergence(sites: int, q: float, z: float, power: float) -> float:
    """log E[(P/Q)^power] under Q = N(0, 1), divided by the order minus 1. A negative power is an addition."""
    mp.mp.dps = 30
    rate, ks = mp.mpf(q), range(sites + 1)
    terms = [mp.binomial(sites, k) * rate**k * (1 - rate) ** (sites - k) * mp.exp(-((k / mp.mpf(z)) ** 2) / 2) for k in ks]

    def log_integrand(x: mp.mpf) -> mp.mpf:
        return power * mp.log(mp.polyval(terms[::-1], mp.exp(x / z))) - x * x / 2

    # A scan in doubles finds the unit intervals that matter.
    reach = power * sites / z
    xs = np.arange(np.floor(min(0, reach)) - 15, max(0, reach) + 15, 0.25)
    exponents = np.array([float(mp.log(term)) for term in terms])[:, None] + np.outer(ks, xs / z)
    scan = power * special.logsumexp(exponents, axis=0) - xs * xs / 2
    starts = sorted({int(x) + side for x in xs[scan > scan.max() - 80] for side in (-1, 0)})
    total = mp.fsum(
        mp.quad(lambda x: mp.exp(log_integrand(x) - scan.max()), [start, start + 1], method="gauss-legendre")
        for start in starts
    )
    log_moment = mp.log(total / mp.sqrt(2 * mp.pi)) + scan.max()
    return float(log_moment / (power - 1 if power > 0 else -power))


def main() -> None:
    names = ("sites", "samplingProbability", "noiseMultiplier", "steps", "delta")
    vectors = {
        "versions": {name: version(name) for name in ("dp-accounting", "mpmath")},
        "runs": [{**dict(zip(names, run)), **library_epsilons(*run)} for run in RUNS],
        "orders": ORDERS,
        "curves": [
            {
                **dict(zip(names, curve)),
                "remove": [divergence(*curve, order) for order in ORDERS],
                "add": [divergence(*curve, 1 - order) for order in ORDERS],
            }
            for curve in CURVES
        ],
    }
    Path(__file__).with_suffix(".json").write_text(json.dumps(vectors, indent="\t") + "\n")


if __name__ == "__main__":
    main()
