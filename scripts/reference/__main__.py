"""Writes the generated pages of docs/reference. `make reference` runs it."""

from collections.abc import Callable
from pathlib import Path
from typing import Final

from scripts.reference import administrator, cli, configuration_keys, python_api, rest

DIRECTORY: Final = Path(__file__).resolve().parents[2] / "docs" / "reference"
PAGES: Final[dict[str, Callable[[], str]]] = {
    "cli.md": cli.page,
    "configuration-keys.md": configuration_keys.page,
    **python_api.pages(),
    "rest.md": rest.page,
}

if __name__ == "__main__":
    administrator.PATH.write_text(administrator.source(), encoding="utf-8")
    for name, generate in PAGES.items():
        (DIRECTORY / name).write_text(generate(), encoding="utf-8")
