"""Gives the processes of a life small journal segments.

A node archives only full segments. At their real size, no entry of a life would ever leave the
journal, and neither the archive nor its expiry would be tested.
"""

import os

from oms import bounds

bounds.JOURNAL_SEGMENT_BYTES = int(os.environ["OMS_TEST_SEGMENT_BYTES"])
