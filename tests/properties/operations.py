"""Random commands of those who run the venue: phases, bands, limits, identities, postings, days.

Called by the generator. Promises: deterministic in the given dice.
"""

import msgspec

from oms.bounds import PRICE_MAX
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.capacities import CAPACITIES, key_of
from oms.messages.corporate_actions import price_unit
from oms.messages.enums import Phase, SelfTrade, Table
from oms.reference.admin import scale_admin
from oms.reference.image import growth
from oms.reference.state.state import Venue
from tests.properties import money, risk, tick_tables, venues
from tests.properties.dice import I64_MAX, I64_MIN, U32_MAX, Dice

PHASES = (Phase.HALTED, Phase.CANCEL_ONLY, Phase.PRE_OPEN, Phase.CLOSED)
CALLS = (Phase.OPENING_AUCTION, Phase.VOLATILITY_AUCTION, Phase.CLOSING_AUCTION)
COLLECTING = (Phase.PRE_OPEN, *CALLS)


def set_self_trade(dice: Dice, venue: Venue) -> c.Command:
    """Groups of owners, and what their orders do when they meet."""
    rng = dice.rng
    account = rng.randint(0, len(venue.accounts) + 1)
    mode = rng.choice((0, 0, 0, 0, *SelfTrade, 5, 255))
    return ac.SetSelfTrade(*dice.admin_sign(venue), account, rng.choice((0, 0, 1, 2)), mode)


def set_kill(dice: Dice, venue: Venue) -> c.Command:
    """Mostly letting in again, or nothing would trade any more."""
    rng = dice.rng
    scope = rng.choice((0, 1, 2, 2, 3, 3, 4, 4, 5))
    is_killed = rng.choice((0, 0, 0, 1, 2))
    return ac.SetKill(*dice.admin_sign(venue), scope, rng.choice((0, rng.randint(0, 6))), is_killed)


def set_risk(dice: Dice, venue: Venue) -> c.Command:
    """Limits that random orders reach."""
    return risk.set_risk(dice.rng, dice.admin_sign(venue), venue)


def set_restriction(dice: Dice, venue: Venue) -> c.Command:
    """What may not be entered."""
    return risk.set_restriction(dice.rng, dice.admin_sign(venue), venue)


def admin_mass_cancel(dice: Dice, venue: Venue) -> c.Command:
    """A mass cancel with any scope that exists, for any session."""
    rng = dice.rng
    return ac.AdminMassCancel(
        *dice.admin_sign(venue),
        of_session_id=rng.choice((0, 0, 0, rng.randint(0, len(venue.sessions) + 1))),
        of_account_id=rng.choice((0, rng.randint(0, len(venue.accounts) + 1))),
        of_instrument_id=rng.choice((0, rng.randint(0, len(venue.instruments) + 1))),
        side=rng.choice((0, 0, 1, 2, 5, 6, 7)),
    )


def login(dice: Dice, venue: Venue) -> c.Command:
    """A new connection, a repeated one, one that comes too late."""
    rng = dice.rng
    session = venue.session(rng.randint(0, len(venue.sessions) + 1))
    if session is None:
        return c.Login(99, 1, 7)
    nonce = rng.choice((session.login_nonce, rng.getrandbits(64)))
    limit = (0, I64_MAX, dice.time_ns, dice.time_ns - 1, -1, 0, 0, 0)[nonce % 8]
    return c.Login(session.session_id, nonce, rng.choice((7, 8, (1 << 64) - 1)), limit)


def posting(dice: Dice, venue: Venue) -> c.Command:
    """Money or shares, in, out or across."""
    return money.posting(dice.rng, venue, dice.admin_sign(venue))


def bust(dice: Dice, venue: Venue) -> c.Command:
    """A trade taken back."""
    return money.bust(dice.rng, venue, dice.admin_sign(venue))


def currency(dice: Dice, venue: Venue) -> c.Command:
    """One more currency, or what one is worth."""
    return money.currency(dice.rng, venue, dice.admin_sign(venue))


def fees(dice: Dice, venue: Venue) -> c.Command:
    """A fee schedule, or whose it is."""
    return money.fees(dice.rng, venue, dice.admin_sign(venue))


