from collections.abc import Buffer
from enum import IntEnum

import numpy as np
import numpy.typing as npt

class Form(IntEnum):
    OTHER = 0
    ZONED = 1
    LOCAL = 2

def read_moments(
    data: Buffer, bounds: npt.NDArray[np.int64], end_s: int
) -> tuple[npt.NDArray[np.int64], npt.NDArray[np.uint8]]:
    """Return the nanoseconds since 1970 and the `Form` of the texts between adjacent `bounds`.

    The time is -1 for any other text, and for a time before EPOCH_S or from `end_s` on.
    """
