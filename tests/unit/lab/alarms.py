"""Loads a day whose data is wrong on purpose."""

import pytest

from oms.errors import InvalidArgument


def accepted(load, *arguments, accept, cause, **options):
    """Check that the day is rejected for this cause, and load it with the alarms accepted."""
    with pytest.raises(InvalidArgument, match=f"(?s)appears to be wrong.*{cause}"):
        load(*arguments, **options)
    return load(*arguments, accept=accept, **options)
