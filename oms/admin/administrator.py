"""The typed Python API for administration.

This file is generated from the definitions in oms/admin/defined by `make reference`.
"""

# fmt: off

from collections.abc import Mapping, Sequence
from decimal import Decimal
from typing import Literal

from oms.admin.defined.capacities import Capacities, GetCapacity, SetCapacity
from oms.admin.defined.controls import Kill, Restrict, SetSelfTrade, Unkill
from oms.admin.defined.corporate_actions import Delist, Dividend
from oms.admin.defined.instruments import (
    AddInstrument,
    AssignTickTable,
    InstrumentAdded,
    SetDecimals,
    SetInstrument,
    SetLastPrice,
    SetTickSize,
    SetTickTable,
)
from oms.admin.defined.keys import (
    AddApiKey,
    AddPublicKey,
    ApiKeyAdded,
    PasswordSet,
    RevokeApiKey,
    RevokeCredential,
    SetPassword,
)
from oms.admin.defined.limits import SetLimits, SetRisk
from oms.admin.defined.members import (
    AccountAdded,
    AddAccount,
    AddParticipant,
    AddTrader,
    ParticipantAdded,
    TraderAdded,
)
from oms.admin.defined.money import Bust, Deposit, DepositShares, Posted, Transfer
from oms.admin.defined.queries import (
    Credentials,
    GetAccount,
    GetBook,
    GetCredentials,
    GetDirectory,
    GetOrders,
    GetRisk,
    GetTotals,
    OpenOrders,
    RiskState,
)
from oms.admin.defined.sessions import AddSession, SessionAdded, SetSession
from oms.admin.defined.trading import (
    Cancel,
    CancelOrder,
    DayStarted,
    EndDay,
    SetBands,
    SetPhase,
    Split,
    StartDay,
)
from oms.admin.defined.user_status import DisableUser, EnableUser
from oms.admin.defined.users import AddUser, Grant, ShareClientOrderIds, UserAdded
from oms.admin.defined.venue import AddCurrency, AssignFees, SetCurrencyRate, SetFees
from oms.admin.operation import Result
from oms.admin.performer import Performer
from oms.messages.views import AccountView, BookView, Directory, Totals


