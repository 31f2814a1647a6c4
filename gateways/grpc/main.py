"""Run the gRPC gateway.

Run as `python -m oms.gateways.grpc.main --settings <gateway.toml>`.
"""

import os
import sys

from oms.errors import VenueUnavailable
from oms.gateways import process
from oms.runtime.process_log import report_failed_start
from oms.service.exit_codes import exit_code


def main() -> int:
    os.environ.setdefault("GRPC_VERBOSITY", "NONE")  # its core would write between our log's lines
    try:
        from oms.gateways.grpc.server import Gateway  # noqa: PLC0415 - an extra
    except Exception as found:  # noqa: BLE001 - a library of another version may raise anything
        error = VenueUnavailable(
            what="the gRPC gateway cannot start",
            why=f"a gRPC library is missing or has an incompatible version: {found}",
            do="install the grpc extra in this environment: pip install 'quorate-venue[grpc]'",
            read="docs/protocols/grpc.md",
        )
        report_failed_start("?", error, role="gateway")
        return exit_code(error)
    return process.run(Gateway, program="oms.gateways.grpc.main", description=__doc__)


if __name__ == "__main__":
    sys.exit(main())
