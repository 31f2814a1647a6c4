"""Finds the fills that a reset of a FIX session's numbers has skipped without a notice.

`fix_witness.py` passes in the fills and the recorded logins in the order of the log. From rule
version 13 on, a client that has read past a reset has each earlier fill, or REPORTS_MISSING.
"""

from oms.check.fix_evidence import Line


class ResetWitness:
    """Each recorded session has one."""

    def __init__(self) -> None:
        self._fills: list[bytes] = []  # These are ExecIDs.
        self._fills_before: dict[Line, int] = {}
        self._last_carried: dict[Line, int] = {}

    def note_fill(self, exec_id: bytes) -> None:
        if self._fills_before:  # An earlier fill has gone to a client without a history.
            self._fills.append(exec_id)

    def note_login(self, line: Line) -> None:
        self._fills_before[line] = len(self._fills)

    def note_carried(self, line: Line, last_number: int) -> None:
        self._last_carried[line] = last_number

    def skipped_fills(self) -> list[bytes]:
        received: set[bytes | None] = set()
        skipped: list[bytes] = []
        settled = 0
        for line, count in self._fills_before.items():
            received.update(told.fields.get(b"17") for told in line.told)
            if any(told.fields.get(b"148") == b"REPORTS_MISSING" for told in line.told):
                settled = count
            elif self._has_passed_reset(line):
                skipped += [one for one in self._fills[settled:count] if one not in received]
                settled = count
        return skipped

    def _has_passed_reset(self, line: Line) -> bool:
        """The News would be the first message after the carried ones."""
        last = self._last_carried.get(line, 1)
        return line.number == 1 and any(
            told.number > last and told.fields.get(b"35") != b"5" for told in line.told
        )
