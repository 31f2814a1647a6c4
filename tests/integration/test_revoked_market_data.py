"""The market data gateway stops serving a revoked password or feed key, and serves all others."""

import contextlib

import msgspec
import pytest

from oms.client import FeedForbidden, FeedReader
from oms.messages.link import ANSWER, FORBIDDEN, FollowTopic
from oms.wire import soupbin
from oms.wire.transport import keys, sockets
from oms.wire.transport.topics import ITCH
from tests.integration.test_itch_gateway import Reader, trade
from tests.support.admin_verbs import admin
from tests.support.shared_venue import more_gateways

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]

ANSWER_S = 30


@pytest.fixture(scope="module")
def publisher(venue):
    with more_gateways(venue, "itch", 1) as addresses:
        yield addresses[-1]


@pytest.mark.parametrize("command", ["password", "disable"])
def test_a_changed_password_ends_its_soupbin_stream(venue, publisher, new_user, command):
    login = new_user()
    revoked = Reader(publisher, 0, user=login.user, password=login.password)
    with contextlib.closing(revoked), contextlib.closing(Reader(publisher, 0)) as other:
        assert revoked.answer[0] == soupbin.LOGIN_ACCEPTED
        admin(venue, "user", command, login.user)
        assert other.until("A", trade(venue, "80.00"))
        assert not [frame for frame in revoked.frames if frame[:2] == b"SA"]


def test_a_replaced_feed_key_reads_no_more(venue, publisher, new_user, tmp_path):
    user = new_user().user
    old, beside = tmp_path / "old", tmp_path / "beside"
    admin(venue, "feed-key", user, "--out", str(old))
    admin(venue, "feed-key", user, "--out", str(beside), "--beside")
    context = sockets.context()
    with (
        FeedReader([publisher], old, ITCH, from_seq=1) as revoked,
        FeedReader([publisher], beside, ITCH, from_seq=1) as other,
        FeedReader([publisher], venue.keys, ITCH, from_seq=1) as venues_own,
        context,
        dealer_for(context, publisher, old) as dealer,
    ):
        for feed in (revoked, other, venues_own):
            read_all(feed)
        assert follow(dealer, b"before", 1) == ANSWER
        admin(venue, "feed-key", user, "--out", str(tmp_path / "new"))
        trade(venue, "80.00")
        for feed in (other, venues_own):
            assert feed.next(ANSWER_S) is not None
        with pytest.raises(FeedForbidden, match="this feed key was revoked"):
            revoked.next(ANSWER_S)
        assert follow(dealer, b"after", 1) == FORBIDDEN


def read_all(feed):
    """Read the stream to its end, so that the next request waits at the gateway."""
    assert feed.next(ANSWER_S) is not None
    while feed.next(0.2) is not None or not feed.is_current:
        pass


def dealer_for(context, publisher, folder):
    host, port = publisher
    known = keys.KeyFolder(folder)
    pair, public = known.pair(keys.Role.LOGIN), known.public(keys.Role.GATEWAY)
    return sockets.dealer(context, f"{host}:{port + 1}", pair=pair, server_public=public)


def follow(dealer, request_id, number):
    """Send one request, and return the code of its response."""
    dealer.send_multipart([request_id, msgspec.msgpack.encode(FollowTopic(ITCH, number))])
    assert dealer.poll(ANSWER_S * 1_000)
    answered_id, code, _ = dealer.recv_multipart()
    assert answered_id == request_id
    return code
