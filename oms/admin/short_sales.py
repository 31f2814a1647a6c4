"""The notes about a short limit without the setting `short_collateral`. Pure."""

from typing import Final

from oms.config import VenueConfig
from oms.messages import views
from oms.messages.limit_views import LimitsView
from oms.messages.rule_versions import RULES_SHORT_COLLATERAL

_NOTE: Final = (
    "without short collateral, an account can sell short with no cash, and spend or withdraw"
    " the proceeds; to prevent this, use `oms admin set-risk --account NAME --short-collateral`"
)
_NAMES_MAX: Final = 5


def collateral_notes(
    directory: views.Directory,
    present: LimitsView | None,
    *,
    short_limit: int | None,
    setting: bool | None = None,
) -> tuple[str, ...]:
    """Explain a short limit that is granted without collateral. `setting` overrides `present`."""
    if setting is None:
        setting = present is not None and present.short_collateral
    if setting or not short_limit:
        return ()
    note = _NOTE
    if directory.rule_version < RULES_SHORT_COLLATERAL:
        note += f", which requires rule version {RULES_SHORT_COLLATERAL}"
    return (note,)


def configured_collateral_note(config: VenueConfig) -> str:
    """Name the accounts that have a short limit without collateral, or return an empty string."""
    defaults = config.risk.accounts
    firms = [
        one.firm
        for one in config.accounts
        if (defaults.short_limit if one.short_limit is None else one.short_limit)
        if not (defaults.short_collateral if one.short_collateral is None else one.short_collateral)
    ]
    more = f" and {len(firms) - _NAMES_MAX} more" if len(firms) > _NAMES_MAX else ""
    return f"{', '.join(firms[:_NAMES_MAX])}{more}: {_NOTE}" if firms else ""