def set_ticks(dice: Dice, venue: Venue) -> c.Command:
    """Another tick table, or another one for an instrument."""
    return tick_tables.set_ticks(dice.rng, venue, dice.admin_sign(venue))


def limits(dice: Dice, venue: Venue) -> c.Command:
    """Limits of an account; some below zero."""
    values = list(venues.limits(dice.rng))
    if dice.rng.random() < 0.2:
        values[dice.rng.randint(0, 3)] = dice.rng.choice((-1, 0, I64_MIN))
    account = dice.rng.randint(0, len(venue.accounts) + 1)
    return ac.SetLimits(*dice.admin_sign(venue), account, *values)


def set_instrument(dice: Dice, venue: Venue) -> c.Command:
    """Other parameters; some that no instrument may have."""
    rng = dice.rng
    target = venue.instrument(rng.randint(0, len(venue.instruments) + 1))
    if target is None:
        return ac.SetInstrument(*dice.admin_sign(venue), 77, 1, 1, 0, 0, 1)
    if rng.random() < 0.1:
        price = rng.choice((0, target.reference(), 20_000, -1, PRICE_MAX + 1))
        return ac.SetLastPrice(*dice.admin_sign(venue), target.instrument_id, price)
    return ac.SetInstrument(
        *dice.admin_sign(venue),
        target.instrument_id,
        lot_size=rng.choice((target.lot_size, target.lot_size, 1, 0)),
        tick_size=rng.choice((target.tick_size, target.tick_size, target.tick_size, 1, 0)),
        reference_price=rng.choice((target.reference(), 0, -1, PRICE_MAX + 1, 20_000)),
        price_collar_bps=rng.choice((0, 0, 300, 10_001)),
        market_collar_bps=rng.choice((0, 0, 1, 500, 10_000, 10_001)),
        price_collar_ticks=rng.choice((0, 0, 0, 1, 7)),
        market_collar_ticks=rng.choice((0, 0, 1, 7, 1_000_000, 1_000_001)),
        currency_id=rng.choice((0, 0, 0, target.currency_id, 2, 255)),
    )


SPLITS = (
    *[(3, 1), (1, 3), (2, 3), (3, 2), (2, 1), (7, 9)] * 4, (10, 1), (1, 10), (1, 1), (0, 1), (1, 0),
    (10_000, 1), (1, 10_000), (10_001, 1),
)  # fmt: skip


def set_scales(dice: Dice, venue: Venue) -> c.Command:
    """Other units for an instrument that is at rest; where there is none, one is brought there."""
    rng = dice.rng
    quantity = rng.choice((0, 1, 2))
    price = 4 - quantity if rng.random() < 0.95 else rng.choice((4, 5, 255))
    halted = [i for i in venue.instruments if i.phase in (Phase.HALTED, Phase.CLOSED)]
    if rng.random() < 0.05 or not halted:
        number = rng.randint(0, len(venue.instruments) + 1)
        if rng.random() < 0.3:
            return ac.SetScales(*dice.admin_sign(venue), number, price, quantity)
        return ac.SetPhase(*dice.sign(venue, 1), number, Phase.HALTED)
    target = rng.choice(halted)
    if target.tick_table:
        return ac.SetTicks(*dice.sign(venue, 1), 0, target.instrument_id, 100)
    if not scale_admin.is_at_rest(venue, target):
        return ac.AdminMassCancel(*dice.sign(venue, 1), of_instrument_id=target.instrument_id)
    return ac.SetScales(*dice.sign(venue, 1), target.instrument_id, price, quantity)


def split_shares(dice: Dice, venue: Venue) -> c.Command:
    """A split of an instrument with live orders, which is halted for it and trades again later."""
    rng = dice.rng
    numbers = [order.instrument_id for order in venue.live.values()]
    if not numbers:
        return ac.SplitShares(*dice.admin_sign(venue), rng.randint(0, 3), *rng.choice(SPLITS))
    shut = [n for n in numbers if scale_admin.is_shut(venue, venue.instruments[n - 1])]
    if not shut:
        return ac.SetPhase(*dice.sign(venue, 1), rng.choice(numbers), Phase.HALTED)
    number = rng.choice(shut)
    if rng.random() < 0.3:
        return ac.SetPhase(*dice.sign(venue, 1), number, Phase.CONTINUOUS)
    ratio = rng.choice(SPLITS)
    return ac.SplitShares(*dice.admin_sign(venue), number, *ratio, _key_of_split(number, ratio))


