"""What `log_scalar` passes to the node."""

from __future__ import annotations

import json
import math
import unittest
import warnings
from importlib.util import find_spec
from typing import Any

import numpy
from althing_node import log_scalar, scalars
from althing_node.trainer import pack


def taken() -> dict[str, Any]:
    """The facts as the node reads them. Its JSON has no bare NaN."""
    return json.loads(json.dumps(scalars.take_scalars(), allow_nan=False))


class Scalars(unittest.TestCase):
    def setUp(self) -> None:
        scalars.take_scalars()
        scalars._warned.clear()

    def test_are_sent_once_with_their_mean_and_steps(self) -> None:
        for value, step in [(1, None), (numpy.float32(2), numpy.int64(7)), (numpy.array([[6]]), 8.0)]:
            log_scalar("loss", value, step)
        (series,) = taken()["scalars"]
        self.assertEqual((series["tag"], series["count"], series["mean"]), ("loss", 3, 3))
        self.assertEqual([point[:2] for point in series["points"]], [[7, 2], [8, 6]])
        self.assertEqual(taken(), {})

    def test_need_not_be_finite(self) -> None:
        for value in (math.nan, math.inf, -math.inf):
            log_scalar(str(value), value, 0)
        found = [(one["mean"], one["points"][0][1]) for one in taken()["scalars"]]
        self.assertEqual(found, [(name, name) for name in ("NaN", "Infinity", "-Infinity")])

    def test_are_thinned_evenly_and_keep_their_mean(self) -> None:
        for step in range(10_000):
            log_scalar("loss", step, step)
        (series,) = taken()["scalars"]
        self.assertEqual(series["mean"], 4999.5)
        self.assertEqual([point[0] for point in series["points"]], list(range(0, 10_000, 32)))

    def test_fit_a_header_at_their_limits(self) -> None:
        for tag in range(scalars.MAX_TAGS):
            for _ in range(scalars.MAX_POINTS_PER_TAG):
                log_scalar(str(tag).ljust(scalars.MAX_TAG_BYTES, "\1"), -1.2345678901234567e-300, -scalars.MAX_STEP)
        with self.assertLogs("althing_node"):
            log_scalar("one more", 1)
        facts = taken()
        self.assertEqual([len(one["points"]) for one in facts["scalars"]], [512] * 64)
        self.assertEqual(facts["droppedScalars"], 1)
        self.assertLess(len(pack(facts, {})[1]), 2.5 * 2**20)

    def test_that_are_invalid_are_counted_without_an_error(self) -> None:
        calls: list[Any] = [(tag, 1) for tag in ("", "x" * 101, "\ud800", None, ["patient 17"])]
        calls += [("a", value) for value in ("17", None, numpy.zeros(2), 1j, 10**400)]
        calls += [("a", 1, step) for step in (0.5, "17", 2**53, math.nan)]
        with self.assertLogs("althing_node") as logs:
            for call in calls:
                log_scalar(*call)
        self.assertEqual(taken(), {"droppedScalars": len(calls)})
        self.assertEqual(len(logs.output), 3)
        self.assertNotIn("17", "".join(logs.output))

    @unittest.skipUnless(find_spec("torch"), "needs PyTorch")
    def test_may_be_tensors_and_do_not_fail_inside_vmap(self) -> None:
        import torch

        def doubled(value: torch.Tensor) -> torch.Tensor:
            log_scalar("inner", value)
            return 2 * value

        with warnings.catch_warnings():
            warnings.simplefilter("error")
            log_scalar("loss", torch.ones(2, requires_grad=True).sum(), torch.tensor(3))
        with self.assertLogs("althing_node"):
            self.assertEqual(torch.vmap(doubled)(torch.ones(2)).tolist(), [2, 2])
        facts = taken()
        self.assertEqual((facts["scalars"][0]["points"][0][:2], facts["droppedScalars"]), ([3, 2], 1))
