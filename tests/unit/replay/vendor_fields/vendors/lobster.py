"""The fields of LOBSTER's files."""

from oms.replay.recording import read
from tests.unit.replay.recordings import written
from tests.unit.replay.vendor_fields.rows import Format, Harmless, Honored, Rejected, everything


def message(line, observe=everything):
    """A probe whose changed file has this second line."""

    def probe(folder, is_changed):
        second = line if is_changed else "34201,5,0,10,500000,1"
        return observe(read(written(folder, "day.csv", f"34200,1,7,100,500000,1\n{second}\n")))

    return probe


FORMATS = [
    Format(
        "LOBSTER messages",
        "LOBSTER, Data Structure",
        ["Time", "Type"],
        [
            Honored(
                "Time",
                "It counts seconds after midnight.",
                message("34201.5,5,0,10,500000,1", lambda one: one.messages["time_ns"][-1]),
                34_201_500_000_000,
            ),
            Harmless("Time", "Trailing zeros are optional.", message("34201.00,5,0,10,500000,1")),
            Rejected("Type", "No type 8 exists.", message("34201,8,0,10,500000,1"), "not 1 to 7"),
        ],
    )
]
