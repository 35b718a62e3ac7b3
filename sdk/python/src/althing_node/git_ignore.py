"""Decides which files Git ignores, by the rules of gitignore(5), as the command line does."""

from __future__ import annotations

import os
import re
import subprocess
from dataclasses import dataclass, replace
from pathlib import Path

SET = rb"\[[!^]?(?:\]|(?![\]!^])|(?<=[!^])(?!\]))(?:\[:\w+:\]|\\.|[^\]\\])*\]"
TOKEN = re.compile(rb"(?<![^/])\*\*+(?:/|$)|\*+|" + SET + rb"|\\.|.", re.DOTALL)
SET_ITEM = re.compile(rb"\[:(\w+):\]|\\?(.)(?:-\\?(.))?", re.DOTALL)
CLASSES = {
    b"alnum": rb"0-9A-Za-z",
    b"alpha": rb"A-Za-z",
    b"blank": rb" \t",
    b"cntrl": rb"\x00-\x1f\x7f",
    b"digit": rb"0-9",
    b"graph": rb"!-~",
    b"lower": rb"a-z",
    b"print": rb" -~",
    b"punct": rb"!-/:-@\[-`{-~",
    b"space": rb" \t-\r",
    b"upper": rb"A-Z",
    b"xdigit": rb"0-9A-Fa-f",
}


@dataclass(frozen=True)
class Rule:
    pattern: re.Pattern[bytes]
    is_negated: bool
    is_for_folders: bool


@dataclass(frozen=True)
class IgnoreRules:
    """The rules that hold in `folder`, whose path from the repository's root is `prefix`. Later rules override."""

    folder: Path
    prefix: bytes
    ignores_case: bool
    rules: tuple[Rule, ...] = ()

    @staticmethod
    def read(folder: Path) -> IgnoreRules:
        """Reads the user's own rules, and those from the root down. A folder outside any repository is its own root."""
        folder = folder.resolve()
        root = next((one for one in (folder, *folder.parents) if (one / ".git").exists()), folder)

        usual = Path(os.environ.get("XDG_CONFIG_HOME") or os.path.expanduser("~/.config"), "git/ignore")
        top = IgnoreRules(root, b"", _read_setting(root, "bool", "core.ignoreCase") == "true")
        rules = top._add_file(root / (_read_setting(root, "path", "core.excludesFile") or usual))._add_folder()

        for name in folder.relative_to(root).parts:
            rules = rules.enter(name)
        return rules

    def enter(self, name: str) -> IgnoreRules:
        return replace(self, folder=self.folder / name, prefix=self.prefix + os.fsencode(name) + b"/")._add_folder()

    def ignores(self, name: str, is_folder: bool) -> bool:
        path = self.prefix + os.fsencode(name)
        for rule in reversed(self.rules):
            if (is_folder or not rule.is_for_folders) and rule.pattern.fullmatch(path):
                return not rule.is_negated
        return False

    def _add_folder(self) -> IgnoreRules:
        return self._add_file(_find_repository(self.folder) / "info/exclude")._add_file(self.folder / ".gitignore")

    def _add_file(self, file: Path) -> IgnoreRules:
        rules = list(self.rules)
        for whole in re.split(rb"\r?\n|\r$", _read_if_file(file).removeprefix(b"\xef\xbb\xbf")):
            line = re.sub(rb"(\\.)| +$", rb"\1", whole)
            glob = re.sub(rb"^!|/$", b"", line)
            tokens = TOKEN.findall(glob.removeprefix(b"/"))
            # Git matches nothing with an open bracket or a final backslash.
            if line.startswith(b"#") or not tokens or b"[" in tokens or b"\\" in tokens:
                continue

            source = _literal(self.prefix) + (b"" if b"/" in glob else b"(?:.*/)?")
            source += b"".join(_translate(tokens, index) for index in range(len(tokens)))
            pattern = re.compile(source, re.DOTALL | (re.IGNORECASE if self.ignores_case else 0))
            rules.append(Rule(pattern, line.startswith(b"!"), line.endswith(b"/")))
        return replace(self, rules=tuple(rules))


def _find_repository(folder: Path) -> Path:
    """In a submodule or a linked worktree, `.git` is a file that names the repository."""
    own = folder / os.fsdecode(_read_if_file(folder / ".git").removeprefix(b"gitdir: ").strip() or b".git")
    return own / os.fsdecode(_read_if_file(own / "commondir").strip())


def _read_setting(root: Path, kind: str, key: str) -> str:
    """Returns an empty text if the setting is absent, or Git is."""
    try:
        answer = subprocess.run(["git", "-C", str(root), "config", f"--{kind}", key], capture_output=True)
    except OSError:
        return ""
    return os.fsdecode(answer.stdout.strip())


def _translate(tokens: list[bytes], index: int) -> bytes:
    token = tokens[index]
    if token.startswith(b"*"):
        if token.endswith(b"/"):
            return b"(?:.*/)?"
        is_whole_name = index == 0 or tokens[index - 1].endswith(b"/")
        return b".*" if token != b"*" and is_whole_name and index == len(tokens) - 1 else b"[^/]*"
    if token == b"?":
        return b"[^/]"
    if not token.startswith(b"["):
        return _literal(token[-1:])

    is_negated = token[1:2] in (b"!", b"^")
    items = SET_ITEM.sub(_translate_item, token[1 + is_negated : -1])
    return b"(?!/)[" + (b"^" if is_negated else b"") + items + b"]"


def _translate_item(item: re.Match[bytes]) -> bytes:
    name, first, last = item.groups(b"")
    if name:
        return CLASSES.get(name, b"/")
    return _literal(first) + b"-" + _literal(last) if last > first else _literal(first)


def _literal(text: bytes) -> bytes:
    return b"".join(b"\\x%02x" % byte for byte in text)


def _read_if_file(path: Path) -> bytes:
    return path.read_bytes() if os.path.isfile(path) else b""
