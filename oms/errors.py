"""The errors of Quorate's commands, of `LocalVenue` and of the in-process market.

Every error has four parts, which the command line prints as four labeled lines::

    error:  the backup in /mnt/backup is damaged
    detail: generations/3/node/events.log does not match its checksum
    hint:   copy the backup again from its origin, or make a new backup in a new directory
    see:    /opt/quorate/docs/backup.md, Back up the venue

Catch `QuorateError` to handle all of them, or a subclass to handle one kind. The trading clients
have their own errors, which derive from `oms.client.ClientError`.
"""

import functools
from typing import Any, ClassVar

from oms.manual import with_full_paths

__all__ = [
    "CommandRejected",
    "InvalidArgument",
    "InvalidConfiguration",
    "OutcomeUnknown",
    "QuorateError",
    "StorageError",
    "VenueUnavailable",
]


class QuorateError(Exception):
    """The base class of these errors. `oms.config.SettingsError` is another name for it.

    Attributes:
        what: What has failed. It is printed after ``error:``.
        why: The cause, with the object and value concerned. It is printed after ``detail:``.
        do: A remedy. It is printed after ``hint:``.
        read: The page of the manual that explains more. Its full path is printed after ``see:``.
        exit_code: The exit code of a command that fails with this error.
    """

    exit_code: ClassVar[int] = 1

    def __init__(self, *, what: str, why: str, do: str, read: str) -> None:
        super().__init__(f"error:  {what}\ndetail: {why}\nhint:   {do}\nsee:    {read}")
        self.what, self.why, self.do, self.read = what, why, do, read

    def __str__(self) -> str:
        """Locate the cited pages, except in the first two parts, which can quote a user's paths."""
        failure, label, advice = super().__str__().rpartition("\nhint:")
        return failure + label + with_full_paths(advice)

    def __reduce__(self) -> tuple[Any, ...]:  # type: ignore[explicit-any]  # as in BaseException
        """Allow the error to be sent to another process, although its arguments are named."""
        parts = {"what": self.what, "why": self.why, "do": self.do, "read": self.read}
        return functools.partial(type(self), **parts), (), self.__dict__


class InvalidConfiguration(QuorateError):
    """A configuration file, a settings file or a key cannot be used. Nothing was changed."""


class InvalidArgument(QuorateError):
    """An argument or input file is invalid, or names something that does not exist."""


class CommandRejected(QuorateError):
    """The venue rejected a command, or its state does not permit it. The command had no effect."""


class OutcomeUnknown(QuorateError):
    """No response arrived in time. The command may have been applied, so check before repeating."""

    exit_code = 3


class VenueUnavailable(QuorateError):
    """The venue, or a process that is needed, is not running or did not start."""


class StorageError(QuorateError):
    """A data directory, backup or other stored file is damaged, or cannot be read or written."""
