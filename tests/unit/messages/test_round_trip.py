"""Random commands of every kind: unpacking gives back each field that was packed."""

import typing
from random import Random

import pytest

from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages import records
from oms.messages.packing import pack_batch
from tests.support.seeds import seed_of_this_run

KINDS = [kind for kind in typing.get_args(c.Command) if kind not in (c.Named, c.NewLink, c.Act)]
TRIALS = 20


def anything(hint: type, dice: Random) -> int | bytes | tuple[ac.TickRow, ...]:
    """A random value of the type, half of the time at its bounds."""
    base, meta = typing.get_args(hint)[:2]
    if base is int:
        low, high = meta.ge, (1 << 64) - 1 if meta.le is None else meta.le
        return dice.choice((low, 0, high, dice.randint(low, high)))
    if base is bytes:
        return dice.randbytes(dice.randint(0, meta.max_length))
    count = dice.randint(0, meta.max_length)
    return tuple(ac.TickRow(dice.getrandbits(32), dice.getrandbits(32)) for _ in range(count))


@pytest.mark.parametrize("kind", KINDS, ids=lambda kind: kind.__name__)
def test_each_field_comes_back(kind: type[c.Command]) -> None:
    """For two commands in a row; text may be padded with zeros or spaces."""
    seed = f"{seed_of_this_run()} {kind.__name__}"
    print("seed", seed)
    dice = Random(seed)
    hints = typing.get_type_hints(kind, include_extras=True)
    fields = kind.__struct_fields__
    tag = kind.__struct_config__.tag
    for _ in range(TRIALS):
        sent = [kind(*(anything(hints[name], dice) for name in fields)) for _ in range(2)]
        entry = pack_batch(0, sent)
        for nth, command in enumerate(sent):
            at = BATCH_HEADER_BYTES + nth * COMMAND_BYTES
            assert entry[at] == tag
            for name in fields:
                said = getattr(command, name)
                found, *more = records.pick(tag, name).unpack_from(entry, at)
                if isinstance(said, bytes):
                    assert found[: len(said)] == said
                    assert not found[len(said) :].strip(b"\0 ")
                elif isinstance(said, tuple):
                    flat = [number for row in said for number in (row.price, row.tick)]
                    assert [found, *more] == flat + [0] * (18 - len(flat))
                else:
                    assert found == said, name
