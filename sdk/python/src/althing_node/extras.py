"""Checks for optional dependencies."""

from importlib.util import find_spec

# Where it is not called as what it brings.
PACKAGES = {"yaml": "pyyaml"}


def require(extra: str, *names: str) -> None:
    """Fails early, with installation instructions, if an optional dependency is missing.

    Raises:
        ModuleNotFoundError: one of the packages is not installed.
    """
    for name in names:
        if find_spec(name) is None:
            package = PACKAGES.get(name, name)
            message = f"This needs {package}, which is not installed: `pip install {package}`. The extra `{extra}` includes it."
            raise ModuleNotFoundError(message, name=name)
