"""Prints requirements from pyproject.toml, one per line. scripts/setup passes them to pip.

It runs before anything is installed, so it uses only the standard library.
"""

import argparse
import re
import tomllib
from pathlib import Path

_PYPROJECT = Path(__file__).parent.parent / "pyproject.toml"


def requirements(extra: str) -> list[str]:
    """Return what building and running Quorate requires, and what `extra` adds if it is given."""
    document = tomllib.loads(_PYPROJECT.read_text())
    project = document["project"]
    extras = project["optional-dependencies"]
    wanted = document["build-system"]["requires"] + project["dependencies"]
    if extra:
        wanted += extras[extra]
    return with_extras(wanted, project["name"], extras)


def with_extras(wanted: list[str], name: str, extras: dict[str, list[str]]) -> list[str]:
    """Replace each requirement of the project's own extras by what those extras require."""
    found: list[str] = []
    for requirement in wanted:
        if own := re.fullmatch(rf"{name}\[(.*)\]", requirement):
            for extra in own[1].split(","):
                found += with_extras(extras[extra], name, extras)
        else:
            found.append(requirement)
    return list(dict.fromkeys(found))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--extra", default="", help="also print what this extra requires")
    options = parser.parse_args()
    print("\n".join(requirements(options.extra)))


if __name__ == "__main__":
    main()
