"""Per-record gradients in their cheapest representation, with their norms and weighted sum.

A layer's per-record gradient is a product of its input and its output gradient. For large parameters, the norm
follows from these two factors without materializing the gradient (ghost clipping; Li, Tramèr, Liang and Hashimoto
2021), and the weighted sum over all records is one more product (book-keeping; Bu, Wang, Zha and Karypis 2022).
Small gradients are materialized.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Callable, Sequence, Union

import torch
from torch import Tensor

Sum = Callable[[Tensor], Tensor]
"""From a factor for each record to the sum of their gradients, in the parameter's order."""

# Values that are converted to double precision at once: few enough for a CPU's cache, and enough to keep a GPU busy.
AT_ONCE, AT_ONCE_ON_GPU = 2**20, 2**26
# A gradient is a sum of terms, one for each step. Its norm counts as at least this share of their summed norms: huge terms
# that cancel each other would otherwise enter the float32 sum unscaled, and round away the other records.
MIN_NORM_SHARE = 2.0**-8
# Share of the terms' summed norms that is added for the rounding of that sum.
SUM_ROUNDING = 2.0**-22


@dataclass
class Whole:
    """Materialized per-record gradients: [records, ...]."""

    values: Tensor


@dataclass
class Outer:
    """Sums over steps of left times right: [records, steps, rows] and [records, steps, columns]."""

    left: Tensor
    right: Tensor


@dataclass
class Rows:
    """Rows of a table: their numbers, [records, steps], and what is added to each, [records, steps, columns]."""

    numbers: Tensor
    values: Tensor
    count: int
    """Rows that the table has."""


Gradients = Union[Whole, Outer, Rows]


def settle(parts: Sequence[Gradients]) -> tuple[Tensor, Sum]:
    """Upper bounds on the squared norms of a parameter's gradients, and their sum. Each use of the parameter is a part.

    The bounds are [2, records]: with the floor of `MIN_NORM_SHARE`, and without it.
    """
    parts = [_widened(part) for part in parts]
    outers: Any = [part for part in parts if isinstance(part, Outer)]
    tables: Any = [part for part in parts if isinstance(part, Rows)]
    if len(outers) + len(tables) < len(parts):
        whole = [_written_out(part).flatten(1) for part in parts]
        return _of_whole(whole[0] if len(whole) == 1 else torch.stack(whole).sum(0))
    if not tables:
        outer = _joined(outers)
        _, steps, rows = outer.left.shape
        return _of_whole(_written_out(outer)) if _is_small(steps, rows, outer.right.shape[2]) else _of_outer(outer)
    table = Rows(_along_steps([one.numbers for one in tables]), _along_steps([one.values for one in tables]), tables[0].count)
    if not outers:
        return _of_whole(_written_out(table)) if table.count <= table.numbers.shape[1] else _of_rows(table)
    return _of_both(_joined(outers), table)


