"""The hierarchy of errors, and programs that were written before it."""

import copy

import pytest

from oms import errors
from oms.admin.session import AdminRejected, AdminUnavailable
from oms.config import SettingsError
from oms.local.venue import VenueError

KINDS = [getattr(errors, name) for name in errors.__all__]


@pytest.mark.parametrize("kind", [*KINDS, AdminRejected, AdminUnavailable, VenueError])
def test_every_error_keeps_its_parts_and_is_a_settings_error(kind):
    error = copy.copy(kind(what="a", why="b", do="c", read="d"))  # As between processes.
    assert type(error) is kind
    assert isinstance(error, SettingsError)
    assert (error.what, error.why, error.do, error.read) == ("a", "b", "c", "d")
    assert str(error) == "error:  a\ndetail: b\nhint:   c\nsee:    d"


def test_released_errors_keep_their_exit_codes():
    assert [kind.exit_code for kind in (AdminRejected, AdminUnavailable, VenueError)] == [1, 3, 1]
