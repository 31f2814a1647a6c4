"""Adds gRPC's health service and its reflection service to the server.

Neither needs a login, and the library's own handlers would wait for a request without a limit. The
handlers here read each request with the time limit of the venue's methods.
"""

from collections.abc import AsyncIterator
from contextlib import suppress
from functools import partial
from typing import Final

import grpc
from grpc.aio import Server, ServicerContext
from grpc_health.v1.health import SERVICE_NAME as HEALTH
from grpc_health.v1.health import aio as health
from grpc_health.v1.health_pb2 import HealthCheckRequest, HealthCheckResponse
from grpc_reflection.v1alpha import reflection
from grpc_reflection.v1alpha.reflection_pb2 import ServerReflectionRequest, ServerReflectionResponse

from oms.gateways.api.schema.problems import Refusal
from oms.gateways.grpc.calls import first_message, refuse

_REFLECTION: Final = reflection.SERVICE_NAME


def add_standard_services(server: Server, own_service: str) -> health.HealthServicer:
    """Return the health service, whose statuses the caller sets."""
    servicer = health.HealthServicer()
    codec = HealthCheckRequest.FromString, HealthCheckResponse.SerializeToString
    of_health = {
        "Check": grpc.stream_unary_rpc_method_handler(partial(_check, servicer), *codec),
        "Watch": grpc.stream_stream_rpc_method_handler(partial(_watch, servicer), *codec),
    }
    reflector = reflection.aio.ReflectionServicer((own_service, HEALTH, _REFLECTION))
    of_reflection = {
        "ServerReflectionInfo": grpc.stream_stream_rpc_method_handler(
            partial(_reflect, reflector),
            ServerReflectionRequest.FromString,
            ServerReflectionResponse.SerializeToString,
        )
    }
    server.add_generic_rpc_handlers(
        (
            grpc.method_handlers_generic_handler(HEALTH, of_health),
            grpc.method_handlers_generic_handler(_REFLECTION, of_reflection),
        )
    )
    return servicer


async def _check(
    servicer: health.HealthServicer,
    requests: AsyncIterator[HealthCheckRequest],
    context: ServicerContext,
) -> HealthCheckResponse:
    return await servicer.Check(await _only_request(requests, context), context)


async def _watch(
    servicer: health.HealthServicer,
    requests: AsyncIterator[HealthCheckRequest],
    context: ServicerContext,
) -> None:
    await servicer.Watch(await _only_request(requests, context), context)


async def _only_request[T](requests: AsyncIterator[T], context: ServicerContext) -> T:
    try:
        return await first_message(requests)
    except Refusal as refusal:
        await refuse(context, refusal)
        raise


async def _reflect(
    reflector: reflection.aio.ReflectionServicer,
    requests: AsyncIterator[ServerReflectionRequest],
    context: ServicerContext,
) -> None:
    async for response in reflector.ServerReflectionInfo(_until_idle(requests), context):
        await context.write(response)


async def _until_idle[T](requests: AsyncIterator[T]) -> AsyncIterator[T]:
    with suppress(Refusal):
        while True:
            yield await first_message(requests)
