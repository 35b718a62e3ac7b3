"""A regression in the form that a `transformers.Trainer` expects."""

import torch


class Net(torch.nn.Module):
    def __init__(self):
        super().__init__()
        torch.manual_seed(0)
        self.layer = torch.nn.Linear(4, 1)

    def forward(self, features, labels):
        predictions = self.layer(features).squeeze(1)
        return {"loss": (predictions - labels).square().mean(), "logits": predictions}
