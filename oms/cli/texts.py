"""Prints remarks that are not part of a command's result."""

import sys


def say(text: str) -> None:
    """Print a remark to stderr: stdout has only the verb's result."""
    print(text, file=sys.stderr)
