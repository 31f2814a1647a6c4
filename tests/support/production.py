"""Moves a test's venue onto the production template, with the controls that a real venue adds."""

from pathlib import Path

from msgspec.structs import replace

from oms.config import VenueConfig, load
from oms.config.venue import FeesConfig

TEMPLATE = Path(__file__).resolve().parents[2] / "config" / "prod.example.toml"


def on_template(config, *, order_rate):
    """Keep the names, prices and holdings. Add fees, a rate limit and cancel on disconnect."""
    template = load(TEMPLATE, VenueConfig)
    [instrument], [house] = template.instruments, template.accounts
    accounts = [
        replace(
            house,
            firm=one.firm,
            participant=one.participant,
            cash=one.cash,
            all_shares=min(one.all_shares, template.risk.accounts.long_limit // 2),
            fee_schedule=1,
        )
        for one in config.accounts
    ]
    return replace(
        template,
        participants=[*config.participants, *template.participants],
        instruments=[
            replace(instrument, symbol=one.symbol, reference_price=one.reference_price)
            for one in config.instruments
        ],
        accounts=[*accounts, house],
        users=[replace(one, cancel_on_disconnect=True) for one in config.users],
        fees=[FeesConfig(to=house.firm, maker="-1", taker="3")],
        risk=replace(
            template.risk, sessions=replace(template.risk.sessions, order_rate=order_rate)
        ),
        capacity=config.capacity,
    )


def open_with_bands(admin, config):
    for one in config.instruments:
        admin.set_bands(one.symbol, static=1_000, dynamic=300, seconds=1)
    admin.set_phase("all", "CONTINUOUS")
