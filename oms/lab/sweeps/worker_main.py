"""The program of a sweep's worker process, which `workers.py` starts with a file descriptor."""

import sys

from oms.lab.sweeps.workers import serve_parent

if __name__ == "__main__":
    serve_parent(int(sys.argv[1]))
