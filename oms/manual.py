"""Turns references such as `docs/backup.md` into paths that the user can open.

The source cites a page by its path in the repository, which `scripts/tidy.py` checks. A wheel has
the pages in `oms/_manual`, where setup.py copies them. Responses to remote clients keep the short
form, because a path on the venue's host is of no use to them.
"""

import re
from pathlib import Path
from typing import Final

_PAGE: Final = re.compile(r"(?<![\w/.-])docs/[\w/-]+\.md\b")


def with_full_paths(text: str) -> str:
    """Return the text with the full path of each page that it cites, if that page is installed."""
    return _PAGE.sub(lambda cited: full_path(cited[0]), text)


def cited_pages(text: str) -> list[str]:
    """Return the full path of each page that the text cites, without repetitions."""
    return [full_path(page) for page in dict.fromkeys(_PAGE.findall(text))]


def full_path(page: str) -> str:
    """Return the path of an installed page or example, or `page` itself if it is missing."""
    package = Path(__file__).absolute().parent
    for root in (package / "_manual", package.parent):
        try:
            if (root / page).is_file():
                return str(root / page)
        except OSError:  # An unreadable manual must not hide the error that cites it.
            continue
    return page
