"""The gRPC gateway throttles and logs failed logins (docs/reference/credentials.md)."""

import asyncio
from collections import Counter

from oms.grpc import quorate_pb2 as pb
from tests.unit.gateways.grpc.served_grpc import play
from tests.unit.gateways.test_failed_logins import failures


def test_concurrent_wrong_passwords_get_five_tries():
    async def scenario(served):
        logins = (served.log_in("U1", "no") for _ in range(12))
        errors = await asyncio.gather(*logins, return_exceptions=True)
        reasons = Counter(one.reason for one in errors)
        assert reasons == {"UNKNOWN_CREDENTIALS": 5, "TOO_MANY_REQUESTS": 7}
        assert failures(served) == [("U1", "127.0.0.1")] * 5
        await served.log_in("U2", "P2")

    play(scenario)


def test_streams_with_an_unknown_token_get_twenty_tries():
    async def scenario(served):
        served.metadata = {"authorization": "Bearer no"}
        codes = await asyncio.gather(*(served.watch([pb.Subscribe()]).code() for _ in range(22)))
        assert Counter(one.name for one in codes) == {
            "UNAUTHENTICATED": 20,
            "RESOURCE_EXHAUSTED": 2,
        }
        assert failures(served) == [("", "127.0.0.1")] * 20

    play(scenario)
