"""A client that trades through restarts, knows which orders the venue has to have, and writes down
all that it hears for `oms check`.
"""

import asyncio
import threading
import time

from oms.admin.samples import GUEST
from oms.check.history import Recorder
from oms.check.judge import check
from oms.client import AsyncClient
from oms.client.errors import ClientError


class Trader(threading.Thread):
    """Enters an order as soon as the one before is acknowledged; its quantity is its number."""

    def __init__(self, addresses, password, history, user=GUEST):
        super().__init__(daemon=True)
        self.acknowledged, self.longest_s, self.failed = 0, 0.0, None
        self._gone = threading.Event()
        self._login, self._history = (addresses, user, password), history

    def run(self):
        try:
            asyncio.run(self._trade())
        except ClientError as error:
            self.failed = error

    async def _trade(self):
        with Recorder(self._history, self._login[1]) as recorder:
            async with await AsyncClient.connect(*self._login, recorder=recorder) as client:
                while not self._gone.is_set():
                    began = time.monotonic()
                    number = self.acknowledged + 1
                    await client.enter("ALDER", "BUY", number, "0.01").outcome(timeout=60)
                    self.longest_s = max(self.longest_s, time.monotonic() - began)
                    self.acknowledged = number
                    await asyncio.sleep(0.05)

    def stop(self):
        self._gone.set()
        self.join()
        assert self.failed is None, self.failed

    def judge(self, log):
        """When the venue is stopped: what it heard is what the log has, once and in order."""
        verdict = check([self._history], log)
        assert verdict.is_clean, verdict.examples
        assert verdict.acknowledged == self.acknowledged > 0
