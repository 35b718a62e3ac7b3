"""Finds in a function's source whether it can return None, given the values that some names are known to have."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Mapping

# By the source of an expression: whether it is true. Each is a container or an object, and never None.
Known = Mapping[str, bool]


def may_return_none(function: ast.FunctionDef, known: Known) -> bool:
    """Whether it can reach its end, or return None alone or first in a tuple."""
    for ending in _endings(function.body, known):
        value = None if ending is None else ending.value
        if value is None or _is_none(value):
            return True
    return False


def _is_none(value: ast.expr) -> bool:
    if isinstance(value, ast.Tuple) and value.elts:
        return _is_none(value.elts[0])
    return ast.unparse(value) == "None"


def _endings(body: list[ast.stmt], known: Known) -> Iterator[ast.Return | None]:
    """Yields each return that can be reached, and None if the end can."""
    for statement in body:
        if isinstance(statement, ast.Return):
            yield statement
        if isinstance(statement, (ast.Return, ast.Raise)):
            return
        endings = [ending for branch in _branches(statement, known) for ending in _endings(branch, known)]
        yield from filter(None, endings)
        if None not in endings:
            return
    yield None


def _branches(statement: ast.stmt, known: Known) -> list[list[ast.stmt]]:
    """Returns the ways through a statement."""
    if isinstance(statement, ast.If):
        truth = _truth(statement.test, known)
        return [statement.body, statement.orelse] if truth is None else [statement.body if truth else statement.orelse]
    if isinstance(statement, ast.With):
        return [statement.body]
    if isinstance(statement, ast.Try):
        ways = [statement.body + statement.orelse, *(handler.body for handler in statement.handlers)]
        return [way + statement.finalbody for way in ways]
    if isinstance(statement, (ast.For, ast.While)):
        return [statement.body, statement.orelse]
    if isinstance(statement, ast.Match):
        return [[], *(case.body for case in statement.cases)]
    return [[]]


def _truth(test: ast.expr, known: Known) -> bool | None:
    """Returns None if it depends on anything unknown."""
    if isinstance(test, ast.UnaryOp) and isinstance(test.op, ast.Not):
        truth = _truth(test.operand, known)
        return None if truth is None else not truth
    if isinstance(test, ast.BoolOp):
        truths, deciding = {_truth(one, known) for one in test.values}, isinstance(test.op, ast.Or)
        return deciding if deciding in truths else None if None in truths else not deciding

    forms: dict[str, bool] = {}
    for name, truth in known.items():
        forms |= {name: truth, f"len({name})": truth, f"len({name}) > 0": truth, f"len({name}) == 0": not truth}
        forms |= {f"{name} is None": False, f"{name} == None": False}
        forms |= {f"{name} is not None": True, f"{name} != None": True}
    return forms.get(ast.unparse(test))
