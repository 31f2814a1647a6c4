"""Shows the simulated traders of a real venue its dividends and delistings.

Called by `oms/local/companions/robots.py` and the demo. It reads the directory in a thread of its
own, so that a failover does not block the traders' connections. A failed read is repeated at the
next turn.
"""

import asyncio
import contextlib
from concurrent.futures import ThreadPoolExecutor
from typing import Final

from oms.admin.requests import NodeRequests
from oms.admin.session import AdminSession
from oms.errors import QuorateError
from oms.messages.directory_parts import Also, RowSelection
from oms.messages.link import GetDirectory
from oms.messages.views import Directory
from oms.testvenue.robots.crowd import Crowd

READ_EVERY_S: Final = 0.25
READ_WITHIN_S: Final = 1.0  # The process cannot exit during a read.
_REQUEST: Final = GetDirectory(wanted=RowSelection(also=Also.ALL_INSTRUMENTS))


async def watch_directory(crowd: Crowd, requests: NodeRequests) -> None:
    """Run until the task is canceled, and then close `requests`, which no other code may use."""
    loop = asyncio.get_running_loop()
    session = AdminSession(requests, timeout_s=READ_WITHIN_S)
    reader = ThreadPoolExecutor(max_workers=1, thread_name_prefix="instruments")
    try:
        while True:
            await asyncio.sleep(READ_EVERY_S)
            with contextlib.suppress(QuorateError):
                crowd.observe(await loop.run_in_executor(reader, session.read, _REQUEST, Directory))
    finally:
        reader.submit(requests.close)
        reader.shutdown(wait=False)
