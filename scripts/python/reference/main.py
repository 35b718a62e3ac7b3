"""Writes the generated parts of the Python reference. With `--check`, it fails if one is stale, and writes nothing."""

import argparse
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import griffe
from entries import Links, render_entry, slug, table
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


def render_contents() -> str:
    def row(page: str, title: str, names: Iterable[str]) -> list[str]:
        file = f"python/{page}.md"
        return [f"[{title}]({file})", ", ".join(f"[`{name}`]({file}#{slug(name)})" for name in names)]

    rows = [row(page, title, map(heading, names.split())) for page, (title, names) in PAGES.items()]
    return table(["Page", "Names"], rows)


def find_rpc_links(package: griffe.Module) -> Links:
    """Links the generated methods and their dictionaries to the reference of the admin RPC."""
    links = {area.path: "../rpc.md#methods" for area in package["methods.Methods"].attributes.values()}
    for page in (ROOT / "docs/reference/rpc").glob("*.md"):
        for name in re.findall(r"^### `(\w+)`$", page.read_text("utf8"), re.MULTILINE):
            links[f"{PACKAGE}.methods.{name}"] = f"../rpc/{page.name}#{slug(name)}"
    return links


def render_pages(package: griffe.Module) -> dict[str, Iterable[str]]:
    links = {find(package, name).path: f"{page}.md#{slug(heading(name))}" for name, page in NAMES.items()}
    links |= find_rpc_links(package)

    return {
        "python": [render_contents()],
        **{f"python/{page}": render_page(package, names, links) for page, (_, names) in PAGES.items()},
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
