"""The faults of the group `engine`: acts and roles."""

from typing import Final

from tests.mutants.planting import Change

# fmt: off
ROLES: Final = [
    Change(
        "key of another user", "an act finds the key that another user has sent", "acts.pxd",
        "state.acts[i].user_id == user_id", "1",
        "state.acts[i].key == key and state.acts[i].user_id == user_id",
    ),
    Change(
        "key of another request", "a known key answers any request", "acts.pxd",
        "known.fingerprint == act.fingerprint", "1", "elif known.fingerprint == act.fingerprint:",
    ),
    Change(
        "late act", "an act is applied after its deadline", "acts.pxd",
        "act.enter_before_ns < state.numbers.last_timestamp", "0",
        "elif act.enter_before_ns < state.numbers.last_timestamp:",
    ),
    Change(
        "outdated act", "an act is applied to a changed directory", "acts.pxd",
        "act.directory_version != state.directory_changes + 1", "0",
        "and act.directory_version != state.directory_changes + 1",
    ),
    Change(
        "anybody acts", "a session that is no gateway can send an act", "acts.pxd",
        "session.options & OPTION_ASKS_FOR_OTHERS", "1",
        "if session.options & OPTION_ASKS_FOR_OTHERS and",
    ),
    Change(
        "officer leaves the default", "an officer's limit no longer follows the default",
        "acts.pxd", "state.account_limits[account_id].own = own_limits", "pass",
    ),
    Change(
        "administrator gives roles", "an administrator can grant a role", "roles.pxd",
        "(<const GrantRecord*>command).account_id == 0", "0",
        "return (<const GrantRecord*>command).account_id == 0",
    ),
    Change(
        "officer of all", "an officer controls the accounts of other participants", "roles.pxd",
        "state.accounts[account_id].participant_id != state.users[user_id].participant_id", "0",
        "state.accounts[account_id].participant_id != state.users[user_id].participant_id",
    ),
    Change(
        "officer loosens", "an officer can loosen a control", "roles.pxd",
        "tightens(state, account_id, command)", "1", "if tightens(state, account_id, command) else",
    ),
    Change(
        "disabled user trades", "a disabled user can enter orders", "gate.pxd",
        "state.users[state.sessions[session_id].user_id].is_disabled", "0",
        "GATE_KILLED if state.users[state.sessions[session_id].user_id].is_disabled else 0",
    ),
    Change(
        "disabled user acts", "a disabled administrator can send commands", "roles.pxd",
        "state.users[user_id].is_disabled", "0", "if state.users[user_id].is_disabled:",
    ),
    Change(
        "password of another user", "a user can set any user's password", "roles.pxd",
        "record.user_id == user_id", "1", "and record.user_id == user_id and",
    ),
    Change(
        "shared key administers", "any gateway can act for an administrator", "acts.pxd",
        "is_privileged(state, asker.user_id)", "0", "and is_privileged(state, asker.user_id):",
    ),
]
# fmt: on
