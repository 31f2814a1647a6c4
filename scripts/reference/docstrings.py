"""Parses docstrings in the Google style, and renders them as Markdown."""

import inspect
import re
import textwrap
from dataclasses import dataclass
from typing import Final

_SECTION: Final = re.compile(r"^(Args|Attributes|Example|Raises|Returns|Yields):\n", re.MULTILINE)
_ITEM: Final = re.compile(r"^(\S[^:\n]*): ", re.MULTILINE)
_LISTS: Final = {"Args": "Arguments", "Attributes": "Attributes", "Raises": "Raises"}


@dataclass(frozen=True)
class Docstring:
    """The text before the first section, and the text of each section by its title."""

    description: str
    sections: dict[str, str]

    def items(self, title: str) -> dict[str, str]:
        """Return the descriptions in a section that is a list, by name."""
        _, *parts = _ITEM.split(self.sections.get(title, ""))
        return {name: _one_line(text) for name, text in zip(parts[::2], parts[1::2], strict=True)}

    def markdown(self) -> list[str]:
        """Return the docstring as blocks of Markdown."""
        blocks = [self.description] if self.description else []
        for title, text in self.sections.items():
            if title in _LISTS:
                items = [f"* `{name}`: {about}" for name, about in self.items(title).items()]
                blocks += [f"**{_LISTS[title]}**", "\n".join(items)]
            elif title == "Example":
                language = "pycon" if text.startswith(">>>") else "python"
                blocks += ["**Example**", f"```{language}\n{text}\n```"]
            else:
                blocks.append(f"**{title}:** {_one_line(text)}")
        return blocks


def parse(text: str | None) -> Docstring:
    """Split a docstring into its description and its sections."""
    description, *parts = _SECTION.split(inspect.cleandoc(text or ""))
    bodies = (textwrap.dedent(body).strip() for body in parts[1::2])
    return Docstring(description.strip(), dict(zip(parts[::2], bodies, strict=True)))


def _one_line(text: str) -> str:
    return " ".join(text.split())
