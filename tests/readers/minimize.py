"""Shortens a failing sequence, and formats it for a person."""

import re

from tests.readers.run import play_lines

BUST = re.compile(r"(?<=admin busts )\d+")


def minimize(result):
    """Remove lines for as long as the failure keeps its kind."""
    size = max(len(result.lines) // 2, 1)
    while True:
        length = len(result.lines)
        for start in reversed(range(0, length, size)):
            for lines in _without(result.lines, start, size):
                shorter = play_lines(lines)
                if shorter.kind == result.kind:
                    result = shorter
                    break
        if size == 1 and len(result.lines) == length:
            return result
        size = max(size // 2, 1)


def _without(lines, start, size):
    """The removed lines may have caused trades, which lowers the match IDs of later busts."""
    before, after = lines[:start], lines[start + size :]
    yield before + after
    if any(map(BUST.search, after)):
        for trades in (1, 2):
            yield before + [_with_earlier_match(line, trades) for line in after]


def _with_earlier_match(line, trades):
    return BUST.sub(lambda found: str(max(int(found[0]) - trades, 1)), line)


def describe(seed, result):
    lines = "".join(f"    {line}\n" for line in result.lines)
    return (
        f"Seed {seed} fails: {result.message}\n{lines}"
        f"Repeat it with: python -m tests.readers --start {seed} --seeds 1\n"
    )
