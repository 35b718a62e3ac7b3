"""Runs subclasses of `flwr.server.strategy` that only look at the global model, such as those that save it.

Their source is checked at the start, since a trial would save invented models. Each round checks what they return.
"""

from __future__ import annotations

import ast
import inspect
import textwrap
from collections.abc import Iterator
from typing import Any, NoReturn
from unittest import mock

from flwr.common import ndarrays_to_parameters

from ..errors import AlthingError
from .reachable import may_return_none
from .refusals import unsupported

# Each organization runs these as they are.
_LOCAL_METHODS = ("initialize_parameters", "evaluate", "aggregate_fit")
_ADVICE = {
    "aggregate_fit": "It may only pass its arguments to super(), look at the aggregate, and return that. "
    "The job's training.keep also keeps checkpoints and the best model, and training.patience ends it early.",
    "aggregate_evaluate": "Secure aggregation reveals only weighted means. Use evaluate_metrics_aggregation_fn.",
    "configure_fit": "The job selects the organizations. Use on_fit_config_fn.",
    "configure_evaluate": "The job selects the organizations. Use on_evaluate_config_fn.",
}


def require_only_observing(strategy: Any, base: type) -> None:
    """Refuses a subclass of `base` by the first method that the node would have to run."""
    for kind in type(strategy).__mro__:
        if issubclass(base, kind):
            continue
        for name, method in vars(kind).items():
            if name.startswith("__") or not callable(getattr(base, name, None)):
                continue
            if name not in _LOCAL_METHODS:
                raise _refusal(strategy, name, "")
            has_metrics = strategy.fit_metrics_aggregation_fn is not None
            if name == "aggregate_fit" and (why := next(_objections(method, has_metrics), None)):
                raise _refusal(strategy, name, why)


def show_aggregate(strategy: Any, base: Any, server_round: int, arrays: list[Any]) -> None:
    """Calls a subclass's `aggregate_fit`, whose call of `super()` returns the node's global model."""
    if type(strategy).aggregate_fit is base.aggregate_fit:
        return
    parameters = ndarrays_to_parameters(arrays)
    tensors = list(parameters.tensors)
    if hasattr(strategy, "current_weights"):
        strategy.current_weights = arrays

    with mock.patch.object(base, "aggregate_fit", lambda *_, **__: (parameters, {})):
        returned, _ = strategy.aggregate_fit(server_round, _Hidden(strategy), [])
    if getattr(returned, "tensors", None) != tensors:
        raise _refusal(strategy, "aggregate_fit", "returns another model")


class _Hidden:
    """Stands in for the organizations' results, of which it is only known that there are some."""

    def __init__(self, strategy: object):
        self._strategy = strategy

    def __bool__(self) -> bool:
        return True

    def _refuse(self, *_: object) -> NoReturn:
        raise _refusal(self._strategy, "aggregate_fit", "reads the single results")

    __iter__ = __len__ = __getitem__ = _refuse


def _objections(method: Any, has_metrics: bool) -> Iterator[str]:
    """Yields what an `aggregate_fit` does besides looking at the aggregate, each as a verb phrase."""
    try:
        (function,) = ast.parse(textwrap.dedent(inspect.getsource(method))).body
    except (OSError, TypeError, SyntaxError):
        function = ast.Pass()
    if not isinstance(function, ast.FunctionDef):
        yield "has no source to check"
        return

    nodes = list(ast.walk(function))
    calls = [node for node in nodes if isinstance(node, ast.Call) and _is_inherited(node.func)]
    if len(calls) != 1:
        yield "does not call super().aggregate_fit once"
        return

    (call,) = calls
    arguments = [one.arg for one in function.args.args[1:]]
    passed = [one.value if isinstance(one, ast.Starred) else one for one in call.args]
    passed += [keyword.value for keyword in call.keywords]
    tested = [node.test for node in nodes if isinstance(node, ast.If)]
    tested += [node.operand for node in nodes if isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.Not)]
    names = [node for node in nodes if isinstance(node, ast.Name)]
    if not all(isinstance(one, ast.Name) for one in passed):
        yield "changes the arguments of super()"
    if any(name.id in arguments[1:2] and name not in passed + tested for name in names):
        yield "reads the single results"

    yield from _objections_to_returns(function, call, has_metrics)


def _objections_to_returns(function: ast.FunctionDef, call: ast.Call, has_metrics: bool) -> Iterator[str]:
    # The expressions for what super() returns, and for its two parts.
    pairs, models, metrics = {ast.unparse(call)}, set(), set()
    bound: list[ast.AST] = []
    for node in _own_nodes(function):
        if isinstance(node, (ast.Assign, ast.AnnAssign)) and node.value and ast.unparse(node.value) in pairs:
            target = node.targets[0] if isinstance(node, ast.Assign) else node.target
            bound += ast.walk(target)
            if isinstance(target, ast.Tuple):
                models.add(ast.unparse(target.elts[0]))
                metrics.add(ast.unparse(target.elts[-1]))
            else:
                pairs.add(ast.unparse(target))
    kept = pairs | models | {f"{pair}[0]" for pair in pairs}

    names = [node for node in ast.walk(function) if isinstance(node, ast.Name) and node not in bound]
    returned = [node.value for node in _own_nodes(function) if isinstance(node, ast.Return) and node.value]
    firsts = {ast.unparse(one.elts[0] if isinstance(one, ast.Tuple) else one) for one in returned} - {"None"}
    is_rebound = any(name.id in kept and isinstance(name.ctx, ast.Store) for name in names)
    # Noise can also be added in place, as in `aggregated.tensors = ...`.
    written = [node for node in ast.walk(function) if isinstance(getattr(node, "ctx", None), ast.Store)]
    is_changed = any(ast.unparse(node).startswith(f"{model}.tensors") for node in written for model in kept)
    if is_rebound or is_changed or not firsts or not firsts <= kept:
        yield "returns another model"
    # As `show_aggregate` calls it: with results and without failures.
    arguments = dict(zip((one.arg for one in function.args.args[2:]), (True, False), strict=False))
    if may_return_none(function, dict.fromkeys(kept, True) | arguments):
        yield "may return None"

    in_returns = [node for one in returned for node in ast.walk(one)]
    if has_metrics and any(name.id in metrics and name not in in_returns for name in names):
        yield "reads the aggregated metrics"


def _own_nodes(node: ast.AST) -> Iterator[ast.AST]:
    """Yields the nodes of a function, without those of the functions in it."""
    for child in ast.iter_child_nodes(node):
        if not isinstance(child, ast.FunctionDef):
            yield child
            yield from _own_nodes(child)


def _is_inherited(callee: ast.expr) -> bool:
    return isinstance(callee, ast.Attribute) and callee.attr == "aggregate_fit" and "super(" in ast.unparse(callee)


def _refusal(strategy: object, method: str, why: str) -> AlthingError:
    return unsupported(
        f"{type(strategy).__name__}.{method}" + (why and f", which {why},"),
        _ADVICE.get(method, "The node takes the strategy's steps itself."),
    )
