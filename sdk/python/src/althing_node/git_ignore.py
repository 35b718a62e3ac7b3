"""Decides which files Git ignores, as the command line does."""

from __future__ import annotations

import os
import re
import subprocess
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

from .extras import require

if TYPE_CHECKING:
    from pathspec import RegexPattern


@dataclass(frozen=True)
class Rule:
    pattern: RegexPattern
    folder: Path
    is_for_folders: bool

    def matches(self, path: Path, is_folder: bool, ignores_case: bool) -> bool:
        name = path.relative_to(self.folder).as_posix()
        found = self.pattern.match_file(name.lower() if ignores_case else name)
        # A group means that the pattern names a folder above the path, which the caller has chosen to enter.
        return found is not None and found.match.lastgroup is None and (is_folder or not self.is_for_folders)


@dataclass(frozen=True)
class IgnoreRules:
    """The rules that apply in `folder`. A later rule overrides an earlier one."""

    folder: Path
    ignores_case: bool
    rules: tuple[Rule, ...] = ()

    @staticmethod
    def read(folder: Path) -> IgnoreRules:
        """Reads the user's own rules, and those from the root down. A folder outside any repository is its own root."""
        folder = folder.resolve()
        root = next((one for one in (folder, *folder.parents) if (one / ".git").exists()), folder)

        usual = Path(os.environ.get("XDG_CONFIG_HOME") or os.path.expanduser("~/.config"), "git/ignore")
        top = IgnoreRules(root, _read_setting(root, "bool", "core.ignoreCase") == "true")
        rules = top._add_file(root / (_read_setting(root, "path", "core.excludesFile") or usual))._add_folder()

        for name in folder.relative_to(root).parts:
            rules = rules.enter(name)
        return rules

    def enter(self, name: str) -> IgnoreRules:
        return replace(self, folder=self.folder / name)._add_folder()

    def ignores(self, name: str, is_folder: bool) -> bool:
        for rule in reversed(self.rules):
            if rule.matches(self.folder / name, is_folder, self.ignores_case):
                return bool(rule.pattern.include)
        return False

    def _add_folder(self) -> IgnoreRules:
        return self._add_file(_find_repository(self.folder) / "info/exclude")._add_file(self.folder / ".gitignore")

    def _add_file(self, file: Path) -> IgnoreRules:
        text = _read_if_file(file).decode("utf-8-sig", "surrogateescape")
        lines = (text.lower() if self.ignores_case else text).splitlines()
        rules = [rule for line in lines for rule in _parse_rule(line, self.folder)]
        return replace(self, rules=(*self.rules, *rules))


def _parse_rule(line: str, folder: Path) -> list[Rule]:
    """Parses one line of an ignore file. Returns no rule for a comment or an invalid pattern, which Git also skips."""
    if not line.strip() or line.startswith("#"):
        return []
    # pathspec would misread the class, and so send files that Git ignores.
    if re.search(r"\[:\w+:\]", line):
        raise ValueError(
            f"The Git ignore rule {line} uses a character class such as [:digit:], "
            "which is not supported. Write a range such as [0-9] instead."
        )
    require("numpy", "pathspec")
    from pathspec import GitIgnoreSpec

    is_for_folders = line.rstrip().endswith("/")
    with suppress(ValueError, re.error):
        spec = GitIgnoreSpec.from_lines([line.rstrip()[:-1] if is_for_folders else line])
        return [Rule(pattern, folder, is_for_folders) for pattern in spec.patterns]
    return []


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


def _read_if_file(path: Path) -> bytes:
    return path.read_bytes() if os.path.isfile(path) else b""
