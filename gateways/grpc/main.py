"""The gateway for gRPC.

Run as `python -m oms.gateways.grpc.main --settings <gateway.toml>`.
"""

import os
import sys

from oms.config import SettingsError
from oms.gateways import process
from oms.service.exit_codes import exit_code


def main() -> int:
    os.environ.setdefault("GRPC_VERBOSITY", "NONE")  # its core would write between our log's lines
    try:
        from oms.gateways.grpc.server import Gateway  # noqa: PLC0415 - an extra
    except Exception as found:  # noqa: BLE001 - a library of another version may raise anything
        error = SettingsError(
            what="the gRPC gateway does not start",
            why=f"its library is missing, or of another version: {found}",
            do="pip install 'quorate-venue[grpc]'",
            read="docs/protocols/grpc.md",
        )
        sys.stderr.write(f"{error}\n")
        return exit_code(error)
    return process.run(Gateway, program="oms.gateways.grpc.main", description=__doc__)


if __name__ == "__main__":
    sys.exit(main())
