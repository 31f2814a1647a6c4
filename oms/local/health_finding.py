"""One result of a health check, with its remedy."""

from typing import NamedTuple


class Finding(NamedTuple):
    """`subject` is a node's or gateway's name, or words such as "the log"."""

    subject: str
    text: str
    remedy: str

    def __str__(self) -> str:
        return f"{self.subject}: {self.text}"
