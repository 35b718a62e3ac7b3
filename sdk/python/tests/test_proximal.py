"""FedProx's term in a user's loop."""

import contextlib
import unittest

import torch
from althing_node.torch.proximal import pulled_toward_start

MU = 1.0


class Wrapper(torch.optim.Optimizer):
    """In the shape of Lookahead and SAM."""

    def __init__(self, parameters):
        super().__init__(parameters, {})
        self.inner = torch.optim.SGD(self.param_groups, 0.1)

    def step(self):
        self.inner.step()


class Logged(torch.optim.SGD):
    def step(self):
        super().step()


def trained(how, make=lambda one: torch.optim.SGD(one, 0.1), closure=False, alternates=False, keeps=False):
    parameters = [torch.nn.Parameter(torch.zeros(1)) for _ in range(2)]
    optimizer = make(parameters)
    with pulled_toward_start(parameters, MU) if how == "hook" else contextlib.nullcontext():
        for step in range(20):

            def backward(step=step):
                optimizer.zero_grad(set_to_none=not keeps)
                loss = sum((one - 1).square().sum() for one in ([parameters[step % 2]] if alternates else parameters))
                if how == "loss":
                    loss = loss + MU / 2 * sum(one.square().sum() for one in parameters)
                loss.backward()
                return loss

            if closure:
                optimizer.step(backward)
            else:
                backward()
                optimizer.step()
    return parameters[0].item()


class Proximal(unittest.TestCase):
    def test_equals_the_proximal_loss(self):
        # PyTorch hooks a class's `step` once it has an instance.
        torch.optim.SGD([torch.nn.Parameter(torch.zeros(1))], 0.1)
        loops = [{}, {"closure": True}, {"alternates": True}, {"keeps": True}]
        for loop in [*loops, {"make": Wrapper}, {"make": lambda one: Logged(one, 0.1)}]:
            with self.subTest(loop):
                self.assertAlmostEqual(trained("hook", **loop), trained("loss", **loop), 5)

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
