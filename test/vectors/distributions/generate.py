"""Writes scipy.json. Each row holds a function's arguments, then its value."""

import json
from itertools import product
from pathlib import Path

import scipy
from scipy import special, stats

DEGREES = [1, 2.5, 7, 30, 682, 1e5, 1e7]
rows = {
    "logGamma": [[x, special.gammaln(x)] for x in [1e-300, 1e-5, 0.5, 1, 2, 3, 9.99, 10, 171.5, 1e6, 1e15]],
    "studentTail": [[t, n, stats.t.sf(t, n)] for t, n in product([-4, 0, 0.01, 1, 1.96, 6, 30, 1e6], DEGREES)],
    "studentQuantile": [[p, n, stats.t.ppf(p, n)] for p, n in product([1e-12, 0.025, 0.6, 0.975], DEGREES)],
    "chiSquaredTail": [
        [x, n, stats.chi2.sf(x, n)] for n in DEGREES for x in [0, 1e-6, n / 2, n, n + 3, n + 9 * n**0.5, n + 1200]
    ],
    "fTail": [[f, m, n, stats.f.sf(f, m, n)] for f, m, n in product([0, 0.3, 1, 4, 25], [1, 3, 39], DEGREES)],
}
Path(__file__).with_name("scipy.json").write_text(json.dumps({"version": scipy.__version__, **rows}) + "\n")
