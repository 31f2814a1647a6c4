"""Names, writes and reads the private files in which a venue's generated passwords are saved.

`oms up` writes the passwords of a sample venue, and a restore writes those that it has set. The
simulated traders and `oms run-bot` log in with them. Neither file is ever part of a backup.
"""

import contextlib
from collections.abc import Mapping
from pathlib import Path
from typing import Final

LOGINS_FILE: Final = "first-logins.txt"
NEW_PASSWORDS_FILE: Final = "new-passwords.txt"


def passwords_text(passwords: Mapping[str, str]) -> str:
    """Return a heading, and a line for each user."""
    rows = [("user", "password"), *passwords.items()]
    return "".join(f"{user:16} {password}\n" for user, password in rows)


def passwords_after_restore(data: Path) -> dict[str, str]:
    """Return the passwords that a restore has set, by user, if their file exists.

    Raises: OSError.
    """
    with contextlib.suppress(FileNotFoundError):
        text = (data / NEW_PASSWORDS_FILE).read_text(encoding="utf-8", errors="replace")
        rows = (line.rpartition(" ") for line in text.splitlines()[1:])
        return {user.strip(): password for user, _, password in rows}
    return {}
