"""Run the HTTP gateway, which serves the REST and WebSocket API.

Run as `python -m oms.gateways.http.main --settings <gateway.toml>`.
"""

import sys
from functools import partial
from pathlib import Path

from oms.admin.operation import ApiSecrets
from oms.config import GatewaySettings
from oms.datadir import reset_mark
from oms.gateways import process
from oms.gateways.api.auth.own_key import OwnKey
from oms.gateways.api.process import ApiProcess
from oms.gateways.http.admin.performing import HostFacts
from oms.gateways.http.hooks import NO_HTTP_HOOKS, HttpHooks
from oms.gateways.http.server import HttpServer
from oms.runtime.process_log import Log
from oms.venue.link.directory import DirectoryIndex


class Gateway(ApiProcess):
    """Its clients are browsers and programs."""

    provokes = "http"
    hooks: HttpHooks = NO_HTTP_HOOKS

    def __init__(self, settings: GatewaySettings, log: Log) -> None:
        super().__init__(settings, log)
        self._own_key = OwnKey(Path(settings.keys), settings.name, self._wires.push_with, log)

    def _tick(self) -> None:
        self._own_key.tick(self.clock.monotonic_ns())
        super()._tick()

    def make_server(self, directory: DirectoryIndex) -> HttpServer:
        service = self.make_service(directory)
        service.shared.logins.identity.seal_keys = self._own_key.seal_keys
        service.shared.logins.identity.recent_seal_keys = self._own_key.recent_seal_keys
        mark = partial(reset_mark.current, self.data)
        host = HostFacts(self.time_zone, self._api_secrets, mark, self.has_groups)
        return HttpServer(
            service, self.log, hosts=self.settings.hosts,
            trusted_proxies=self.settings.trusted_proxies or (),
            tls=self.certificate, hooks=self.hooks,
            secret_of=self.secret_of, host=host,
        )  # fmt: skip

    def reset_ns(self) -> int:
        return reset_mark.completed_ns(self.data)

    def _api_secrets(self) -> ApiSecrets | None:
        number = self.newest_api_keys()
        return None if number is None else ApiSecrets(number, partial(self.secret_of, number))


if __name__ == "__main__":
    sys.exit(process.run(Gateway, program="oms.gateways.http.main", description=__doc__))