def _key_of_split(number: int, ratio: tuple[int, int]) -> int:
    """Two ratios have a key, which is often repeated, or was used for the other ratio."""
    return 1_000 + number if ratio in {(2, 3), (7, 9)} else 0


def set_capacity(dice: Dice, venue: Venue) -> c.Command:
    """Raise a few capacities, usually by little, so that their tables fill again."""
    rng, sizes = dice.rng, growth.sizes(venue)
    asked = {}
    for table in rng.sample(list(Table), rng.choice((1, 1, 2, 5))):
        size, ceiling = sizes.get(key_of(table), 1), CAPACITIES[table].ceiling
        steps = (0, 1, 1, 1, 2, 2, 3, min(size, 500))
        wrong = (max(size - 1, 0), ceiling + 1)
        is_wrong = rng.random() < 0.05
        asked[key_of(table)] = rng.choice(wrong) if is_wrong else size + rng.choice(steps)
    return ac.SetCapacity(*dice.admin_sign(venue), **asked)


def corporate_action(dice: Dice, venue: Venue) -> c.Command:
    """A dividend or a delisting. The instrument is halted for it, and trades again later."""
    rng = dice.rng
    delisted = [one.instrument_id for one in venue.instruments if one.is_delisted]
    if delisted and rng.random() < 0.8:
        return ac.Relist(*dice.sign(venue, 1), rng.choice(delisted))
    numbers = [order.instrument_id for order in venue.live.values()]
    shut = [n for n in numbers if scale_admin.is_shut(venue, venue.instruments[n - 1])]
    if not numbers or rng.random() < 0.1:
        number = rng.randint(0, len(venue.instruments) + 1)
    elif not shut:
        return ac.SetPhase(*dice.sign(venue, 1), rng.choice(numbers), Phase.HALTED)
    else:
        number = rng.choice(shut)
        if rng.random() < 0.3:
            return ac.SetPhase(*dice.sign(venue, 1), number, Phase.CONTINUOUS)
    return payment_per_share(rng, venue, dice.admin_sign(venue), number)


