"""The commands that open the sessions of a configuration's table `[fix]`.

Called by `genesis.py`. Pure. Every mistake raises ValueError with its place in the configuration.
"""

from collections.abc import Mapping

from oms.admin.instruments import UNSIGNED, known
from oms.config import UserConfig, VenueConfig
from oms.config.fix import ISIN_SOURCE, FixSessionConfig
from oms.messages import admin_commands as ac
from oms.messages.enums import FixVersion, Protocol, SessionOption, SessionSetting
from oms.messages.fix_versions import VERSION_NAMES, parse_version


def fix_sessions(
    config: VenueConfig, user_ids: Mapping[str, int], first_id: int
) -> list[ac.OpenSession]:
    """Return the configured sessions, numbered from `first_id`. `user_ids` has upper-case names."""
    users = {user.name.upper(): user for user in config.users}
    names = [session.name for session in config.fix.sessions]
    commands = []
    for session_id, session in enumerate(config.fix.sessions, first_id):
        what, user = f"fix, session {session.name}", session.user.upper()
        if user not in users:
            raise ValueError(f"{what}, user: {session.user!r} is not one of {', '.join(users)}")
        if names.count(session.name) > 1:
            raise ValueError(f"{what} is defined twice")
        if session.name.upper() in user_ids.keys() - {user}:
            raise ValueError(f"{what}, name: {session.name} is the name of another user")
        command = ac.OpenSession(
            *UNSIGNED,
            opened_session_id=session_id,
            user_id=user_ids[user],
            default_account_id=_default_account(config, session, users[user]),
            protocol=Protocol.FIX,
            options=_options(session, users[user]),
            version=_version(session),
            time_digits=session.time_digits,
            settings=_settings(session),
            name=session.name.encode(),
        )
        commands.append(command)
    return commands


def check_security_ids(config: VenueConfig) -> None:
    isins = {instrument.symbol: instrument.isin for instrument in config.instruments}
    owners = {isin: symbol for symbol, isin in isins.items() if isin}
    for symbol, by_source in config.fix.security_ids.items():
        own, listed = known(isins, symbol, "fix, security_ids"), by_source.get(ISIN_SOURCE)
        if listed and listed != own and (own or listed in owners):
            raise ValueError(
                f"fix, security_ids, {symbol}: {listed} contradicts the key isin of instrument"
                f" {symbol if own else owners[listed]}; remove the ISIN from security_ids"
            )


def _default_account(config: VenueConfig, session: FixSessionConfig, user: UserConfig) -> int:
    what = f"fix, session {session.name}"
    if not user.accounts:
        raise ValueError(f"{what}, user: {user.name} has no account, and could not log on")
    wanted = session.account or user.accounts[0]
    for account_id, account in enumerate(config.accounts, 1):
        if wanted in {account.firm, account.name} and account.firm in user.accounts:
            return account_id
    raise ValueError(
        f"{what}, account: {wanted!r} is not one of the accounts of {user.name}, which are"
        f" {', '.join(user.accounts)}"
    )


def _version(session: FixSessionConfig) -> FixVersion:
    version = parse_version(session.version)
    if version is None:
        raise ValueError(
            f"fix, session {session.name}, version: {session.version!r} is not one of"
            f" {', '.join(VERSION_NAMES)}"
        )
    return version


def _options(session: FixSessionConfig, user: UserConfig) -> int:
    options = SessionOption.NUMBERS_LOGINS
    inherits = session.cancel_on_disconnect is None and not session.drop_copy
    if session.cancel_on_disconnect or (inherits and user.cancel_on_disconnect):
        options |= SessionOption.CANCEL_ON_DISCONNECT
    if session.drop_copy:
        options |= SessionOption.READS_COPIES
    return int(options)


def _settings(session: FixSessionConfig) -> int:
    settings = SessionSetting(0)
    if session.reset_seq_on_logon:
        settings |= SessionSetting.NUMBERS_BEGIN_AT_LOGON
    if session.keep_user_tags:
        settings |= SessionSetting.KEEPS_USER_TAGS
    if session.complete_reports:
        settings |= SessionSetting.COMPLETE_REPORTS
    return int(settings)
