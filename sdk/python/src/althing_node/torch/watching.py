"""A forward pass that records the input and output gradient of every use of a trainable parameter."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Callable, Iterable, Sequence

import torch
from torch import Tensor, nn
from torch.nn import functional
from torch.overrides import TorchFunctionMode
from torch.utils._pytree import tree_flatten, tree_unflatten

from .gradients import Gradients, Outer, Rows, Whole, is_zero
from .sequences import attend, recur

try:
    from torch.func import functional_call, vmap
except ImportError:  # PyTorch 1.13
    from functorch import vmap  # type: ignore[import-untyped, no-redef]
    from torch.nn.utils.stateless import functional_call  # type: ignore[assignment]

Found = Iterable[tuple[nn.Parameter, "int | None", Gradients]]
"""Parameters, the first of the rows that were used where not all were, and the records' gradients."""

SHARED = -1
"""In place of an axis: the same for all records, such as numbers of positions."""


class NotSeparable(Exception):
    """The recorded pass does not allow the records' gradients to be separated."""


@dataclass
class Use:
    """One use of parameters."""

    gradients: Callable[[Tensor], Found]
    returned: Tensor | None = None
    """Gradient of the output."""


class _Seen(torch.autograd.Function):
    """Changes nothing, and keeps the gradient on its way back. Unlike a hook it sees it before what is done in place."""

    @staticmethod
    def forward(ctx: Any, output: Tensor, root: Tensor, use: Use) -> Tensor:
        ctx.use = use
        ctx.mark_dirty(output)
        return output

    @staticmethod
    def backward(ctx: Any, *gradients: Tensor) -> Any:
        ctx.use.returned = gradients[0]
        return gradients[0] if ctx.needs_input_grad[0] else None, None, None


class Places:
    """The batch axis of each layer's inputs, inferred by running one record alone and then duplicated."""

    def __init__(self) -> None:
        self._runs: list[dict[Any, list[tuple[int, ...]]]] = []
        self._axes: dict[Any, int] = {}

    def begin(self) -> None:
        self._runs.append({})

    def note(self, key: Any, values: Tensor) -> None:
        self._runs[-1].setdefault(key, []).append(tuple(values.shape))

    def settle(self) -> None:
        once, twice = self._runs
        for key, shapes in once.items():
            others = twice.get(key, [])
            axes = {_axis(one, other) for one, other in zip(shapes, others)}
            if len(shapes) == len(others) and len(axes) == 1 and (axis := axes.pop()) is not None:
                self._axes[key] = axis
        self._runs = []

    @property
    def are_known(self) -> bool:
        return len(self._runs) == 0

    def axis(self, key: Any) -> int | None:
        return self._axes.get(key)


def _axis(once: tuple[int, ...], twice: tuple[int, ...]) -> int | None:
    grown = [place for place, (one, two) in enumerate(zip(once, twice)) if one != two]
    if len(once) != len(twice) or len(grown) > 1:
        return None
    if not grown:
        return SHARED
    return grown[0] if twice[grown[0]] == 2 * once[grown[0]] else None


