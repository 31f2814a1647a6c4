"""Imports PySyncObj without its side effect on the standard library.

Version 0.3.17 replaces `socket.inet_ntop` with a function for Windows on every system, which breaks
any other code in the process that calls it.
"""

import socket

_inet_ntop = socket.inet_ntop
try:
    from pysyncobj import SyncObj, SyncObjConf, syncobj, version
    from pysyncobj.journal import Journal
    from pysyncobj.node import Node
    from pysyncobj.transport import Transport
finally:
    socket.inet_ntop = _inet_ntop

__all__ = ["Journal", "Node", "SyncObj", "SyncObjConf", "Transport", "syncobj", "version"]
