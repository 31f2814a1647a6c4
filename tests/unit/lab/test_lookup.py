"""The errors for a user who cannot log in to an in-process market."""

import pytest

from oms.errors import InvalidArgument
from oms.lab import Market


def test_a_user_without_an_account_is_told_so():
    config = {
        "participants": ["P"],
        "instruments": [{"symbol": "OAK", "reference_price": "100"}],
        "accounts": [{"firm": "A", "participant": "P"}],
        "users": [{"name": "ALICE", "participant": "P", "password": "SECRET"}],
    }
    with pytest.raises(InvalidArgument, match="the user has no account"):
        Market(config).client("alice")
