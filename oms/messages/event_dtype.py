"""The numpy dtype of event records, to read many at once.

Called by the node, which searches whole days. Apart from event_records.py because numpy takes
longer to import than most programs that read an event.
"""

from collections.abc import Mapping
from typing import Final

import numpy as np

from oms.bounds import EVENT_BYTES
from oms.messages.event_records import PLACES, Event


def numpy_layout(places: Mapping[str, tuple[int, str]], size: int) -> np.dtype[np.void]:
    """A numpy type from the fields' offsets and codes of `struct`."""
    codes = [f"S{code[:-1]}" if code[-1] == "s" else f"<{code}" for _, code in places.values()]
    offsets = [at for at, _ in places.values()]
    return np.dtype({"names": [*places], "formats": codes, "offsets": offsets, "itemsize": size})


EVENT_DTYPE: Final = numpy_layout({name: PLACES[name] for name in Event._fields}, EVENT_BYTES)
