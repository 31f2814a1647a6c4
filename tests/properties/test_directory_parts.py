"""The compiled engine returns the rows that `select` picks from the whole directory."""

import random

import msgspec
import pytest

from oms._core.engine import Engine
from oms.messages.directory_parts import SETTINGS, Also, RowSelection, counts_of, user_in
from oms.reference.engine import Engine as Reference
from tests.properties.generator import Generator
from tests.properties.signing_venue import SigningVenue
from tests.properties.steps import pack
from tests.support.seeds import seed_of_this_run

pytestmark = pytest.mark.property
ENTRIES = 400


def random_wanted(rng, whole):
    def some(values):
        values = list(values)
        return tuple(rng.sample(values, min(len(values), rng.choice((0, 0, 0, 1, 2)))))

    def ids(rows):
        return some([*range(len(rows) + 2), 2**32 - 1])

    def names(known):
        spellings = (str, str.lower, " {} ".format, "{}X".format, "{}€".format, lambda x: x[:-1])
        return tuple(rng.choice(spellings)(name) for name in some(known))

    return RowSelection(
        ids(whole.instruments),
        ids(whole.participants),
        ids(whole.accounts),
        ids(whole.users),
        ids(whole.sessions),
        names(one.symbol for one in whole.instruments),
        names(one.name for one in whole.participants),
        names(text for one in whole.accounts for text in (one.firm, one.name)),
        names(one.name for one in whole.users),
        names(one.name for one in whole.sessions),
        some([b"", bytes(32), *(one.verifier for user in whole.users for one in user.credentials)]),
        sum(flag for flag in Also if rng.random() < (0.04 if "ALL" in flag.name else 0.25)),
    )


@pytest.mark.parametrize("number", range(2))
def test_both_engines_select_the_same_rows(number):
    seed = f"{seed_of_this_run()}.{number}"
    print(f"seed {seed}")
    generator, rng = Generator(random.Random(seed)), random.Random(f"{seed} rows")
    core, reference = Engine(), Reference()
    for log_index in range(1, ENTRIES + 1):
        whole = core.directory()
        wanted = random_wanted(rng, whole)
        part = core.directory_part(wanted)
        assert part == reference.directory_part(wanted), wanted
        assert counts_of(part) == counts_of(whole)
        for account in part.accounts[:2]:
            all_of_it = core.account(account.account_id)
            chosen = [p for p in all_of_it.positions if p.instrument_id in wanted.instrument_ids]
            for engine in (core, reference):
                found = engine.account(account.account_id, wanted.instrument_ids)
                assert found == msgspec.structs.replace(all_of_it, positions=chosen)
        totals, ids = core.totals(), wanted.instrument_ids
        cash = {one.currency_id: one.cash_issued for one in totals.currencies}
        shares = {number: qty for number, qty in totals.shares_issued.items() if number in ids}
        assert core.issued(ids) == reference.issued(ids) == (cash, shares)
        entry = pack(generator.next_step(reference._venue), reference._venue)
        core.apply(log_index, entry)
        reference.apply(log_index, entry)


def test_a_part_has_only_the_named_user_and_its_sessions():
    engine = SigningVenue("oms._core.engine").engine
    whole = engine.directory()
    user = whole.users[-1]
    part = engine.directory_part(RowSelection(user_names=(user.name.lower(),), also=Also.SESSIONS))
    sessions = [one for one in whole.sessions if one.user_id == user.user_id]
    empty = engine.directory_part(SETTINGS)
    assert part == msgspec.structs.replace(empty, users=[user], sessions=sessions)
    assert (user_in(part, user.user_id), user_in(part, user.user_id + 1)) == (user, None)
    assert empty.instruments == empty.participants == empty.accounts == empty.users == []
