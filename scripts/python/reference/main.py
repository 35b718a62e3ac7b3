"""Writes the generated parts of the Python reference. With `--check`, it fails if one is stale, and writes nothing."""

import argparse
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import griffe
from entries import Links, render_entry, render_function, slug, table
from public import NAMES, PACKAGE, PAGES, missing_names

ROOT = Path(__file__).resolve().parents[3]
BEGIN, END = "<!-- generated: names (npm run docs) -->", "<!-- end: names -->"


def find(package: griffe.Module, name: str) -> Any:
    found = package[name]
    # A function that the package exports hides the module of the same name, as `follow` does.
    if found.is_module and name in (package.exports or ()):
        found = found[name]
    return found.final_target if found.is_alias else found


def heading(name: str) -> str:
    """A function keeps its module, because several are called `train`."""
    last = name.rpartition(".")[2]
    return last if last[0].isupper() else name


def render_page(package: griffe.Module, names: str, links: Links) -> Iterator[str]:
    for name in names.split():
        found = find(package, name)
        yield f"## `{heading(name)}`"
        yield from render_entry(found.name if found.parent.is_class else f"{PACKAGE}.{name}", found, links)


def render_methods(areas: dict[str, Any], links: Links) -> Iterator[str]:
    for area, attribute in areas.items():
        yield f"## `node.{area}`"
        for name, method in attribute.module[str(attribute.value.function)].functions.items():
            yield f"### `node.{area}.{name}`"
            yield from render_function(f"node.{area}.{name}", method, links)


def read_dictionaries(module: griffe.Module) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yields each TypedDict with the types of its keys. One with a reserved word as a key is declared by a call."""
    for name, one in module.members.items():
        if isinstance(one, griffe.Class) and "TypedDict" in map(str, one.bases):
            yield name, {key: field.annotation for key, field in one.attributes.items()}
        elif isinstance(one, griffe.Attribute) and isinstance(one.value, griffe.ExprCall):
            fields: Any = one.value.arguments[1]
            yield name, {key[1:-1]: value[1:-1] for key, value in zip(fields.keys, fields.values, strict=True)}


def render_dictionaries(dictionaries: dict[str, dict[str, Any]]) -> Iterator[str]:
    def render_key(key: str, annotation: str) -> str:
        optional = re.fullmatch(r"NotRequired\[(.*)\]", annotation)
        label, text = (f"{key}?", f"`{optional[1]}`") if optional else (key, f"`{annotation}`")
        inner = next((word for word in re.findall(r"\w+", annotation) if word in dictionaries), None)
        return f"- **{label}**: " + (f"[{text}](#{slug(inner)})" if inner else text)

    for name, keys in sorted(dictionaries.items()):
        yield f"## `{name}`"
        yield "\n".join(render_key(key, str(annotation)) for key, annotation in keys.items())


def render_contents(areas: Iterable[str]) -> str:
    def row(page: str, title: str, names: Iterable[str]) -> list[str]:
        file = f"python/{page}.md"
        return [f"[{title}]({file})", ", ".join(f"[`{name}`]({file}#{slug(name)})" for name in names)]

    rows = [row(page, title, map(heading, names.split())) for page, (title, names) in PAGES.items()]
    rows.append(row("methods", "RPC methods", (f"node.{area}" for area in areas)))
    rows.append(["[RPC dictionaries](python/dictionaries.md)", "The keys of those methods' parameters and results"])
    return table(["Page", "Names"], rows)


def render_pages(package: griffe.Module) -> dict[str, Iterable[str]]:
    areas = dict(sorted(package["methods.Methods"].attributes.items()))
    dictionaries = dict(read_dictionaries(package["methods"]))
    links = {
        **{find(package, name).path: f"{page}.md#{slug(heading(name))}" for name, page in NAMES.items()},
        **{attribute.path: f"methods.md#node{area}" for area, attribute in areas.items()},
        **{f"{PACKAGE}.methods.{name}": f"dictionaries.md#{slug(name)}" for name in dictionaries},
    }

    return {
        "python": [render_contents(areas)],
        **{f"python/{page}": render_page(package, names, links) for page, (_, names) in PAGES.items()},
        "python/methods": render_methods(areas, links),
        "python/dictionaries": render_dictionaries(dictionaries),
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true")
    is_check = parser.parse_args().check

    package = griffe.load(PACKAGE, search_paths=[ROOT / "sdk/python/src"], allow_inspection=False).package
    problems = [
        f"{name} has no entry. List it in scripts/python/reference/public.py, or correct the text that names it."
        for name in missing_names(package, ROOT)
    ]

    for page, blocks in render_pages(package).items():
        file = f"docs/reference/{page}.md"
        old = (ROOT / file).read_text("utf8")
        if BEGIN not in old or END not in old:
            raise SystemExit(f"{file} lacks the markers {BEGIN} ... {END}.")
        new = "\n\n".join([old.partition(BEGIN)[0] + BEGIN, *filter(None, blocks), END + old.partition(END)[2]])
        if not is_check:
            (ROOT / file).write_text(new, "utf8")
            print(file)
        elif new != old:
            problems.append(f"{file} is out of date. Run `npm run docs`.")

    if problems:
        raise SystemExit("\n".join(problems))


if __name__ == "__main__":
    main()
