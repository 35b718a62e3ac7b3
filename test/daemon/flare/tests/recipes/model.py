"""A network with buffers and a head, and the same first values in every process."""

import torch


class Net(torch.nn.Module):
    def __init__(self):
        super().__init__()
        torch.manual_seed(0)
        self.body = torch.nn.Sequential(torch.nn.Linear(4, 6, bias=False), torch.nn.BatchNorm1d(6), torch.nn.Tanh())
        self.head = torch.nn.Linear(6, 1)

    def forward(self, features):
        return self.head(self.body(features)).squeeze(1)