def folded(part: Gradients, count: int) -> Gradients:
    """The sums of the gradients of every `count` consecutive records, whose steps become the steps of one record.

    A remainder of fewer records is left out.
    """

    def group(values: Tensor) -> Tensor:
        return values[: len(values) // count * count].unflatten(0, (-1, count))

    def fold(values: Tensor) -> Tensor:
        return group(values).flatten(1, 2)

    if isinstance(part, Outer):
        return Outer(fold(part.left), fold(part.right))
    if isinstance(part, Rows):
        return Rows(fold(part.numbers), fold(part.values), part.count)
    return Whole(group(wide(part.values)).sum(1))


def _widened(part: Gradients) -> Gradients:
    """From half precision to float32: where sums are rounded to so few digits, a record moves them by more than its part."""
    # Its factors are large, and may never need a wide copy.
    if isinstance(part, Outer):
        return part
    return Rows(part.numbers, wide(part.values), part.count) if isinstance(part, Rows) else Whole(wide(part.values))


def wide(values: Tensor) -> Tensor:
    """In at least single precision."""
    return values.to(torch.promote_types(values.dtype, torch.float32))


def _is_small(steps: int, rows: int, columns: int) -> bool:
    """Whether a record's gradient is written, and read twice, faster than its norm is computed without it; and whether it
    takes little memory beside what went in and came back."""
    return steps > 1 and rows * columns <= steps * (rows + columns) * min(4, steps / 32)


def precise(values: Tensor) -> Tensor:
    """Converts to double precision, except on Apple GPUs, which lack it."""
    return (values.cpu() if values.device.type == "mps" else values).double()


def _joined(outers: Sequence[Outer]) -> Outer:
    if len(outers) == 1:
        return outers[0]
    return Outer(_along_steps([one.left for one in outers]), _along_steps([one.right for one in outers]))


def _along_steps(tensors: Sequence[Tensor]) -> Tensor:
    return tensors[0] if len(tensors) == 1 else torch.cat(list(tensors), 1)


def _written_out(part: Gradients) -> Tensor:
    if isinstance(part, Outer):
        left, right = part.left.transpose(1, 2), part.right
        # A GPU multiplies half precision many times as fast, and can add the products in float32.
        if left.is_cuda and left.dtype == right.dtype and left.element_size() == 2 and torch.__version__ >= "2.8":
            return torch.bmm(left, right, out_dtype=torch.float32)
        return wide(left) @ wide(right)
    if isinstance(part, Rows):
        records, _, columns = part.values.shape
        places = part.numbers + part.count * torch.arange(records, device=part.numbers.device)[:, None]
        table = part.values.new_zeros(records * part.count, columns)
        return table.index_add_(0, places.flatten(), part.values.flatten(0, 1)).view(records, part.count, columns)
    return part.values


def _exact(values: Tensor) -> Tensor:
    """In the highest precision that their device has."""
    return wide(values) if values.device.type == "mps" else values.double()


def _bounded(squares: Tensor, terms: Tensor, operations: int) -> Tensor:
    """Upper bounds on squared ghost norms, as :func:`settle` returns them.

    Products of both signs cancel, so the rounding error is relative to the square of `terms`, not to the result (Higham
    2002, section 3.1).

    Args:
        terms: for each record, the sum of the norms of its steps' gradients.
        operations: length of the longest chain of additions.
    """
    norms = (squares.clamp_min(0) + (operations + 8) * torch.finfo(squares.dtype).eps * terms.square()).sqrt()
    norms = norms + SUM_ROUNDING * terms
    return torch.stack([torch.maximum(norms, MIN_NORM_SHARE * terms), norms]).square()


def _split(values: Tensor, axis: int) -> Sequence[Tensor]:
    """Into parts that are converted to double precision at once."""
    at_once = AT_ONCE_ON_GPU if values.is_cuda else AT_ONCE
    return values.split(max(1, at_once * values.shape[axis] // max(1, values.numel())), axis)


def _gram(values: Tensor) -> Tensor:
    """Products of each record's steps with each other, [records, steps, steps]."""
    parts = map(_exact, _split(values, 0))
    return torch.cat([part @ part.transpose(1, 2) for part in parts])


def _ghost(products: Tensor) -> tuple[Tensor, Tensor]:
    """Squared norms and summed norms of the steps, from the products of the steps' gradients with each other."""
    return products.sum(2).sum(1), products.diagonal(dim1=1, dim2=2).sqrt().sum(1)


def _of_whole(values: Tensor) -> tuple[Tensor, Sum]:
    # Autocast may have written them in half precision.
    values = wide(values).reshape(len(values), -1)
    # In float32, the norm of millions of values can come out too small by a percent.
    squares = torch.stack([torch.linalg.vector_norm(_exact(part), dim=1).square() for part in _split(values, 1)]).sum(0)
    return squares.expand(2, -1), lambda factors: factors @ values


def _of_outer(outer: Outer) -> tuple[Tensor, Sum]:
    squares, terms, summed = _ghost_of_outer(outer)
    _, steps, rows = outer.left.shape
    return _bounded(squares, terms, rows + outer.right.shape[2] + 2 * steps), summed


def _ghost_of_outer(outer: Outer) -> tuple[Tensor, Tensor, Sum]:
    left, right = wide(outer.left), wide(outer.right)

    def summed(factors: Tensor) -> Tensor:
        weights = factors[:, None, None]
        scaled = (left * weights, right) if left.shape[2] <= right.shape[2] else (left, right * weights)
        return scaled[0].flatten(0, 1).T @ scaled[1].flatten(0, 1)

    return *_ghost(_gram(left) * _gram(right)), summed


def _of_rows(table: Rows) -> tuple[Tensor, Sum]:
    squares, terms, summed = _ghost_of_rows(table)
    _, steps, columns = table.values.shape
    return _bounded(squares, terms, columns + 2 * steps), summed


def _ghost_of_rows(table: Rows) -> tuple[Tensor, Tensor, Sum]:
    numbers, values = table.numbers, table.values
    # A row that a record uses twice gets the sum of both.
    alike = numbers[:, :, None] == numbers[:, None, :]

    def summed(factors: Tensor) -> Tensor:
        added = (values * factors[:, None, None]).flatten(0, 1)
        return values.new_zeros(table.count, values.shape[2]).index_add_(0, numbers.flatten(), added)

    return *_ghost(_gram(values) * alike), summed


def _of_both(outer: Outer, table: Rows) -> tuple[Tensor, Sum]:
    """Of a table that is a layer's weight as well, as where a language model reads and writes words by one."""
    outer_squares, outer_terms, outer_sum = _ghost_of_outer(outer)
    table_squares, table_terms, table_sum = _ghost_of_rows(table)
    _, steps, rows = outer.left.shape
    at_rows = outer.left.gather(2, table.numbers[:, None, :].expand(-1, steps, -1))
    crossed = (_exact(at_rows) * (_exact(outer.right) @ _exact(table.values).transpose(1, 2))).sum(2).sum(1)
    operations = rows + outer.right.shape[2] + 2 * (steps + table.numbers.shape[1])
    squares = _bounded(outer_squares + table_squares + 2 * crossed, outer_terms + table_terms, operations)
    return squares, lambda factors: outer_sum(factors) + table_sum(factors)


def is_zero(part: Gradients) -> Tensor:
    """Whether each record's gradient is zero, [records]."""
    factors = (part.left, part.right) if isinstance(part, Outer) else (part.values,)
    return torch.stack([~one.reshape(len(one), -1).any(1) for one in factors]).any(0)