class Administrator(Performer):
    """Administers a venue with the rights of its owner.

    Get an instance from `oms.local.LocalVenue.administrator` or `oms.lab.Market.administrator`.
    Each method corresponds to a command of `oms admin`. Pass money and prices as a decimal string
    or a Decimal, and never as a float or a plain int. Queries return money as integers in units of
    0.0001, and prices as `oms.client.PriceUnits`, which you can pass back. A number of shares can
    be an int, unless the instrument has fractional quantities. If any instrument has those, pass a
    quantity limit as `oms.client.QuantityUnits`.

    Raises:
        InvalidField: An argument is invalid, or names something that does not exist. Its `field` is
            the name of the argument. Nothing was changed.
        oms.errors.CommandRejected: The venue rejected a command. If this is an `AdminRejected`, its
            `reason` is the venue's reject reason.
        oms.errors.OutcomeUnknown: The venue did not respond in time.
    """

    def add_trader(
        self,
        name: str,
        *,
        account: str | None = None,
        participant: str | None = None,
        cash: str | int | Decimal = "0",
        shares: Mapping[str, str | int | Decimal] | None = None,
        short_limit: int | None = None,
        short_collateral: bool | None = None,
        password: str | None = None,
        cancel_on_disconnect: bool = False,
    ) -> TraderAdded:
        """Add a user with an account of its own, and with cash and shares.

        The participant is added too if it does not exist. The user gets a session for each protocol
        of the venue. A generated password is shown only once. The account's limits are those of an
        account that is added with `add_account`.

        The equivalent command is `oms admin trader add`.

        Args:
            name: The user's name (not case-sensitive). OUCH allows 6 characters, and the other
                protocols 16.
            account: The new account's name, up to 4 characters (default: the first 4 characters of
                the user's name, or a numbered name such as NOR2 if that account exists).
            participant: The participant's name or number (default: the user's name).
            cash: The initial cash, in the venue's first currency.
            shares: The initial number of shares by symbol. Their cost is the last price, or else
                the reference price.
            short_limit: The maximum short position in each instrument. 0 allows no short position.
                The limit counts shares, or the smallest unit of an instrument that has fractional
                quantities.
            short_collateral: Whether a short sale uses buying power, and its proceeds stay
                reserved. It cannot change while the account has open orders.
            password: The user's password, with at least 8 characters (default: a generated one).
            cancel_on_disconnect: Cancel the open orders of an OUCH or FIX session when it is logged
                out.

        Returns:
            The `TraderAdded`.
        """
        values = {
            "name": name,
            "account": account,
            "participant": participant,
            "cash": cash,
            "shares": shares,
            "short_limit": short_limit,
            "short_collateral": short_collateral,
            "password": password,
            "cancel_on_disconnect": cancel_on_disconnect,
        }
        return self._perform(AddTrader, values)

    def add_participant(self, name: str) -> ParticipantAdded:
        """Add a participant, which is a member firm.

        The equivalent command is `oms admin participant add`.

        Args:
            name: The participant's name, up to 16 characters.

        Returns:
            The `ParticipantAdded`.
        """
        values = {"name": name}
        return self._perform(AddParticipant, values)

    def add_account(
        self,
        account: str,
        *,
        participant: str,
        cash: str | int | Decimal = "0",
        max_order_qty: int | None = None,
        max_order_value: str | int | Decimal | None = None,
        long_limit: int | None = None,
        short_limit: int | None = None,
        short_collateral: bool | None = None,
        name: str = "",
    ) -> AccountAdded:
        """Add an account for a participant.

        An omitted limit follows the venue's default, which `set_risk` (account: default) changes.
        If the venue has no such default, the account gets the default of a new venue as its own
        limit.

        The equivalent command is `oms admin account add`.

        Args:
            account: The account's name, up to 4 characters. OUCH sends it as the firm.
            participant: The name or number of the participant that owns the account.
            cash: The initial cash, in the venue's first currency.
            max_order_qty: The maximum quantity of one order. The limit counts shares, or the
                smallest unit of an instrument that has fractional quantities.
            max_order_value: The maximum value of one order.
            long_limit: The maximum long position in each instrument. The limit counts shares, or
                the smallest unit of an instrument that has fractional quantities.
            short_limit: The maximum short position in each instrument. 0 allows no short position.
                The limit counts shares, or the smallest unit of an instrument that has fractional
                quantities.
            short_collateral: Whether a short sale uses buying power, and its proceeds stay
                reserved. It cannot change while the account has open orders.
            name: A name of up to 32 characters, for FIX and administration (default: none).

        Returns:
            The `AccountAdded`.
        """
        values = {
            "account": account,
            "participant": participant,
            "cash": cash,
            "max_order_qty": max_order_qty,
            "max_order_value": max_order_value,
            "long_limit": long_limit,
            "short_limit": short_limit,
            "short_collateral": short_collateral,
            "name": name,
        }
        return self._perform(AddAccount, values)

    def add_user(
        self,
        name: str,
        *,
        accounts: Sequence[str] = (),
        password: str | None = None,
        cancel_on_disconnect: bool = False,
        role: Literal["admin", "risk", "read"] | None = None,
        participant: str | None = None,
    ) -> UserAdded:
        """Add a user with sessions and permissions on accounts.

        All of the accounts must belong to one participant. A user with a role needs no account. A
        generated password is shown only once.

        The equivalent command is `oms admin user add`.

        Args:
            name: The user's name (not case-sensitive). OUCH allows 6 characters, and the other
                protocols 16.
            accounts: The accounts that the user may trade for. The first is the default account.
            password: The user's password, with at least 8 characters (default: a generated one).
            cancel_on_disconnect: Cancel the open orders of an OUCH or FIX session when it is logged
                out.
            role: The user's role: admin, risk or read. Only the venue's owner can give a role.
            participant: The name or number of the user's participant (default: the owner of the
                accounts, or else the operator).

        Returns:
            The `UserAdded`.
        """
        values = {
            "name": name,
            "accounts": accounts,
            "password": password,
            "cancel_on_disconnect": cancel_on_disconnect,
            "role": role,
            "participant": participant,
        }
        return self._perform(AddUser, values)

    def set_password(self, user: str, *, password: str | None = None) -> PasswordSet:
        """Change a user's password, and end its sessions.

        Passwords are case-sensitive, except over OUCH. OUCH allows at most 10 characters.

        The equivalent command is `oms admin user password`.

        Args:
            user: The user's name (not case-sensitive).
            password: The user's password, with at least 8 characters (default: a generated one).

        Returns:
            The `PasswordSet`.
        """
        values = {"user": user, "password": password}
        return self._perform(SetPassword, values)

    def add_public_key(self, user: str, *, public: str) -> Result:
        """Add an Ed25519 public key that authenticates a user.

        The equivalent command is `oms admin user key`.

        Args:
            user: The user's name (not case-sensitive).
            public: An Ed25519 public key, as 64 hexadecimal digits or in PEM or OpenSSH format. The
                command line also accepts the name of a file.

        Returns:
            The `Result`.
        """
        values = {"user": user, "public": public}
        return self._perform(AddPublicKey, values)

    def revoke_credential(self, user: str, *, number: int) -> Result:
        """Revoke one of a user's passwords or keys.

        The equivalent command is `oms admin user keys`.

        Args:
            user: The user's name (not case-sensitive).
            number: The number of the password or key to revoke, from the list of the user's
                credentials.

        Returns:
            The `Result`.
        """
        values = {"user": user, "number": number}
        return self._perform(RevokeCredential, values)

    def add_api_key(self, user: str) -> ApiKeyAdded:
        """Create an API key for a user. Its secret is shown only once.

        The equivalent command is `oms admin user api-key add`.

        Args:
            user: The user's name (not case-sensitive).

        Returns:
            The `ApiKeyAdded`.
        """
        values = {"user": user}
        return self._perform(AddApiKey, values)

    def revoke_api_key(self, key_id: str) -> Result:
        """Revoke an API key immediately.

        The equivalent command is `oms admin user api-key remove`.

        Args:
            key_id: The API key's ID.

        Returns:
            The `Result`.
        """
        values = {"key_id": key_id}
        return self._perform(RevokeApiKey, values)

    def grant(self, user: str, account: str, rights: str) -> Result:
        """Set a user's permissions on an account, or a user's role.

        The list replaces the user's previous permissions on that account. On `venue`, the
        permissions admin, risk and read are the roles of administrator, risk officer and auditor.
        Only the venue's owner can give or remove a role.

        The equivalent command is `oms admin grant`.

        Args:
            user: The user's name (not case-sensitive).
            account: The account, or `venue` for permissions on the whole venue.
            rights: A comma-separated list of enter, cancel, drop_copy, read, risk and admin, or
                `none`.

        Returns:
            The `Result`.
        """
        values = {"user": user, "account": account, "rights": rights}
        return self._perform(Grant, values)

    def share_client_order_ids(self, user: str, other: str) -> Result:
        """Make a user share the client order IDs of another user.

        An ID that one user has used is then unavailable to the other, and each user can refer to
        the orders of both.

        The equivalent command is `oms admin user names-of`.

        Args:
            user: The user's name (not case-sensitive).
            other: The user whose client order IDs to share. Repeat the first name to end the
                sharing.

        Returns:
            The `Result`.
        """
        values = {"user": user, "other": other}
        return self._perform(ShareClientOrderIds, values)

    def add_session(
        self,
        user: str,
        *,
        account: str | None = None,
        cancel_on_disconnect: bool | None = None,
        reset_seq_on_logon: bool | None = None,
        drop_copy: bool | None = None,
        keep_user_tags: bool | None = None,
        complete_reports: bool | None = None,
        time_digits: int | None = None,
        version: Literal["4.4", "4.2", "5.0SP2", "either"] | None = None,
        name: str,
        protocol: Literal["fix", "ouch"] = "fix",
    ) -> SessionAdded:
        """Add a session for a user.

        The session uses the user's password and permissions, and inherits the user's kill switch
        and limits.

        The equivalent command is `oms admin session add`.

        Args:
            user: The user's name (not case-sensitive).
            account: The default account, for orders that specify none.
            cancel_on_disconnect: Whether the session's open orders are canceled when it is logged
                out. A new order entry session has its user's setting.
            reset_seq_on_logon: Whether both FIX sequence numbers are reset to 1 at each Logon. A
                new session continues them through the trading day.
            drop_copy: Whether this is a FIX drop copy session, which receives the execution reports
                of all accounts on which the user has the drop_copy permission, and cannot enter
                orders. A new session enters orders.
            keep_user_tags: Whether unknown user-defined FIX tags (5000 and above) are accepted. A
                new session rejects them.
            complete_reports: Whether FIX fills have their fees, every bust is an ExecutionReport,
                and reports that may have been lost are repeated with PossResend (97). A new session
                has basic reports.
            time_digits: The number of fractional digits in FIX timestamps: 3, 6 or 9.
            version: The FIX version: 4.4, 4.2, 5.0SP2 (over FIXT.1.1), or either, which accepts all
                three. It applies from the next Logon.
            name: The name that the client logs in with: SenderCompID (49) for FIX, or the user name
                for OUCH.
            protocol: The session's protocol: fix or ouch.

        Returns:
            The `SessionAdded`.
        """
        values = {
            "user": user,
            "account": account,
            "cancel_on_disconnect": cancel_on_disconnect,
            "reset_seq_on_logon": reset_seq_on_logon,
            "drop_copy": drop_copy,
            "keep_user_tags": keep_user_tags,
            "complete_reports": complete_reports,
            "time_digits": time_digits,
            "version": version,
            "name": name,
            "protocol": protocol,
        }
        return self._perform(AddSession, values)

    def set_session(
        self,
        session: str,
        *,
        account: str | None = None,
        cancel_on_disconnect: bool | None = None,
        reset_seq_on_logon: bool | None = None,
        drop_copy: bool | None = None,
        keep_user_tags: bool | None = None,
        complete_reports: bool | None = None,
        time_digits: int | None = None,
        version: Literal["4.4", "4.2", "5.0SP2", "either"] | None = None,
        name: str | None = None,
    ) -> Result:
        """Change a session's settings.

        The session may be logged in. Omitted options keep their values.

        The equivalent command is `oms admin session set`.

        Args:
            session: The session's name or number, as listed by `directory`.
            account: The default account, for orders that specify none.
            cancel_on_disconnect: Whether the session's open orders are canceled when it is logged
                out. A new order entry session has its user's setting.
            reset_seq_on_logon: Whether both FIX sequence numbers are reset to 1 at each Logon. A
                new session continues them through the trading day.
            drop_copy: Whether this is a FIX drop copy session, which receives the execution reports
                of all accounts on which the user has the drop_copy permission, and cannot enter
                orders. A new session enters orders.
            keep_user_tags: Whether unknown user-defined FIX tags (5000 and above) are accepted. A
                new session rejects them.
            complete_reports: Whether FIX fills have their fees, every bust is an ExecutionReport,
                and reports that may have been lost are repeated with PossResend (97). A new session
                has basic reports.
            time_digits: The number of fractional digits in FIX timestamps: 3, 6 or 9.
            version: The FIX version: 4.4, 4.2, 5.0SP2 (over FIXT.1.1), or either, which accepts all
                three. It applies from the next Logon.
            name: The name that the client logs in with: SenderCompID (49) for FIX, or the user name
                for OUCH.

        Returns:
            The `Result`.
        """
        values = {
            "session": session,
            "account": account,
            "cancel_on_disconnect": cancel_on_disconnect,
            "reset_seq_on_logon": reset_seq_on_logon,
            "drop_copy": drop_copy,
            "keep_user_tags": keep_user_tags,
            "complete_reports": complete_reports,
            "time_digits": time_digits,
            "version": version,
            "name": name,
        }
        return self._perform(SetSession, values)

    def disable_user(self, user: str) -> Result:
        """Disable a user, end their sessions, and cancel their open orders.

        The user cannot log in until `enable_user`. All tokens, API keys, Ed25519 keys and feed keys
        are revoked permanently. The password, permissions, cash and positions are kept.

        The equivalent command is `oms admin user disable`.

        Args:
            user: The user's name (not case-sensitive).

        Returns:
            The `Result`.
        """
        values = {"user": user}
        return self._perform(DisableUser, values)

    def enable_user(self, user: str) -> Result:
        """Let a disabled user log in again.

        The user's password works again. Earlier tokens and keys stay revoked.

        The equivalent command is `oms admin user enable`.

        Args:
            user: The user's name (not case-sensitive).

        Returns:
            The `Result`.
        """
        values = {"user": user}
        return self._perform(EnableUser, values)

    def deposit(
        self,
        account: str,
        amount: str | int | Decimal,
        *,
        key: int = 0,
        currency: str | None = None,
    ) -> Posted:
        """Deposit cash into an account, or withdraw cash.

        The equivalent command is `oms admin deposit`.

        Args:
            account: The account's code or name.
            amount: The amount, in currency units. A negative amount is a withdrawal.
            key: An idempotency key. Repeating the command with the same key within seven days has
                no effect (0: no key).
            currency: The currency code (default: the venue's first currency).

        Returns:
            The `Posted`.
        """
        values = {"account": account, "amount": amount, "key": key, "currency": currency}
        return self._perform(Deposit, values)

    def deposit_shares(
        self,
        account: str,
        symbol: str,
        quantity: str | int | Decimal,
        *,
        key: int = 0,
        cost: str | int | Decimal | None = None,
    ) -> Posted:
        """Deposit shares into an account, or withdraw shares.

        The equivalent command is `oms admin shares`.

        Args:
            account: The account's code or name.
            symbol: The instrument's symbol.
            quantity: The number of shares. A negative number is a withdrawal.
            key: An idempotency key. Repeating the command with the same key within seven days has
                no effect (0: no key).
            cost: The total cost basis of the deposited shares, in currency units (default: their
                value at the last price, or else at the reference price). A deposit with a key
                requires it.

        Returns:
            The `Posted`.
        """
        values = {
            "account": account,
            "symbol": symbol,
            "quantity": quantity,
            "key": key,
            "cost": cost,
        }
        return self._perform(DepositShares, values)

    def transfer(
        self,
        source: str,
        target: str,
        amount: str | int | Decimal,
        *,
        symbol: str | None = None,
        currency: str | None = None,
        key: int = 0,
    ) -> Posted:
        """Transfer cash or shares from one account to another.

        The equivalent command is `oms admin transfer`.

        Args:
            source: The account to debit.
            target: The account to credit.
            amount: The amount in currency units, or the number of shares with symbol.
            symbol: Transfer shares of this instrument instead of cash.
            currency: The currency code (default: the venue's first currency).
            key: An idempotency key. Repeating the command with the same key within seven days has
                no effect (0: no key).

        Returns:
            The `Posted`.
        """
        values = {
            "source": source,
            "target": target,
            "amount": amount,
            "symbol": symbol,
            "currency": currency,
            "key": key,
        }
        return self._perform(Transfer, values)

    def bust(self, match_id: int | str) -> Result:
        """Bust a trade of the current trading day.

        The trade's cash, shares and fees are returned. Its orders are not reopened.

        The equivalent command is `oms admin bust`.

        Args:
            match_id: The trade's match ID, as listed by `oms log events --fills`.

        Returns:
            The `Result`.
        """
        values = {"match_id": match_id}
        return self._perform(Bust, values)

    def add_currency(self, code: str, *, rate: str | int | Decimal | None = None) -> Result:
        """Add a currency.

        The first currency that is added gives a code to the venue's existing cash, and needs no
        rate. Every further currency requires rate.

        The equivalent command is `oms admin currency add`.

        Args:
            code: The three-letter ISO 4217 code of the currency.
            rate: The value of one unit in the venue's first currency.

        Returns:
            The `Result`.
        """
        values = {"code": code, "rate": rate}
        return self._perform(AddCurrency, values)

    def set_currency_rate(self, code: str, rate: str | int | Decimal) -> Result:
        """Set a currency's exchange rate.

        The rate applies immediately and is used only for exposure limits. The venue never converts
        cash.

        The equivalent command is `oms admin currency rate`.

        Args:
            code: The three-letter ISO 4217 code of the currency.
            rate: The value of one unit in the venue's first currency.

        Returns:
            The `Result`.
        """
        values = {"code": code, "rate": rate}
        return self._perform(SetCurrencyRate, values)

    def set_fees(
        self,
        schedule: int,
        *,
        to: str,
        maker: str | int | Decimal | None = None,
        taker: str | int | Decimal | None = None,
    ) -> Result:
        """Add a fee schedule, or change its rates.

        The rates apply to new orders. Open orders keep their rates. An omitted rate keeps its
        value, and is 0 in a new schedule.

        The equivalent command is `oms admin fees set`.

        Args:
            schedule: The schedule's number. A new schedule must take the next number.
            to: The account that receives the fees and pays the rebates.
            maker: The fee for the resting order, in basis points of the fill's value. A negative
                fee is a rebate.
            taker: The fee for the incoming order, in basis points of the fill's value.

        Returns:
            The `Result`.
        """
        values = {"schedule": schedule, "to": to, "maker": maker, "taker": taker}
        return self._perform(SetFees, values)

    def assign_fees(self, account: str, schedule: int) -> Result:
        """Assign a fee schedule to an account's new orders.

        The equivalent command is `oms admin fees give`.

        Args:
            account: The account's code or name.
            schedule: The fee schedule's number (0: no fees).

        Returns:
            The `Result`.
        """
        values = {"account": account, "schedule": schedule}
        return self._perform(AssignFees, values)

    def set_limits(
        self,
        account: str,
        *,
        max_order_qty: int | None = None,
        max_order_value: str | int | Decimal | None = None,
        long_limit: int | None = None,
        short_limit: int | None = None,
    ) -> Result:
        """Set an account's order size and position limits.

        Omitted options keep their values. Open orders are not affected.

        The equivalent command is `oms admin limits`.

        Args:
            account: The account's code or name.
            max_order_qty: The maximum quantity of one order. The limit counts shares, or the
                smallest unit of an instrument that has fractional quantities.
            max_order_value: The maximum value of one order.
            long_limit: The maximum long position in each instrument. The limit counts shares, or
                the smallest unit of an instrument that has fractional quantities.
            short_limit: The maximum short position in each instrument. 0 allows no short position.
                The limit counts shares, or the smallest unit of an instrument that has fractional
                quantities.

        Returns:
            The `Result`.
        """
        values = {
            "account": account,
            "max_order_qty": max_order_qty,
            "max_order_value": max_order_value,
            "long_limit": long_limit,
            "short_limit": short_limit,
        }
        return self._perform(SetLimits, values)

    def set_risk(
        self,
        *,
        max_order_qty: int | None = None,
        max_order_value: str | int | Decimal | None = None,
        long_limit: int | None = None,
        short_limit: int | None = None,
        account: str | None = None,
        user: str | None = None,
        max_open_orders: int | None = None,
        max_exposure: str | int | Decimal | None = None,
        order_rate: int | None = None,
        cancel_reserve: int | None = None,
        rate_window_ms: int | None = None,
        duplicate_window_ms: int | None = None,
        short_sale: bool | None = None,
        short_collateral: bool | None = None,
        max_day_loss: str | int | Decimal | None = None,
        max_day_value: str | int | Decimal | None = None,
        max_day_fills: int | None = None,
        day_loss_from_close: bool | None = None,
        follow: str = "",
        cancel: bool = False,
    ) -> Result:
        """Set rate limits, daily limits and other risk limits.

        Specify either account or user. Sessions only have order_rate, with its reserve and window,
        and max_open_orders. Omitted limits keep their values. A new rate limit has a window of
        1,000 ms and no reserve. An account that reaches a daily limit can only reduce its
        positions.

        The equivalent command is `oms admin set-risk`.

        Args:
            max_order_qty: The maximum quantity of one order. The limit counts shares, or the
                smallest unit of an instrument that has fractional quantities.
            max_order_value: The maximum value of one order.
            long_limit: The maximum long position in each instrument. The limit counts shares, or
                the smallest unit of an instrument that has fractional quantities.
            short_limit: The maximum short position in each instrument. 0 allows no short position.
                The limit counts shares, or the smallest unit of an instrument that has fractional
                quantities.
            account: The account to change, or `default` for the defaults of all accounts.
            user: The user whose sessions to change, or `default` for the defaults of all sessions.
            max_open_orders: The maximum number of open orders. 0 means no limit.
            max_exposure: The maximum total value of open orders, in the venue's first currency. 0
                means no limit.
            order_rate: The rate limit, in requests per rate window. 0 means no limit.
            cancel_reserve: How many requests of the rate limit are reserved for cancels. The cancel
                of an open order is accepted even without a reserve.
            rate_window_ms: The length of the rate window, in milliseconds.
            duplicate_window_ms: An order that repeats another within this many milliseconds is
                rejected. 0 means no limit.
            short_sale: Whether short sales are allowed, within the account's short position limit.
            short_collateral: Whether a short sale uses buying power, and its proceeds stay
                reserved. It cannot change while the account has open orders.
            max_day_loss: The daily limit on realized loss plus fees, in the venue's first currency.
                0 means no limit.
            max_day_value: The daily limit on the value of all fills, in the venue's first currency.
                0 means no limit.
            max_day_fills: The daily limit on the number of fills. 0 means no limit.
            day_loss_from_close: Whether the daily loss is measured from the previous close, and not
                from the cost of the shares.
            follow: Reset these limits to the venue's defaults, for example order-rate,max-exposure.
            cancel: Also cancel the open orders that violate the new setting. A limit takes
                stop-losses last.

        Returns:
            The `Result`.
        """
        values = {
            "max_order_qty": max_order_qty,
            "max_order_value": max_order_value,
            "long_limit": long_limit,
            "short_limit": short_limit,
            "account": account,
            "user": user,
            "max_open_orders": max_open_orders,
            "max_exposure": max_exposure,
            "order_rate": order_rate,
            "cancel_reserve": cancel_reserve,
            "rate_window_ms": rate_window_ms,
            "duplicate_window_ms": duplicate_window_ms,
            "short_sale": short_sale,
            "short_collateral": short_collateral,
            "max_day_loss": max_day_loss,
            "max_day_value": max_day_value,
            "max_day_fills": max_day_fills,
            "day_loss_from_close": day_loss_from_close,
            "follow": follow,
            "cancel": cancel,
        }
        return self._perform(SetRisk, values)

    def kill(
        self,
        scope: Literal["venue", "user", "account", "instrument"],
        name: str = "",
    ) -> Result:
        """Turn on a kill switch, which rejects new orders.

        Replace requests are also rejected. Open orders stay in the book and can be canceled. Under
        the switch of a user or an account, a triggered stop-loss still closes its position.

        The equivalent command is `oms admin kill`.

        Args:
            scope: The scope: venue, user, account or instrument.
            name: The name of the user, account or instrument. Omit it for the venue.

        Returns:
            The `Result`.
        """
        values = {"scope": scope, "name": name}
        return self._perform(Kill, values)

    def unkill(
        self,
        scope: Literal["venue", "user", "account", "instrument"],
        name: str = "",
    ) -> Result:
        """Turn off a kill switch.

        For an account, this also clears a trip by a daily limit. Raise that limit first, or the
        next fill trips the account again.

        The equivalent command is `oms admin unkill`.

        Args:
            scope: The scope: venue, user, account or instrument.
            name: The name of the user, account or instrument. Omit it for the venue.

        Returns:
            The `Result`.
        """
        values = {"scope": scope, "name": name}
        return self._perform(Unkill, values)

    def restrict(
        self,
        symbol: str,
        *,
        account: str | None = None,
        no_buy: bool = False,
        no_sell: bool = False,
        no_short: bool = False,
        close_only: bool = False,
        lift: bool = False,
        cancel: bool = False,
    ) -> Result:
        """Restrict the orders that an instrument accepts.

        The named restrictions are added to those of the instrument, or of the account in that
        instrument. Only lift removes restrictions.

        The equivalent command is `oms admin restrict`.

        Args:
            symbol: The instrument's symbol.
            account: Restrict only this account (default: all accounts).
            no_buy: Reject buy orders.
            no_sell: Reject sell orders, including short sales.
            no_short: Reject short sales.
            close_only: Accept only orders that reduce a position.
            lift: Remove the named restrictions, or all if none is named.
            cancel: Also cancel the open orders that violate the new setting. A limit takes
                stop-losses last.

        Returns:
            The `Result`.
        """
        values = {
            "symbol": symbol,
            "account": account,
            "no_buy": no_buy,
            "no_sell": no_sell,
            "no_short": no_short,
            "close_only": close_only,
            "lift": lift,
            "cancel": cancel,
        }
        return self._perform(Restrict, values)

    def set_self_trade(
        self,
        account: str,
        mode: Literal["none", "newest", "oldest", "both", "decrement"],
        *,
        group: int | None = None,
    ) -> Result:
        """Set an account's self-trade prevention mode.

        An omitted group keeps the account's group.

        The equivalent command is `oms admin self-trade`.

        Args:
            account: The account's code or name.
            mode: The order to cancel: newest, oldest or both. decrement reduces both orders, and
                none lets them trade.
            group: Prevent trades between all accounts with this group number (0: no group).

        Returns:
            The `Result`.
        """
        values = {"account": account, "mode": mode, "group": group}
        return self._perform(SetSelfTrade, values)

    def cancel(
        self,
        *,
        user: str | None = None,
        account: str | None = None,
        symbol: str | None = None,
        side: Literal["BUY", "SELL"] | None = None,
        everything: bool = False,
    ) -> Result:
        """Cancel all open orders that match the given options.

        The equivalent command is `oms admin cancel`.

        Args:
            user: Cancel only this user's orders.
            account: Cancel only this account's orders.
            symbol: Cancel only orders in this instrument.
            side: Cancel only orders on this side: BUY or SELL.
            everything: Cancel every order in the venue. It cannot be combined with a narrower
                scope.

        Returns:
            The `Result`.
        """
        values = {
            "user": user,
            "account": account,
            "symbol": symbol,
            "side": side,
            "everything": everything,
        }
        return self._perform(Cancel, values)

    def cancel_order(self, order_id: int | str) -> Result:
        """Cancel one open order.

        The equivalent command is `oms admin cancel-order`.

        Args:
            order_id: The order's ID, as listed by `orders`.

        Returns:
            The `Result`.
        """
        values = {"order_id": order_id}
        return self._perform(CancelOrder, values)

    def set_phase(
        self,
        symbol: str,
        phase: Literal[
            "PRE_OPEN", "OPENING_AUCTION", "CONTINUOUS", "VOLATILITY_AUCTION", "CLOSING_AUCTION",
            "HALTED", "CANCEL_ONLY", "CLOSED",
        ],
        *,
        seconds: float = 0.0,
        abandon_auction: bool = False,
    ) -> Result:
        """Set the trading phase of one instrument or of all.

        A halt lasts until you end it, also on later days. `all` does not end the halt of an
        instrument that you have halted by its symbol.

        The equivalent command is `oms admin phase`.

        Args:
            symbol: The instrument's symbol, or `all`.
            phase: The new phase: PRE_OPEN, OPENING_AUCTION, CONTINUOUS, VOLATILITY_AUCTION,
                CLOSING_AUCTION, HALTED, CANCEL_ONLY or CLOSED.
            seconds: End the auction automatically after this many seconds (0: at the next phase
                change).
            abandon_auction: Allow canceling a halted auction's orders.

        Returns:
            The `Result`.
        """
        values = {
            "symbol": symbol,
            "phase": phase,
            "seconds": seconds,
            "abandon_auction": abandon_auction,
        }
        return self._perform(SetPhase, values)

    def start_day(self, *, date: str | None = None) -> DayStarted:
        """Start a trading day.

        Every session's outgoing sequence numbers restart at 1. Orders are collected but not matched
        until you open the market with `set_phase` (symbol: all, phase: CONTINUOUS).

        The equivalent command is `oms admin day start`.

        Args:
            date: The trading date, as YYYY-MM-DD (default: today, or the day after the last trading
                day if that is later).

        Returns:
            The `DayStarted`.
        """
        values = {"date": date}
        return self._perform(StartDay, values)

    def end_day(self) -> Result:
        """End the trading day, which expires all DAY orders.

        The equivalent command is `oms admin day end`.

        Returns:
            The `Result`.
        """
        values: dict[str, object] = {}
        return self._perform(EndDay, values)

    def add_instrument(
        self,
        symbol: str,
        *,
        reference_price: str | int | Decimal | None = None,
        tick_size: str | int | Decimal | None = None,
        lot_size: str | int | Decimal | None = None,
        price_collar_bps: int | None = None,
        price_collar_ticks: int | None = None,
        market_collar_bps: int | None = None,
        market_collar_ticks: int | None = None,
        isin: str | None = None,
        phase: Literal[
            "PRE_OPEN", "OPENING_AUCTION", "CONTINUOUS", "VOLATILITY_AUCTION", "CLOSING_AUCTION",
            "HALTED", "CANCEL_ONLY", "CLOSED",
        ] | None = None,
        currency: str | None = None,
        decimals: int = 0,
    ) -> InstrumentAdded:
        """Add an instrument.

        The equivalent command is `oms admin instrument add`.

        Args:
            symbol: The instrument's symbol.
            reference_price: The price from which collars are measured until the first trade, in
                currency units (new instrument: 0, which means none).
            tick_size: The price increment, in currency units (new instrument: 0.01).
            lot_size: The quantity increment, in shares (new instrument: 1).
            price_collar_bps: Reject buy orders priced more than this many basis points above the
                last price, and sell orders as far below it (new instrument: 0, which means no
                collar).
            price_collar_ticks: The collar for limit orders in ticks, instead of price_collar_bps.
            market_collar_bps: Let market orders trade at most this many basis points from the last
                price (new instrument: 500).
            market_collar_ticks: The collar for market orders in ticks, instead of
                market_collar_bps.
            isin: The ISIN, which no other listed instrument may have. An empty string means none
                (new instrument: none).
            phase: The initial phase (default: the phase of most other instruments, or CLOSED
                between trading days).
            currency: The currency code (default: the venue's first currency).
            decimals: The number of decimal places of quantities. Prices have 4 minus this number.

        Returns:
            The `InstrumentAdded`.
        """
        values = {
            "symbol": symbol,
            "reference_price": reference_price,
            "tick_size": tick_size,
            "lot_size": lot_size,
            "price_collar_bps": price_collar_bps,
            "price_collar_ticks": price_collar_ticks,
            "market_collar_bps": market_collar_bps,
            "market_collar_ticks": market_collar_ticks,
            "isin": isin,
            "phase": phase,
            "currency": currency,
            "decimals": decimals,
        }
        return self._perform(AddInstrument, values)

    def set_instrument(
        self,
        symbol: str,
        *,
        reference_price: str | int | Decimal | None = None,
        tick_size: str | int | Decimal | None = None,
        lot_size: str | int | Decimal | None = None,
        price_collar_bps: int | None = None,
        price_collar_ticks: int | None = None,
        market_collar_bps: int | None = None,
        market_collar_ticks: int | None = None,
        isin: str | None = None,
    ) -> Result:
        """Change an instrument's tick size, lot size, collars or ISIN.

        This command also sets the reference price. Omitted options keep their values, and open
        orders are not affected. tick_size replaces the instrument's tick table. A collar in basis
        points replaces the same collar in ticks, and the reverse.

        The equivalent command is `oms admin instrument set`.

        Args:
            symbol: The instrument's symbol.
            reference_price: The price from which collars are measured until the first trade, in
                currency units (new instrument: 0, which means none).
            tick_size: The price increment, in currency units (new instrument: 0.01).
            lot_size: The quantity increment, in shares (new instrument: 1).
            price_collar_bps: Reject buy orders priced more than this many basis points above the
                last price, and sell orders as far below it (new instrument: 0, which means no
                collar).
            price_collar_ticks: The collar for limit orders in ticks, instead of price_collar_bps.
            market_collar_bps: Let market orders trade at most this many basis points from the last
                price (new instrument: 500).
            market_collar_ticks: The collar for market orders in ticks, instead of
                market_collar_bps.
            isin: The ISIN, which no other listed instrument may have. An empty string means none
                (new instrument: none).

        Returns:
            The `Result`.
        """
        values = {
            "symbol": symbol,
            "reference_price": reference_price,
            "tick_size": tick_size,
            "lot_size": lot_size,
            "price_collar_bps": price_collar_bps,
            "price_collar_ticks": price_collar_ticks,
            "market_collar_bps": market_collar_bps,
            "market_collar_ticks": market_collar_ticks,
            "isin": isin,
        }
        return self._perform(SetInstrument, values)

    def set_decimals(self, symbol: str, decimals: int, *, loosen_limits: bool = False) -> Result:
        """Set the number of decimal places of quantities.

        Prices then have 4 minus this number of decimal places. The instrument must be halted or
        closed, and must have no open orders and no tick table. Positions and prices keep their
        value. Quantity limits count the new smallest unit.

        The equivalent command is `oms admin instrument scales`.

        Args:
            symbol: The instrument's symbol.
            decimals: The number of decimal places of quantities. Prices have 4 minus this number.
            loosen_limits: Allow fewer decimal places, which loosen quantity limits.

        Returns:
            The `Result`.
        """
        values = {"symbol": symbol, "decimals": decimals, "loosen_limits": loosen_limits}
        return self._perform(SetDecimals, values)

    def set_last_price(self, symbol: str, price: str | int | Decimal) -> Result:
        """Set an instrument's last trade price.

        Collars and price bands are measured from this price. It can be set while orders are open.

        The equivalent command is `oms admin instrument price`.

        Args:
            symbol: The instrument's symbol.
            price: The price, in currency units (0: no trade yet).

        Returns:
            The `Result`.
        """
        values = {"symbol": symbol, "price": price}
        return self._perform(SetLastPrice, values)

    def set_tick_table(self, name: str, rows: Sequence[str]) -> Result:
        """Add or replace a tick table.

        The rows 0:0.01 1:0.05 mean a tick size of 0.01 below a price of 1.00, and of 0.05 from
        1.00. The table applies immediately to every instrument that uses it. Open orders are not
        affected.

        The equivalent command is `oms admin ticks table`.

        Args:
            name: The tick table's name, up to 8 characters.
            rows: Rows of the form PRICE:TICK, in ascending order. The first price must be 0.

        Returns:
            The `Result`.
        """
        values = {"name": name, "rows": rows}
        return self._perform(SetTickTable, values)

    def assign_tick_table(self, symbol: str, name: str) -> Result:
        """Assign a tick table to an instrument.

        The equivalent command is `oms admin ticks follow`.

        Args:
            symbol: The instrument's symbol.
            name: The tick table's name, up to 8 characters.

        Returns:
            The `Result`.
        """
        values = {"symbol": symbol, "name": name}
        return self._perform(AssignTickTable, values)

    def set_tick_size(self, symbol: str, tick_size: str | int | Decimal) -> Result:
        """Set one tick size for all prices of an instrument.

        The equivalent command is `oms admin ticks single`.

        Args:
            symbol: The instrument's symbol.
            tick_size: The tick size, in currency units.

        Returns:
            The `Result`.
        """
        values = {"symbol": symbol, "tick_size": tick_size}
        return self._perform(SetTickSize, values)

    def set_bands(
        self,
        symbol: str,
        *,
        static: int | None = None,
        dynamic: int | None = None,
        seconds: float | None = None,
    ) -> Result:
        """Set the price bands that trigger a volatility auction.

        Omitted options keep their values.

        The equivalent command is `oms admin bands`.

        Args:
            symbol: The instrument's symbol.
            static: The band around the last auction price, in basis points (0: no static band).
            dynamic: The band around the last trade price, in basis points (0: no dynamic band).
            seconds: The duration of a volatility auction, in seconds (0: until the next phase
                change).

        Returns:
            The `Result`.
        """
        values = {"symbol": symbol, "static": static, "dynamic": dynamic, "seconds": seconds}
        return self._perform(SetBands, values)

    def split(self, symbol: str, ratio: str, *, key: int = 0) -> Posted:
        """Apply a stock split or reverse split to an instrument.

        The instrument must be halted or closed. Positions, open orders and prices are adjusted.
        Partly filled orders are canceled. Fractional shares are paid in cash at the last price.

        The equivalent command is `oms admin split`.

        Args:
            symbol: The instrument's symbol.
            ratio: The ratio NEW:OLD. 3:1 turns one share into three, and 1:3 is a reverse split.
            key: An idempotency key. Repeating the command with the same key within seven days has
                no effect (0: no key).

        Returns:
            The `Posted`.
        """
        values = {"symbol": symbol, "ratio": ratio, "key": key}
        return self._perform(Split, values)

    def dividend(
        self,
        symbol: str,
        amount: str | int | Decimal,
        *,
        key: int,
        currency: str | None = None,
    ) -> Posted:
        """Pay a cash dividend to the holders of an instrument.

        The instrument must be halted or closed. Long positions receive the amount, and short
        positions pay it. The last price falls by the amount, as do the orders that wait for a lower
        price.

        This cannot be undone. Preview the payments in the console, or with `GET /v1/admin/payout`.
        A wrong payment can only be offset with withdrawals and deposits. A short holder whom the
        payment overdraws cannot buy until cash is deposited.

        Start the trading day first. Otherwise, FIX and OUCH clients that are logged out receive no
        report of their lowered orders.

        The equivalent command is `oms admin dividend`.

        Args:
            symbol: The instrument's symbol.
            amount: The amount per whole share, in the instrument's currency, with up to six
                decimals. It must be below the last price.
            key: A number above 0 that identifies this payment. Repeating the command with the same
                key within seven days pays nothing again.
            currency: The expected currency code. The command is rejected if the instrument has
                another one.

        Returns:
            The `Posted`.
        """
        values = {"symbol": symbol, "amount": amount, "key": key, "currency": currency}
        return self._perform(Dividend, values)

    def delist(
        self,
        symbol: str,
        *,
        price: str | int | Decimal,
        key: int,
        currency: str | None = None,
        force: bool = False,
    ) -> Posted:
        """Delist an instrument, and close its positions for cash.

        The instrument must be halted or closed. Its open orders are canceled. Long positions
        receive the price, and short positions pay it. The instrument then stays closed permanently.

        This cannot be undone. Preview the payments in the console, or with `GET /v1/admin/payout`.
        A wrong payment can only be offset with withdrawals and deposits. A short holder whom the
        payment overdraws cannot buy until cash is deposited.

        Start the trading day first. Otherwise, FIX and OUCH clients that are logged out receive no
        report of their canceled orders.

        The equivalent command is `oms admin delist`.

        Args:
            symbol: The instrument's symbol.
            price: The price per whole share, in the instrument's currency, with up to six decimals.
                It can be 0.
            key: A number above 0 that identifies this payment. Repeating the command with the same
                key within seven days pays nothing again.
            currency: The expected currency code. The command is rejected if the instrument has
                another one.
            force: Accept a price above 10 times the last price, or the reference price if the
                instrument has not traded.

        Returns:
            The `Posted`.
        """
        values = {
            "symbol": symbol,
            "price": price,
            "key": key,
            "currency": currency,
            "force": force,
        }
        return self._perform(Delist, values)

    def set_capacity(
        self,
        *,
        orders: int | None = None,
        instruments: int | None = None,
        participants: int | None = None,
        accounts: int | None = None,
        users: int | None = None,
        sessions: int | None = None,
        positions: int | None = None,
        duplicates: int | None = None,
        stops: int | None = None,
        trailing_stops: int | None = None,
        pegs: int | None = None,
        shown_pegs: int | None = None,
        client_order_ids: int | None = None,
        payment_keys: int | None = None,
        trades: int | None = None,
        currencies: int | None = None,
        now: bool = False,
    ) -> Result:
        """Raise the capacities of the engine's tables.

        Sessions stay connected, and orders keep their priority. Trading pauses while the nodes
        rebuild their state. All nodes must be running, and each checks first that it can allocate
        the memory. A capacity cannot be lowered again.

        The equivalent command is `oms admin capacity`.

        Args:
            orders: The maximum number of open orders, up to 67,108,864.
            instruments: The maximum number of instruments, up to 131,072.
            participants: The maximum number of participants, up to 16,384.
            accounts: The maximum number of accounts, up to 65,536.
            users: The maximum number of users, up to 16,384.
            sessions: The maximum number of sessions, up to 16,384.
            positions: The maximum number of positions, up to 16,777,216.
            duplicates: The maximum number of recent orders per account, up to 4,096. The duplicate
                check uses them.
            stops: The maximum number of stop orders per instrument, up to 65,536.
            trailing_stops: The maximum number of trailing stop orders per instrument, up to 1,024.
            pegs: The maximum number of pegged orders, up to 65,536.
            shown_pegs: The maximum number of displayed pegged orders per instrument, up to 1,024.
            client_order_ids: The maximum number of client order IDs, up to 16,000,000. One user can
                use half of them.
            payment_keys: The maximum number of payment keys, up to 16,777,216.
            trades: The maximum number of bustable trades, up to 1,048,576. It applies from the next
                day.
            currencies: The maximum number of currencies, up to 64.
            now: Accept the pause during an open trading day with more than 100,000 open orders or
                positions.

        Returns:
            The `Result`.
        """
        values = {
            "orders": orders,
            "instruments": instruments,
            "participants": participants,
            "accounts": accounts,
            "users": users,
            "sessions": sessions,
            "positions": positions,
            "duplicates": duplicates,
            "stops": stops,
            "trailing_stops": trailing_stops,
            "pegs": pegs,
            "shown_pegs": shown_pegs,
            "client_order_ids": client_order_ids,
            "payment_keys": payment_keys,
            "trades": trades,
            "currencies": currencies,
            "now": now,
        }
        return self._perform(SetCapacity, values)

    def directory(self, *, linearizable: bool = False) -> Directory:
        """List the instruments, accounts, users and sessions.

        The equivalent command is `oms admin show directory`.

        Args:
            linearizable: Have a majority of the nodes confirm the leader first, so that the result
                includes every earlier change.

        Returns:
            The `Directory`.
        """
        values: dict[str, object] = {}
        return self._ask(GetDirectory, values, linearizable=linearizable)

    def account(self, account: str, *, linearizable: bool = False) -> AccountView:
        """Show an account's cash, holds, limits and positions.

        The equivalent command is `oms admin show account`.

        Args:
            account: The account's code or name.
            linearizable: Have a majority of the nodes confirm the leader first, so that the result
                includes every earlier change.

        Returns:
            The `AccountView`.
        """
        values = {"account": account}
        return self._ask(GetAccount, values, linearizable=linearizable)

    def risk(self, *, linearizable: bool = False) -> RiskState:
        """Show kill switches, restrictions, risk limits and trips.

        The equivalent command is `oms admin show risk`.

        Args:
            linearizable: Have a majority of the nodes confirm the leader first, so that the result
                includes every earlier change.

        Returns:
            The `RiskState`.
        """
        values: dict[str, object] = {}
        return self._ask(GetRisk, values, linearizable=linearizable)

    def book(self, symbol: str, *, depth: int = 10, linearizable: bool = False) -> BookView:
        """Show the best price levels of an instrument's order book.

        The equivalent command is `oms admin show book`.

        Args:
            symbol: The instrument's symbol.
            depth: The number of price levels on each side.
            linearizable: Have a majority of the nodes confirm the leader first, so that the result
                includes every earlier change.

        Returns:
            The `BookView`.
        """
        values = {"symbol": symbol, "depth": depth}
        return self._ask(GetBook, values, linearizable=linearizable)

    def orders(self, user: str, *, linearizable: bool = False) -> OpenOrders:
        """List a user's open orders.

        The equivalent command is `oms admin show orders`.

        Args:
            user: The user's name (not case-sensitive).
            linearizable: Have a majority of the nodes confirm the leader first, so that the result
                includes every earlier change.

        Returns:
            The `OpenOrders`.
        """
        values = {"user": user}
        return self._ask(GetOrders, values, linearizable=linearizable)

    def totals(self, *, linearizable: bool = False) -> Totals:
        """Check that cash and shares are conserved.

        The issued amounts are compared with the amounts that the accounts hold.

        The equivalent command is `oms admin show totals`.

        Args:
            linearizable: Have a majority of the nodes confirm the leader first, so that the result
                includes every earlier change.

        Returns:
            The `Totals`.
        """
        values: dict[str, object] = {}
        return self._ask(GetTotals, values, linearizable=linearizable)

    def credentials(self, user: str, *, linearizable: bool = False) -> Credentials:
        """List a user's passwords and keys, without their secrets.

        The equivalent command is `oms admin user keys`.

        Args:
            user: The user's name (not case-sensitive).
            linearizable: Have a majority of the nodes confirm the leader first, so that the result
                includes every earlier change.

        Returns:
            The `Credentials`.
        """
        values = {"user": user}
        return self._ask(GetCredentials, values, linearizable=linearizable)

    def capacity(self, *, linearizable: bool = False) -> Capacities:
        """Show how full each table of the engine is.

        The equivalent command is `oms admin capacity`.

        Args:
            linearizable: Have a majority of the nodes confirm the leader first, so that the result
                includes every earlier change.

        Returns:
            The `Capacities`.
        """
        values: dict[str, object] = {}
        return self._ask(GetCapacity, values, linearizable=linearizable)