def payment_per_share(rng, venue: Venue, sign: tuple, number: int) -> c.Command:
    """A dividend, or sometimes a delisting, with an amount of any size and sometimes an old key."""
    command = ac.Delist if rng.random() < 0.15 else ac.PayDividend
    earlier = [known for known in venue.keyed if known.kind == command.__struct_config__.tag]
    if earlier and rng.random() < 0.1:
        first = rng.choice(earlier)
        return command(*sign, first.instrument_id, first.amount + (rng.random() < 0.3), first.key)
    instrument = venue.instrument(number)
    price = instrument.reference() * price_unit(instrument.price_scale) if instrument else 0
    usual = rng.randint(1, max(price // 50, 1))
    amounts = (usual, usual // 10_000 * 10_000, rng.randint(1, 9_999), rng.randint(0, price))
    edges = (0, -1, 9_999, 10_000, price - 1, price, 100 * price, I64_MAX)
    amount = rng.choice(edges if rng.random() < 0.1 else (usual, usual, *amounts))
    return command(*sign, number, amount, rng.getrandbits(64) if rng.random() < 0.97 else 0)


def phase(dice: Dice, venue: Venue) -> c.Command:
    """Another phase, or the day begins or ends, or the rules go on."""
    rng, sign = dice.rng, dice.admin_sign(venue)
    if rng.random() < (0.02 if dice.is_deep else 0.3):
        return ac.EndDay(*sign)
    if rng.random() < 0.05:
        return ac.SetRules(*sign, venue.numbers.rule_version + rng.choice((0, 1, 1, 2)))
    if rng.random() < 0.1:
        date = venue.numbers.trading_date + rng.choice((0, 1))
        return ac.StartDay(*sign, date, venues.MIDNIGHT_NS)
    instrument = rng.choice((0, rng.randint(0, len(venue.instruments) + 1)))
    phase = rng.choice((*PHASES, *CALLS, *CALLS, Phase.CONTINUOUS, Phase.CONTINUOUS, 0, 99))
    is_timed = phase in CALLS or rng.random() < 0.02
    lasts = rng.choice((0, 10**6, 10**7, 10**8, 10**8, -1, I64_MAX)) if is_timed else 0
    return ac.SetPhase(*sign, instrument, phase, lasts, rng.random() < 0.3)


def turn_day(dice: Dice, venue: Venue) -> c.Command:
    """The day ends, or the next one begins."""
    sign = dice.sign(venue, 1)
    if venue.numbers.is_day_open:
        return ac.EndDay(*sign)
    return ac.StartDay(*sign, venue.numbers.trading_date + 1, venues.MIDNIGHT_NS)


def call_phase(dice: Dice, venue: Venue) -> c.Command:
    """Into a call, or out of one."""
    rng = dice.rng
    if not venue.instruments:
        return phase(dice, venue)
    target = rng.choice(venue.instruments)
    new = Phase.CONTINUOUS
    if target.phase == Phase.CONTINUOUS:
        new = rng.choice((Phase.PRE_OPEN, *CALLS))
    elif rng.random() < 0.2:
        new = rng.choice((Phase.HALTED, Phase.CLOSED, *CALLS))
    return ac.SetPhase(*dice.sign(venue, 1), target.instrument_id, new)


def set_bands(dice: Dice, venue: Venue) -> c.Command:
    """Narrow enough to be reached."""
    rng = dice.rng
    return ac.SetBands(
        *dice.admin_sign(venue),
        instrument_id=rng.randint(0, len(venue.instruments) + 1),
        static_bps=rng.choice((0, 0, 100, 500, 10_000, 10_001)),
        dynamic_bps=rng.choice((0, 50, 100, 300, 10_001)),
        call_ns=rng.choice((0, 10**6, 10**7, 10**7, -1, I64_MAX)),
    )


def identity(dice: Dice, venue: Venue) -> c.Command:
    """Somebody or something new, often with an id, a name or a reference that is wrong."""
    rng, sign = dice.rng, dice.admin_sign(venue)
    some = rng.randint(0, 6)
    name = rng.choice((b"", b"  ", b"A1", b"SYM1", b"USER1", b"N%d" % rng.randint(0, 999)))
    match rng.randint(0, 5):
        case 0:
            new_id = len(venue.instruments) + rng.choice((1, 1, 0, 2, 50))
            made = venues.instrument(rng, new_id, name, has_currencies=len(venue.currencies) > 1)
            price_scale, quantity_scale = rng.choice(((4, 0), (4, 0), (10, 0), (2, 2), (2, 0)))
            return msgspec.structs.replace(
                made, session_id=sign[0], not_after_ns=sign[3], price_scale=price_scale,
                quantity_scale=quantity_scale,
            )  # fmt: skip
        case 1:
            new_id = len(venue.participants) + rng.choice((1, 1, 0, 2, 50))
            return ac.AddParticipant(*sign, new_id, name)
        case 2:
            new_id = len(venue.accounts) + rng.choice((1, 1, 0, 2, 50))
            return ac.AddAccount(*sign, new_id, some, name[:4], *venues.limits(rng))
        case 3:
            new_id = len(venue.users) + rng.choice((1, 1, 0, 2, 50))
            return ac.AddUser(*sign, new_id, some, name, b"s", b"h")
        case 4:
            new_id = len(venue.sessions) + rng.choice((1, 1, 0, 2, 50))
            return ac.OpenSession(
                *sign,
                new_id,
                some,
                rng.randint(0, 6),
                rng.randint(0, 6),
                rng.choice((0, 0, 1, 1, 128, 255)),
            )
        case _:
            bits = rng.choice((0, 1, 1, 1, 3, 31, 32, U32_MAX))
            is_own_right = some == 1 and rng.random() < 0.9
            account = rng.randint(1, 6) if is_own_right else rng.randint(0, 6)
            return ac.Grant(*sign, some, account, bits)
