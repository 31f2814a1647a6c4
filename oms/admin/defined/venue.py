"""The operations on currencies and fee schedules."""

from typing import Annotated, Final

from oms.admin.common_fields import Account
from oms.admin.fields import U32_MAX, described
from oms.admin.genesis import add_currency
from oms.admin.instruments import UNSIGNED
from oms.admin.invalid import usable, wrong
from oms.admin.limits_and_fees import fee_rate
from oms.admin.operation import About, Facts, Operation, Plan, Result, one_step
from oms.config import CurrencyConfig
from oms.messages import admin_commands as ac
from oms.messages.decimals import rate_text
from oms.messages.views import FeeView

_CODE_LETTERS: Final = 3

Code = Annotated[str, described("The three-letter ISO 4217 code of the currency.")]
Rate = Annotated[
    str, described("The value of one unit in the venue's first currency.", is_decimal=True)
]
MakerFee = Annotated[
    str,
    described(
        "The fee for the resting order, in basis points of the fill's value. A negative fee is a"
        " rebate.",
        is_decimal=True,
    ),
]
TakerFee = Annotated[
    str,
    described(
        "The fee for the incoming order, in basis points of the fill's value.", is_decimal=True
    ),
]


class AddCurrency(Operation[Result], frozen=True, kw_only=True):
    """Add a currency.

    The first currency that is added gives a code to the venue's existing cash, and needs no
    rate. Every further currency requires --rate.

    Example: oms admin currency add EUR --rate 1.08
    """

    about = About(name="add-currency", words="currency add", group="Money", arguments=("code",))

    code: Code
    rate: Rate | None = None

    def plan(self, facts: Facts) -> Plan[Result]:
        known, code = facts.directory.currencies, self.code.upper()
        is_first = not known[0].code
        if self.rate is None and not is_first:
            why = f"--rate is the value of one {code} in the venue's first currency"
            raise wrong("--rate is required", why, "rate")
        number = 1 if is_first else len(known) + 1
        command = _currency_command(self.code, self.rate or "1", number)
        return one_step(f"added currency {number} {code}", command)


class SetCurrencyRate(Operation[Result], frozen=True, kw_only=True):
    """Set a currency's exchange rate.

    The rate applies immediately and is used only for exposure limits. The venue never converts
    cash.

    Example: oms admin currency rate EUR 1.09
    """

    about = About(
        name="set-currency-rate", words="currency rate", group="Money", arguments=("code", "rate")
    )

    code: Code
    rate: Rate

    def plan(self, facts: Facts) -> Plan[Result]:
        number = facts.names.currency(self.code, "code").currency_id
        return one_step(
            f"one {self.code.upper()} is worth {self.rate} in the first currency",
            _currency_command(self.code, self.rate, number),
        )


def _currency_command(code: str, rate: str, number: int) -> ac.AddCurrency:
    if not (len(code) == _CODE_LETTERS and code.isascii() and code.isalpha()):
        why = f"the code must consist of three capital letters, such as USD, but is {code!r}"
        raise wrong("invalid currency", why, "code")
    with usable("invalid currency", "rate"):
        return add_currency(CurrencyConfig(code.upper(), rate), number)


class SetFees(Operation[Result], frozen=True, kw_only=True):
    """Add a fee schedule, or change its rates.

    The rates apply to new orders. Open orders keep their rates. An omitted rate keeps its value,
    and is 0 in a new schedule.

    Example: oms admin fees set 1 --to GST --maker -0.2 --taker 0.5
    """

    about = About(name="set-fees", words="fees set", group="Money", arguments=("schedule",))

    schedule: Annotated[
        int,
        described(
            "The schedule's number. A new schedule must take the next number.", ge=1, le=U32_MAX
        ),
    ]
    to: Annotated[str, described("The account that receives the fees and pays the rebates.")]
    maker: MakerFee | None = None
    taker: TakerFee | None = None

    def plan(self, facts: Facts) -> Plan[Result]:
        known = {one.schedule_id: one for one in facts.directory.fees}
        now = known.get(self.schedule, FeeView(self.schedule, 0, 0, 0))
        maker = now.maker_rate if self.maker is None else _fee_rate(self.maker, "maker")
        taker = now.taker_rate if self.taker is None else _fee_rate(self.taker, "taker")
        account_id = facts.names.account(self.to, "to").account_id
        return one_step(
            f"fee schedule {self.schedule}: {self.maker or rate_text(maker)} bps for makers,"
            f" {self.taker or rate_text(taker)} bps for takers",
            ac.SetFees(*UNSIGNED, self.schedule, 0, maker, taker, account_id),
        )


def _fee_rate(text: str, field: str) -> int:
    with usable(f"invalid {field} fee", field):
        return fee_rate(text, field)


class AssignFees(Operation[Result], frozen=True, kw_only=True):
    """Assign a fee schedule to an account's new orders.

    Example: oms admin fees give GST 1
    """

    about = About(
        name="assign-fees", words="fees give", group="Money", arguments=("account", "schedule")
    )

    account: Account
    schedule: Annotated[int, described("The fee schedule's number (0: no fees).", ge=0, le=U32_MAX)]

    def plan(self, facts: Facts) -> Plan[Result]:
        command = ac.SetFees(*UNSIGNED, self.schedule, facts.names.account(self.account).account_id)
        return one_step(f"account {self.account} has fee schedule {self.schedule}", command)