class WatchedPass(TorchFunctionMode):
    """
    >>> with WatchedPass(model, records, places, units) as watched:
    ...     each = losses(model, batch)
    >>> gradients = watched.gradients(each)
    """

    def __init__(self, model: nn.Module, records: int, places: Places, units: Sequence[nn.Module] = ()):
        """
        Args:
            records: of the batch.
            units: modules that are computed for each record with a copy of their parameters.
        """
        super().__init__()
        self._parameters = [one for one in model.parameters() if one.requires_grad]
        self._wanted = set(self._parameters)
        self._records, self._places, self._units = records, places, units
        self._root = torch.zeros((), device=self._parameters[0].device, requires_grad=True)
        self._uses: list[Use] = []
        self._copies: list[tuple[nn.Parameter, Tensor]] = []
        # Some layer saw several rows of each record along one axis.
        self._is_folded = False

    def __enter__(self) -> WatchedPass:
        for unit in self._units:
            unit.forward = self._apart(unit, unit.forward)
        super().__enter__()  # type: ignore[no-untyped-call]
        return self

    def __exit__(self, *error: Any) -> None:
        super().__exit__(*error)  # type: ignore[no-untyped-call]
        if error[0] is not None:
            self._uses.clear()
        for unit in self._units:
            del unit.forward

    def gradients(self, losses: Tensor) -> dict[nn.Parameter, list[tuple[int | None, Gradients]]]:
        """
        Args:
            losses: [records]

        Raises:
            NotSeparable: parameters were used in a way that is not known here; names them. Or rows were assigned to the
                wrong records.
        """
        if not losses.requires_grad:
            return {}
        try:
            if self._is_folded:
                self._require_own_rows(losses)
            return self._backward(losses.sum())
        finally:
            # The uses refer to this object, so their activations would stay until the next garbage collection.
            self._uses.clear()

    def _require_own_rows(self, losses: Tensor) -> None:
        """Rows are assigned to records in equal numbers. A record with more would be clipped in pieces, as several records."""
        for parity in (0, 1):
            found = self._backward(losses[parity::2].sum(), retain=True)
            if not all(is_zero(part)[1 - parity :: 2].all() for parts in found.values() for _, part in parts):
                raise NotSeparable()

    def _backward(self, total: Tensor, retain: bool = False) -> dict[nn.Parameter, list[tuple[int | None, Gradients]]]:
        found: dict[nn.Parameter, list[tuple[int | None, Gradients]]] = {}
        copies = [copy for _, copy in self._copies]
        inputs = [self._root, *copies, *self._parameters]
        returned = torch.autograd.grad(total, inputs, allow_unused=True, retain_graph=retain)[1:]
        unseen = [one for one, gradient in zip(self._parameters, returned[len(copies) :]) if gradient is not None]
        if unseen:
            raise NotSeparable(unseen)
        for (parameter, _), gradient in zip(self._copies, returned):
            if gradient is not None:
                found.setdefault(parameter, []).append((None, Whole(gradient)))
        for use in self._uses:
            if use.returned is not None:
                for parameter, first, part in use.gradients(use.returned):
                    found.setdefault(parameter, []).append((first, part))
        return found

    def __torch_function__(self, function: Any, types: Any, arguments: Any = (), named: Any = None) -> Any:
        rule = RULES.get(function)
        if rule is not None:
            result = rule(self, function, *arguments, **(named or {}))
            if result is not NotImplemented:
                return result
        return function(*arguments, **(named or {}))

    # How records lie in what goes in and comes back.

    def _axis(self, key: Any, values: Tensor) -> int | None:
        if not self._places.are_known:
            self._places.note(key, values)
            return 0
        axis = self._places.axis(key)
        if axis is not None and axis >= 0 and (axis >= values.dim() or values.shape[axis] % self._records != 0):
            raise NotSeparable()
        self._is_folded |= axis is not None and axis >= 0 and values.shape[axis] != self._records
        return axis

    def _placed(self, key: Any, values: Tensor) -> tuple[Tensor, int | None]:
        """What all records share is given to each."""
        axis = self._axis(key, values)
        if axis != SHARED:
            return values, axis
        if values.dim() == 1:
            return values.expand(self._records, -1), 0
        return (values.expand(self._records, *values.shape[1:]), 0) if values.shape[0] in (1, self._records) else (values, None)

    def _by_record(self, values: Tensor, axis: int) -> Tensor:
        """[records, steps, features]"""
        return values.movedim(axis, 0).reshape(self._records, -1, values.shape[-1])

    def _over_steps(self, values: Tensor, features: int) -> Tensor:
        """Sums over all axes but the records' and the last `features`."""
        values = values.reshape(self._records, -1, *values.shape[values.dim() - features :])
        return values[:, 0] if values.shape[1] == 1 else values.sum(1)

    def _seen(self, output: Tensor, gradients: Callable[[Tensor], Found]) -> Tensor:
        use = Use(gradients)
        self._uses.append(use)
        # What is done to a view in place is slow on the way back.
        return _Seen.apply(output.clone() if output._is_view() else output, self._root, use)

    def _seen_product(self, function: Callable[[Tensor], Tensor], given: Tensor, gradients: Callable[[Tensor], Found]) -> Tensor:
        """Of a matrix, in place of the view that PyTorch makes of it where there are more axes."""
        output = function(given.flatten(0, -2))
        shape = (*given.shape[:-1], output.shape[-1])
        return self._seen(output, lambda returned: gradients(returned.view(shape))).view(shape)

    def _copy(self, parameter: Any) -> Tensor:
        """One for each record."""
        copy = parameter.detach().expand(self._records, *parameter.shape).requires_grad_()
        self._copies.append((parameter, copy))
        return copy

    def _fixed(self, parameter: Any) -> Any:
        return parameter.detach() if parameter in self._wanted else parameter

    def _first_wanted(self, *parameters: Any) -> Any:
        return next((one for one in parameters if one is not None and one in self._wanted), None)

    # Layers, with the arguments of PyTorch's functions.

    def _linear(self, _: Any, given: Tensor, weight: Any, bias: Any = None, first: int | None = None, last: int | None = None) -> Any:
        key = self._first_wanted(weight, bias)
        if key is None:
            return NotImplemented
        given, axis = self._placed(key, given)
        if axis is None:
            return NotImplemented
        rows = slice(first, last)
        fixed = self._fixed(weight)[rows], None if bias is None else self._fixed(bias)[rows]
        inputs = given.detach() if weight in self._wanted else None

        def gradients(returned: Tensor) -> Found:
            left = self._by_record(returned, axis)
            if inputs is not None:
                yield weight, first, Outer(left, self._by_record(inputs, axis))
            if bias is not None and bias in self._wanted:
                yield bias, first, Whole(left.sum(1))

        return self._seen_product(lambda matrix: functional.linear(matrix, *fixed), given, gradients)

    def _product(self, _: Any, given: Tensor, weight: Any, bias: Any = None) -> Any:
        """`given @ weight + bias`, with the weight the other way round."""
        if weight not in self._wanted or weight.dim() != 2:
            return NotImplemented
        given, axis = self._placed(weight, given)
        if axis is None:
            return NotImplemented
        fixed, added = self._fixed(weight), None if bias is None else self._fixed(bias)
        inputs = given.detach()

        def gradients(returned: Tensor) -> Found:
            right = self._by_record(returned, axis)
            yield weight, None, Outer(self._by_record(inputs, axis), right)
            if bias is not None and bias in self._wanted:
                yield bias, None, Whole(right.sum(1))

        def product(matrix: Tensor) -> Tensor:
            return matrix @ fixed if added is None else torch.addmm(added, matrix, fixed)

        return self._seen_product(product, given, gradients)

    def _product_and_sum(self, function: Any, bias: Any, given: Tensor, weight: Any, *, beta: float = 1, alpha: float = 1) -> Any:
        return self._product(function, given, weight, bias) if beta == alpha == 1 else NotImplemented

    def _convolution(
        self, function: Any, given: Tensor, weight: Any, bias: Any = None, stride: Any = 1, padding: Any = 0, dilation: Any = 1, groups: int = 1
    ) -> Any:
        key = self._first_wanted(weight, bias)
        if key is None or given.dim() != weight.dim() or self._placed(key, given)[1] != 0:
            return NotImplemented
        output = function(given, self._fixed(weight), None if bias is None else self._fixed(bias), stride, padding, dilation, groups)
        inputs = given.detach()
        kernel = weight.shape[2:]
        strides, dilations = _for_each(stride, kernel), _for_each(dilation, kernel)

        def gradients(returned: Tensor) -> Found:
            places = returned.flatten(2)
            if weight in self._wanted:
                padded = functional.pad(inputs.to(returned.dtype), _around(padding, kernel, dilations))
                windows = _windows(padded, kernel, strides, dilations, returned.shape[2:])
                yield weight, None, self._of_windows(places, windows, groups)
            if bias is not None and bias in self._wanted:
                yield bias, None, Whole(self._over_steps(places.sum(2), 1))

        return self._seen(output, gradients)

    def _transposed_convolution(
        self,
        function: Any,
        given: Tensor,
        weight: Any,
        bias: Any = None,
        stride: Any = 1,
        padding: Any = 0,
        output_padding: Any = 0,
        groups: int = 1,
        dilation: Any = 1,
    ) -> Any:
        key = self._first_wanted(weight, bias)
        if key is None or given.dim() != weight.dim() or self._placed(key, given)[1] != 0:
            return NotImplemented
        fixed = self._fixed(weight), None if bias is None else self._fixed(bias)
        output = function(given, *fixed, stride, padding, output_padding, groups, dilation)
        inputs = given.detach()
        kernel = weight.shape[2:]
        strides, dilations = _for_each(stride, kernel), _for_each(dilation, kernel)

        def gradients(returned: Tensor) -> Found:
            if weight in self._wanted:
                # What a convolution does to its inputs, this one does to its gradients.
                padded = functional.pad(returned, _around(padding, kernel, dilations))
                windows = _windows(padded, kernel, strides, dilations, inputs.shape[2:])
                yield weight, None, self._of_windows(inputs.to(returned.dtype).flatten(2), windows, groups)
            if bias is not None and bias in self._wanted:
                yield bias, None, Whole(self._over_steps(returned.flatten(2).sum(2), 1))

        return self._seen(output, gradients)

    def _of_windows(self, places: Tensor, windows: Tensor, groups: int) -> Gradients:
        """Sums over places: [rows, channels, places] times [rows, values of a window, places], group by group."""
        if groups == 1:
            left, right = places.transpose(1, 2), windows.transpose(1, 2)
            if len(places) == self._records:
                return Outer(left, right)
            return Outer(self._by_record(left, 0), self._by_record(right, 0))
        left, right = (one.view(len(one), groups, -1, one.shape[2]) for one in (places, windows))
        return Whole(self._over_steps((left @ right.transpose(2, 3)).flatten(1), 1))

    def _embedding(
        self,
        _: Any,
        numbers: Tensor,
        weight: Any,
        padding_idx: int | None = None,
        max_norm: float | None = None,
        norm_type: float = 2.0,
        scale_grad_by_freq: bool = False,
        sparse: bool = False,
    ) -> Any:
        if weight not in self._wanted or max_norm is not None or scale_grad_by_freq:
            return NotImplemented
        numbers, axis = self._placed(weight, numbers)
        if axis is None:
            return NotImplemented

        def gradients(returned: Tensor) -> Found:
            rows = self._by_record(numbers[..., None], axis)[..., 0]
            values = self._by_record(returned, axis)
            if padding_idx is not None:
                values = values * (rows != padding_idx)[..., None]
            yield weight, None, Rows(rows, values, len(weight))

        return self._seen(functional.embedding(numbers, self._fixed(weight), padding_idx), gradients)

    def _embedding_bag(self, _: Any, numbers: Tensor, weight: Any, offsets: Any = None, **named: Any) -> Any:
        """Of bags in the rows of a matrix, as a sum of an embedding's rows."""
        mode, shares, padding = named.get("mode", "mean"), named.get("per_sample_weights"), named.get("padding_idx")
        if weight not in self._wanted or numbers.dim() != 2 or offsets is not None or mode not in ("sum", "mean"):
            return NotImplemented
        rows = self._embedding(_, numbers, weight, padding, named.get("max_norm"), scale_grad_by_freq=named.get("scale_grad_by_freq", False))
        if rows is NotImplemented:
            return NotImplemented
        counted = torch.ones_like(numbers) if padding is None else (numbers != padding).long()
        rows = rows * (counted if shares is None else counted * shares)[..., None]
        return rows.sum(1) if mode == "sum" else rows.sum(1) / counted.sum(1, keepdim=True).clamp_min(1)

    def _normalized(self, given: Tensor, weight: Any, bias: Any, features: int, normalize: Callable[..., Tensor]) -> Any:
        """A scale and a bias behind a normalization. Channels come second if `features` is 0."""
        key = self._first_wanted(weight, bias)
        if key is None:
            return NotImplemented
        given, axis = self._placed(key, given)
        if axis is None or (axis != 0 and features == 0) or axis >= given.dim() - features:
            return NotImplemented
        output = normalize(given, None if weight is None else self._fixed(weight), None if bias is None else self._fixed(bias))
        inputs = given.detach()

        def over_steps(values: Tensor) -> Tensor:
            if features == 0:
                return self._over_steps(values.flatten(2).sum(2), 1)
            return self._over_steps(values.movedim(axis, 0), features)

        def gradients(returned: Tensor) -> Found:
            if weight is not None and weight in self._wanted:
                yield weight, None, Whole(over_steps(returned * normalize(inputs, None, None)))
            if bias is not None and bias in self._wanted:
                yield bias, None, Whole(over_steps(returned))

        return self._seen(output, gradients)

    def _layer_norm(self, function: Any, given: Tensor, shape: Any, weight: Any = None, bias: Any = None, eps: float = 1e-5) -> Any:
        return self._normalized(given, weight, bias, len(shape), lambda values, *affine: function(values, shape, *affine, eps))

    def _rms_norm(self, function: Any, given: Tensor, shape: Any, weight: Any = None, eps: float | None = None) -> Any:
        return self._normalized(given, weight, None, len(shape), lambda values, scale, _: function(values, shape, scale, eps))

    def _group_norm(self, function: Any, given: Tensor, groups: int, weight: Any = None, bias: Any = None, eps: float = 1e-5) -> Any:
        return self._normalized(given, weight, bias, 0, lambda values, *affine: function(values, groups, *affine, eps))

    def _instance_norm(self, function: Any, given: Tensor, *_: Any, weight: Any = None, bias: Any = None, eps: float = 1e-5, **__: Any) -> Any:
        return self._group_norm(functional.group_norm, given, given.shape[1], weight, bias, eps)

    def _batch_norm(
        self, function: Any, given: Tensor, mean: Any, variance: Any, weight: Any = None, bias: Any = None, training: bool = False, *how: Any, **named: Any
    ) -> Any:
        """With what it has learned: by itself it would mix the records."""
        if training:
            return NotImplemented
        return self._normalized(given, weight, bias, 0, lambda values, *affine: function(values, mean, variance, *affine, False, *how, **named))

    def _elementwise(self, function: Any, one: Any, other: Any, **named: Any) -> Any:
        """Scales and biases that a module keeps for itself, numbers of positions among them."""
        turned = isinstance(one, Tensor) and one in self._wanted
        parameter, given = (one, other) if turned else (other, one)
        if not isinstance(given, Tensor) or not isinstance(parameter, Tensor) or parameter not in self._wanted:
            return NotImplemented
        if given in self._wanted or self._axis(parameter, given) != 0 or not self._places.are_known:
            return NotImplemented
        shape, missing = parameter.shape, given.dim() - parameter.dim()
        if missing < 0 or (missing == 0 and shape[0] != 1):
            return NotImplemented
        copy = self._copy(parameter).reshape(self._records, *[1] * (missing - 1), *shape[0 if missing > 0 else 1 :])
        copy = copy.repeat_interleave(given.shape[0] // self._records, 0)
        return function(*((copy, given) if turned else (given, copy)), **named)

    def _for_all(self, function: Any, parameter: Any, *how: Any) -> Any:
        """What a parameter for all records, [1, ...], is made to before it meets them."""
        if parameter not in self._wanted or parameter.dim() == 0 or parameter.shape[0] != 1 or not self._places.are_known:
            return NotImplemented
        how = tuple(how[0]) if len(how) == 1 and isinstance(how[0], (tuple, list)) else how
        if function is Tensor.__getitem__:
            is_fit = isinstance(how[0], slice) and how[0] == slice(None)
        else:
            is_fit = len(how) == parameter.dim() and how[0] == self._records
            how = (self._records if function is Tensor.expand else 1, *how[1:])
        if not is_fit:
            return NotImplemented
        copy = self._copy(parameter).squeeze(1)
        return copy[how] if function is Tensor.__getitem__ else function(copy, *how)

    def _prelu(self, _: Any, given: Tensor, weight: Any) -> Any:
        if weight not in self._wanted or given.dim() < 2 or self._axis(weight, given) != 0 or not self._places.are_known:
            return NotImplemented
        slopes = self._copy(weight).reshape(self._records, -1, *[1] * (given.dim() - 2))
        return torch.where(given > 0, given, given * slopes.repeat_interleave(given.shape[0] // self._records, 0))

    def _any_linear(self, given: Tensor, weight: Any, bias: Any = None, first: int | None = None, last: int | None = None) -> Tensor:
        output = self._linear(None, given, weight, bias, first, last)
        if output is not NotImplemented:
            return output
        return functional.linear(given, weight[first:last], None if bias is None else bias[first:last])

    def _recurrent(self, function: Any, given: Tensor, states: Any, weights: Any, *how: Any) -> Any:
        is_packed = isinstance(weights, Tensor) or (function is torch.lstm and isinstance(states, Tensor))
        if is_packed or self._first_wanted(*weights) is None:
            return NotImplemented
        has_bias, _, dropout, training, both_ways, batch_first = how
        before = [states] if isinstance(states, Tensor) else list(states)
        if len({one.shape[-1] for one in before}) > 1:  # An LSTM with a projection.
            return NotImplemented
        steps = given.transpose(0, 1) if batch_first else given
        share = dropout if training else 0.0
        output, after = recur(self._any_linear, function.__name__, steps, before, weights, has_bias, share, both_ways)
        return output.transpose(0, 1) if batch_first else output, *after

    def _attention(
        self,
        _: Any,
        query: Tensor,
        key: Tensor,
        value: Tensor,
        width: int,
        heads: int,
        weight: Any,
        bias: Any,
        bias_k: Any,
        bias_v: Any,
        add_zero_attn: bool,
        dropout_p: float,
        out_proj_weight: Any,
        out_proj_bias: Any,
        **named: Any,
    ) -> Any:
        unusual = [bias_k, bias_v, named.get("static_k"), named.get("static_v"), named.get("q_proj_weight")]
        if add_zero_attn or query.dim() != 3 or any(one is not None for one in unusual):
            return NotImplemented
        return attend(
            self._any_linear,
            (query, key, value),
            heads,
            (weight, bias, out_proj_weight, out_proj_bias),
            dropout_p if named.get("training", True) else 0.0,
            (named.get("attn_mask"), named.get("key_padding_mask")),
            named.get("need_weights", True),
            named.get("average_attn_weights", True),
        )

    def _apart(self, unit: nn.Module, forward: Callable[..., Any]) -> Callable[..., Any]:
        """A module's forward pass, for each record with a copy of the parameters."""
        wanted = {name: one for name, one in unit.named_parameters() if one in self._wanted}

        def each(*arguments: Any, **named: Any) -> Any:
            leaves, form = tree_flatten((arguments, named))
            axes = {place: self._axis((unit, place), leaf) for place, leaf in enumerate(leaves) if isinstance(leaf, Tensor) and leaf.dim() > 0}
            if not self._places.are_known:
                return forward(*arguments, **named)
            if any(axis not in (0, SHARED) for axis in axes.values()):
                raise NotSeparable()
            along = [place for place, axis in axes.items() if axis == 0]
            outputs: dict[str, Any] = {}

            def alone(copies: Sequence[Tensor], *own: Tensor) -> tuple[Tensor, ...]:
                inputs = list(leaves)
                for place, leaf in zip(along, own):
                    inputs[place] = leaf
                given, of_names = tree_unflatten(inputs, form)
                found, outputs["form"] = tree_flatten(functional_call(unit, dict(zip(wanted, copies)), given, of_names))
                outputs["leaves"] = found
                return tuple(leaf for leaf in found if isinstance(leaf, Tensor))

            del unit.forward
            try:
                by_record = [leaves[place].unflatten(0, (self._records, -1)) for place in along]
                found = iter(vmap(alone, randomness="different")([self._copy(one) for one in wanted.values()], *by_record))
            finally:
                unit.forward = each
            joined = [(next(found) if isinstance(leaf, Tensor) else leaf) for leaf in outputs["leaves"]]
            joined = [leaf.flatten(0, 1) if isinstance(leaf, Tensor) and leaf.dim() > 1 else leaf for leaf in joined]
            return tree_unflatten(joined, outputs["form"])

        return each


def _for_each(value: Any, kernel: Sequence[int]) -> Sequence[int]:
    values = (value,) if isinstance(value, int) else tuple(value)
    return values * len(kernel) if len(values) == 1 else values


def _around(padding: Any, kernel: Sequence[int], dilations: Sequence[int]) -> list[int]:
    """As `pad` takes it: before and after, the last axis first."""
    if padding == "same":
        missing = [dilation * (size - 1) for size, dilation in zip(kernel, dilations)]
        return [side for one in reversed(missing) for side in (one // 2, one - one // 2)]
    return [] if padding == "valid" else [side for one in reversed(_for_each(padding, kernel)) for side in (one, one)]


def _windows(images: Tensor, kernel: Sequence[int], strides: Sequence[int], dilations: Sequence[int], places: Sequence[int]) -> Tensor:
    """What a convolution sees at each place: [rows, values of a window, places]."""
    rows, channels, *axes = images.stride()
    within = [axis * dilation for axis, dilation in zip(axes, dilations)]
    between = [axis * stride for axis, stride in zip(axes, strides)]
    seen = images.as_strided((*images.shape[:2], *kernel, *places), (rows, channels, *within, *between))
    return seen.flatten(1, 1 + len(kernel)).flatten(2)


ELEMENTWISE = ("add", "add_", "sub", "sub_", "mul", "mul_", "div", "div_")
RULES: dict[Any, Callable[..., Any]] = {
    functional.linear: WatchedPass._linear,
    torch.matmul: WatchedPass._product,
    Tensor.matmul: WatchedPass._product,
    torch.addmm: WatchedPass._product_and_sum,
    torch.conv1d: WatchedPass._convolution,
    torch.conv2d: WatchedPass._convolution,
    torch.conv3d: WatchedPass._convolution,
    torch.conv_transpose1d: WatchedPass._transposed_convolution,
    torch.conv_transpose2d: WatchedPass._transposed_convolution,
    torch.conv_transpose3d: WatchedPass._transposed_convolution,
    functional.embedding: WatchedPass._embedding,
    functional.embedding_bag: WatchedPass._embedding_bag,
    functional.layer_norm: WatchedPass._layer_norm,
    functional.group_norm: WatchedPass._group_norm,
    functional.batch_norm: WatchedPass._batch_norm,
    functional.instance_norm: WatchedPass._instance_norm,
    torch.prelu: WatchedPass._prelu,
    functional.multi_head_attention_forward: WatchedPass._attention,
    **{function: WatchedPass._recurrent for function in (torch.lstm, torch.gru, torch.rnn_tanh, torch.rnn_relu)},
    **{getattr(owner, name): WatchedPass._elementwise for owner in (torch, Tensor) for name in ELEMENTWISE if hasattr(owner, name)},
    **{function: WatchedPass._for_all for function in (Tensor.expand, Tensor.repeat, Tensor.__getitem__)},
}
if hasattr(functional, "rms_norm"):
    RULES[functional.rms_norm] = WatchedPass._rms_norm
