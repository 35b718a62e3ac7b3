"""Trains on one site's digits through FLARE's Client API. It runs unchanged under FLARE and under Althing."""

import argparse
import zlib

import numpy
import nvflare.client as flare
import torch
from model import Net
from nvflare.client.tracking import SummaryWriter
from torch.nn import functional
from torch.utils.data import DataLoader, TensorDataset

BATCH = 32


def load_data(path: str) -> tuple[TensorDataset, TensorDataset]:
    """Reads 64 pixels and the digit from each row. A hash of its pixels puts one row in five in the test set."""
    table = torch.from_numpy(numpy.loadtxt(path, numpy.float32, delimiter=",", skiprows=1))
    images, digits = table[:, :64].reshape(-1, 1, 8, 8) / 16, table[:, 64].long()
    is_test = torch.tensor([zlib.crc32(image.tobytes()) % 5 == 0 for image in images.numpy()])
    return TensorDataset(images[~is_test], digits[~is_test]), TensorDataset(images[is_test], digits[is_test])


def evaluate(model: Net, test_set: TensorDataset) -> dict[str, float]:
    images, digits = test_set.tensors
    with torch.no_grad():
        scores = model.eval()(images)
    return {
        "accuracy": (scores.argmax(1) == digits).double().mean().item(),
        "val_loss": functional.cross_entropy(scores, digits).item(),
    }


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("--data", default="digits.csv")
    parser.add_argument("--epochs", type=int, default=1)
    parser.add_argument("--lr", type=float, default=0.01)
    args = parser.parse_args()

    train_set, test_set = load_data(args.data)
    loader = DataLoader(train_set, BATCH, shuffle=True, generator=torch.Generator().manual_seed(0))
    model = Net()
    optimizer = torch.optim.SGD(model.parameters(), args.lr, momentum=0.9)
    steps = args.epochs * len(loader)

    flare.init()
    writer = SummaryWriter()
    while flare.is_running():
        received = flare.receive()
        model.load_state_dict(received.params)
        metrics = evaluate(model, test_set)
        if flare.is_evaluate():
            flare.send(flare.FLModel(metrics=metrics))
            continue

        model.train()
        batches = (batch for _ in range(args.epochs) for batch in loader)
        for step, (images, digits) in enumerate(batches, received.current_round * steps):
            optimizer.zero_grad()
            loss = functional.cross_entropy(model(images), digits)
            loss.backward()
            optimizer.step()
            writer.add_scalar("train_loss", loss.item(), step)

        print(f"{flare.get_site_name()} has trained in round {received.current_round}")
        flare.send(flare.FLModel(params=model.state_dict(), metrics=metrics, meta={"NUM_STEPS_CURRENT_ROUND": steps}))


if __name__ == "__main__":
    main()
