"""The released command `python -m oms.chaos.forgetful_fs BACKING MOUNTPOINT`."""

import sys

from oms.chaos.disk.file_system import main

if __name__ == "__main__":
    sys.exit(main())
