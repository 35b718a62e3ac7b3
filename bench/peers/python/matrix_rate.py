"""The best rate of single-precision matrix products on one thread, by NumPy's BLAS."""

import timeit

from measurement import say

import numpy as np

SIDE = 768
left, right, product = np.random.default_rng().random((3, SIDE, SIDE), np.float32)
seconds = min(timeit.repeat(lambda: np.matmul(left, right, out=product), number=1, repeat=40))
say("result", flopsPerSecond=2 * SIDE**3 / seconds)
