"""FedProx's term in a user's loop."""

import unittest

import torch
from althing_node.torch.proximal import pulled_toward_start


class Proximal(unittest.TestCase):
    def test_adds_the_term_once_for_each_step(self):
        weight = torch.nn.Parameter(torch.ones(1))
        optimizer = torch.optim.SGD([weight], lr=0.5)
        with pulled_toward_start([weight], 1.0):
            for _ in range(2):
                optimizer.zero_grad()
                for _ in range(2):
                    weight.sum().backward()
                optimizer.step()
        # 1 - 0.5 * 2, and then 0 - 0.5 * (2 + (0 - 1)).
        self.assertEqual(weight.item(), -0.5)

        optimizer.zero_grad()
        weight.sum().backward()
        optimizer.step()
        self.assertEqual(weight.item(), -1)

    def test_refuses_a_loop_that_it_cannot_reach(self):
        weight = torch.nn.Parameter(torch.ones(1))
        with self.assertRaisesRegex(RuntimeError, "steps a `torch.optim`"), pulled_toward_start([weight], 1.0):
            weight.data -= 1
        with self.assertRaisesRegex(RuntimeError, "LBFGS"), pulled_toward_start([weight], 1.0):
            torch.optim.LBFGS([weight]).step(weight.sum)
