"""The remedy for a file in a node's directory that cannot be opened or extended."""

from oms.runtime import system


def storage_hint(error: OSError) -> str:
    if isinstance(error, PermissionError):  # EACCES or EPERM
        return "give the venue's user write permission for the node's directory"
    if system.is_disk_full(error):
        return "free some space on the node's disk"
    return "check the path, and that its file system is mounted, writable and intact"
