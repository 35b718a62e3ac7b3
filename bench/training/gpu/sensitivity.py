"""Measures how far one record moves a clipped sum, in multiples of the norm that the node charges."""

import math
from collections.abc import Sequence

import numpy
import torch
from althing_node.persons import Persons
from althing_node.torch.training import TorchModel
from torch import Tensor, nn
from torch.utils.data import TensorDataset
from workloads import BATCH, NO_LABEL, TOKENS, Row, Workload, compute_losses, pad_to_longest

# So small that every record is clipped.
CHARGED_NORM = 0.01
# What the node asks a trainer to clip to.
ASKED_NORM = CHARGED_NORM * (1 - 2**-16)
LOSS_BOUND = 8.0
# One more record fills a batch or starts another, and one fewer leaves a single record.
SAMPLE_SIZES = sorted({2, 3, BATCH // 8 + 2, 2 * BATCH // 5, BATCH - 1, BATCH, BATCH + 1, 2 * BATCH, 4 * BATCH})
ORDINARY_RECORDS = 4 * BATCH + 16
# The indices of three more records. Texts have no outliers or NaN, so all three then merely have an unusual length.
SILENT, OUTLIER, FAILING = range(ORDINARY_RECORDS, ORDINARY_RECORDS + 3)
# Persons with one row, with several that share a pass, and with so many that they are computed alone.
ROWS_PER_PERSON = [1] * 30 + [3] * 30 + [7] * 3 + [17]


def generate_records(workload: Workload) -> TensorDataset:
    records = workload.generate_records(FAILING + 1)
    inputs, labels = records.tensors
    labels[SILENT] = NO_LABEL
    if inputs.is_floating_point():
        inputs[OUTLIER] *= 1000
        inputs[FAILING] = math.nan
    elif workload.model == "lora":
        inputs[SILENT:, TOKENS // 2 :] = 0
    else:
        inputs[SILENT:].clamp_(min=1)
    return records


def group_rows() -> Persons:
    """Returns persons for the ordinary records. Each unusual record is a person of its own."""
    ids = numpy.arange(ORDINARY_RECORDS).repeat(numpy.resize(ROWS_PER_PERSON, ORDINARY_RECORDS))[:ORDINARY_RECORDS]
    return Persons([*ids, SILENT, OUTLIER, FAILING], FAILING + 1)


def find_lengths(trainer: TorchModel, model: nn.Module) -> tuple[int, int]:
    """Returns the lengths to which a clipped sum and a bounded evaluation fill their batches."""
    lengths = []
    with model.register_forward_pre_hook(lambda _, inputs: lengths.append(len(inputs[0]))):
        trainer.clipped_sum(numpy.arange(1), ASKED_NORM)
        trainer.evaluate(numpy.arange(1), LOSS_BOUND)
    return lengths[0], lengths[-1]


def try_random_loss(workload: Workload) -> Row:
    """The rounding of a loss that is always random cannot be tested, so a GPU must not batch its records."""

    def compute_random_losses(model: nn.Module, batch: Sequence[Tensor]) -> Tensor:
        return compute_losses(model, (batch[0] + torch.randn_like(batch[0]), batch[1]))

    model = workload.build_model()
    trainer = TorchModel(model, workload.generate_records(BATCH), compute_random_losses, batch=BATCH)
    length, evaluated = find_lengths(trainer, model)
    return {**workload.describe(), "batch": length, "evaluation's batch": evaluated}


def measure_sensitivity(workload: Workload, has_persons: bool) -> Row:
    """Removes records or persons from random samples and adds others, with dropout off.

    The silent record has no gradient and no loss. Whatever it changes is therefore the rounding of the other records.
    """
    collate = pad_to_longest if workload.model == "lora-ragged" else None
    persons = group_rows() if has_persons else None
    owners = numpy.arange(FAILING + 1) if persons is None else persons.owners
    row = {**workload.describe(), "unit": "person" if has_persons else "record"}
    model, records = workload.build_model(), generate_records(workload)
    trainer = TorchModel(model, records, compute_losses, persons=persons, batch=BATCH, collate=collate)
    if trainer.unclipped is not None:
        return {**row, "batch": "refused"}
    trainer.steady(True)

    def sum_clipped(sample: numpy.ndarray) -> torch.Tensor:
        return torch.from_numpy(trainer.clipped_sum(sample, ASKED_NORM)[0]).double() / CHARGED_NORM

    length, evaluated = find_lengths(trainer, model)
    generator = numpy.random.default_rng(0)
    moves, by_silent, by_chance, of_losses = [], [], [], []
    # Records that are computed one by one share no batch, and large samples of them take minutes.
    for size in SAMPLE_SIZES[: 3 if length == 1 else None]:
        sample = numpy.unique(owners[generator.choice(ORDINARY_RECORDS, size, replace=False)])
        count = len(sample)
        with_silent = numpy.insert(sample, 0, owners[SILENT])
        neighbors = [numpy.delete(sample, index) for index in {0, count // 4, count // 2, count - 1}]
        neighbors += [numpy.insert(sample, count // 3, owners[added]) for added in (OUTLIER, FAILING)]

        whole = sum_clipped(sample)
        moves += [float((sum_clipped(one) - whole).norm()) for one in neighbors]
        by_silent.append(float((sum_clipped(with_silent) - whole).norm()))
        by_chance.append(float((sum_clipped(sample) - whole).norm()))
        before, after = (trainer.evaluate(one, LOSS_BOUND)[0] for one in (sample, with_silent))
        of_losses.append(abs(after - before) / LOSS_BOUND)
    return {
        **row,
        "batch": length,
        "evaluation's batch": evaluated,
        "pairs": len(moves),
        "largest move": f"{max(moves):.6f}",
        "other records' gradients": max(by_silent),
        "the same sample again": max(by_chance),
        "other records' losses": max(of_losses),
    }
