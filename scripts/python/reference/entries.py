"""Renders the objects that griffe reads as Markdown. Nothing of the package is imported."""

import re
from collections.abc import Iterable, Iterator
from textwrap import dedent
from typing import Any

import griffe
from public import CONSTRUCTED, INTERNAL

# The characters that fit a code block of the site.
WIDTH = 76

# The address of each documented object, by the path of its definition.
Links = dict[str, str]


def slug(heading: str) -> str:
    return re.sub(r"[^\w-]", "", heading.lower())


def paragraph(text: str) -> str:
    if text.lstrip().startswith(">>>"):
        return f"```python\n{dedent(text)}\n```"
    if text.startswith("    "):
        return f"```text\n{dedent(text)}\n```"
    return re.sub(r"\n(?!- )\s*", " ", text)


def prose(text: str) -> str:
    """Drops Sphinx's roles, joins wrapped lines, and turns examples into code blocks."""
    return "\n\n".join(map(paragraph, re.sub(r":\w+:(?=`)", "", text).split("\n\n")))


def table(head: list[str], rows: Iterable[list[str]]) -> str:
    """Leaves out empty columns."""
    columns = [(title, "---", *cells) for title, *cells in zip(head, *rows, strict=True) if any(cells)]
    lines = [[" ".join(cell.split()).replace("|", "\\|") for cell in line] for line in zip(*columns, strict=True)]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)


def tokens(expression: str | griffe.Expr | None) -> list[str | griffe.Expr]:
    return list(expression.iterate(flat=True)) if isinstance(expression, griffe.Expr) else [expression or ""]


def spell(expression: str | griffe.Expr | None, owner: griffe.Object) -> str:
    """Prints a type or a default, with the package's internal aliases and constants replaced by their values."""

    def expand(token: str | griffe.Expr) -> str:
        if isinstance(token, griffe.ExprName) and token.canonical_path.startswith(f"{owner.package.name}."):
            found = owner.modules_collection[token.canonical_path]
            if found.is_attribute and not isinstance(found.value, griffe.ExprCall):
                return spell(found.value, owner)
        return str(token)

    return "".join(map(expand, tokens(expression)))


def linked_types(expressions: Iterable[str | griffe.Expr | None], links: Links) -> list[str]:
    names = [token for one in expressions for token in tokens(one) if isinstance(token, griffe.ExprName)]
    found = (f"[`{name}`]({links[name.canonical_path]})" for name in names if name.canonical_path in links)
    return list(dict.fromkeys(found))


def signature(name: str, function: griffe.Function) -> str:
    kinds = griffe.ParameterKind
    parameters = [one for one in function.parameters if one.name not in ("self", "cls")]
    parts: list[str] = []
    for one in parameters:
        if one.kind is kinds.keyword_only and not any(part.startswith("*") for part in parts):
            parts.append("*")
        stars = "*" if one.kind is kinds.var_positional else "**" if one.kind is kinds.var_keyword else ""
        annotation = f": {spell(one.annotation, function)}" if one.annotation else ""
        default = f" = {spell(one.default, function)}" if one.default and not stars else ""
        parts.append(stars + one.name + annotation + default)
    if positional := sum(one.kind is kinds.positional_only for one in parameters):
        parts.insert(positional, "/")

    result = f" -> {spell(function.returns, function)}" if function.returns and function.name != "__init__" else ""
    text = f"{name}({', '.join(parts)}){result}"
    if len(text) > WIDTH and parts:
        text = "\n".join([f"{name}(", *(f"    {part}," for part in parts), f"){result}"])
    return f"```python\n{text}\n```"


def sections(owner: griffe.Object) -> list[griffe.DocstringSection]:
    if owner.docstring is None:
        return []
    return griffe.parse_google(owner.docstring, warnings=False, returns_multiple_items=False, returns_named_value=False)


def render_docstring(owner: griffe.Object) -> Iterator[str]:
    for section in sections(owner):
        match section.kind.value:
            case "text":
                yield prose(re.sub(r"\n(?=Errors: )", "\n\n", section.value))
            case "parameters":
                rows = ([f"`{one.name}`", prose(one.description)] for one in section.value)
                yield table(["Parameter", "Description"], rows)
            case "raises" | "warns" as kind:
                for one in section.value:
                    yield f"**{kind.title()}** `{one.annotation}`: {prose(one.description)}"
            case "returns" | "yields" as kind:
                yield from (f"**{kind.title()}** {prose(one.description)}" for one in section.value)
            case "attributes":
                pass  # They join the class's table.
            case kind:
                raise SystemExit(f"{owner.path}: the reference cannot render a docstring section of the kind {kind}.")


def render_function(name: str, function: griffe.Function, links: Links) -> Iterator[str]:
    yield signature(name, function)
    yield from render_docstring(function)
    if types := linked_types([*(one.annotation for one in function.parameters), function.returns], links):
        yield f"See {', '.join(types)}."


def own_members(cls: griffe.Class, links: Links) -> list[Any]:
    """Returns the public members that have no entry elsewhere, including those of internal base classes."""
    members = dict(cls.members)
    for base in cls.mro():
        if base.path in links:
            break
        members |= {name: one for name, one in base.members.items() if name not in members}
    return [
        one
        for name, one in members.items()
        if not name.startswith("_") or name in ("__getitem__", "__iter__", "__len__")
        if f"{cls.name}.{name}" not in INTERNAL and one.path not in links
    ]


def render_class(name: str, cls: griffe.Class, links: Links) -> Iterator[str]:
    if cls.name in CONSTRUCTED:
        yield signature(f"class {name}", cls["__init__"])
    else:
        foreign = "" if cls.resolved_bases or not cls.bases else f"({', '.join(map(str, cls.bases))})"
        yield f"```python\nclass {name}{foreign}\n```"
    yield from render_docstring(cls)
    if bases := [f"[`{base.name}`]({links[base.path]})" for base in cls.mro() if base.path in links]:
        yield f"Inherits from {' and '.join(bases)}."

    members = own_members(cls, links)
    listed = (one for section in sections(cls) if section.kind.value == "attributes" for one in section.value)
    texts = {one.name: prose(one.description) for one in listed}
    # An attribute that only stores an argument has that argument's type.
    passed = {one.name: one.annotation for one in cls.parameters}
    rows = []
    for one in members:
        if one.is_attribute:
            annotation = spell(one.annotation or passed.get(str(one.value)), cls)
            text = texts.pop(one.name, "") or " ".join(render_docstring(one))
            rows.append([f"`{one.name}`", annotation and f"`{annotation}`", text])
    yield table(["Attribute", "Type", "Description"], [*rows, *([f"`{key}`", "", text] for key, text in texts.items())])

    for one in members:
        if one.is_function:
            yield f"### `{cls.name}.{one.name}`"
            yield from render_function(one.name, one, links)


def render_entry(name: str, found: griffe.Object, links: Links) -> Iterator[str]:
    if isinstance(found, griffe.Class):
        return render_class(name, found, links)
    if isinstance(found, griffe.Function):
        return render_function(name, found, links)
    if isinstance(found, griffe.Attribute):
        return iter([f"```python\n{name} = {spell(found.value, found)}\n```", *render_docstring(found)])
    return render_docstring(found)
