"""The setting that adds LastUpdateTime (779) to book snapshots in FIX 5.0 SP2."""

import pytest

from oms.config.fix import FixConfig, settings_of
from oms.wire.fix_values import write_time
from tests.unit.gateways.fix_md.fix_md_rig import BEGINS, Client, Rig


@pytest.mark.parametrize("keys", [{}, {"last_update_time": True}])
@pytest.mark.parametrize("begin", BEGINS)
def test_only_the_setting_adds_the_field(begin, keys, monkeypatch):
    found, check = [], Client._checked

    def check_the_rest(client, fields):
        """The dictionaries of the base standard lack the field."""
        found.extend((it[1], fields[n + 1][0]) for n, it in enumerate(fields) if it[0] == b"779")
        return check(client, [one for one in fields if one[0] != b"779"])

    monkeypatch.setattr(Client, "_checked", check_the_rest)
    rig = Rig(settings_of(FixConfig(**keys)))
    assert rig.client(begin).one("V", "262=a|263=0|264=0|267=1|269=0|146=1|55=OAK")["35"] == "W"
    assert found == ([(write_time(rig.wall_ns), b"268")] if keys and begin == "FIXT.1.1" else [])
