"""Classifies handwritten digits with a small convolutional network."""

import zlib

import pandas
import torch
from torch import nn
from torch.utils.data import DataLoader, TensorDataset

table = pandas.read_csv("digits-8x8.csv")
digits = torch.tensor(table.pop("digit").values)
images = torch.tensor(table.values / 16, dtype=torch.float32).view(-1, 1, 8, 8)
# Each record decides its own side. A split by position would let one record move others, and void the guarantee.
is_test = torch.tensor([zlib.crc32(image.tobytes()) % 5 == 0 for image in images.numpy()])
records = TensorDataset(images[~is_test], digits[~is_test])

model = nn.Sequential(
    nn.Conv2d(1, 16, 3, padding=1), nn.Tanh(), nn.MaxPool2d(2),
    nn.Conv2d(16, 32, 3, padding=1), nn.Tanh(), nn.MaxPool2d(2),
    nn.Flatten(), nn.Linear(128, 10),
)  # fmt: skip

optimizer = torch.optim.SGD(model.parameters(), lr=0.1, momentum=0.9)
for epoch in range(20):
    for x, y in DataLoader(records, 64, shuffle=True):
        optimizer.zero_grad()
        nn.functional.cross_entropy(model(x), y).backward()
        optimizer.step()

model.eval()
x, y = images[is_test], digits[is_test]
print(f"{(model(x).argmax(1) == y).float().mean():.1%} accuracy on {len(y)} test digits")
