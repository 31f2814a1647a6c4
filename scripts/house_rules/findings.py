"""The message of a broken rule: its place in the documents, and what to write instead.

Called by every file of this folder.
"""

from dataclasses import dataclass

MESSAGES = {
    "folders": "this package is in no layer: add it to `layers` in scripts/tidy.toml",
    "layers": "{folder} may not import {name}, which is not in a lower layer (scripts/tidy.toml):"
    " move the code down, or pass the value in",
    "separation": "this package must not depend on {name} (scripts/tidy.toml)",
    "cycle": "too many files import each other: {name}; move what they share to a new file",
    "program": "{name} is not a module outside oms.cli: a venue's program belongs in a lower"
    " layer, such as oms.local.companions",
    "packages": "{count} packages, at most {most} (CONTRIBUTING.md, File structure): put the new"
    " package into the one that it belongs to",
    "directory": "{count} source files, at most {most} (CONTRIBUTING.md, File structure): give a"
    " subject its own directory",
    "mirror": "the source has no directory or module {name} (CONTRIBUTING.md, File structure):"
    " give the tests the path of their subject",
    "imports": "{folder} may not import {name} (ARCHITECTURE.md, Packages and dependencies): it"
    " may import {ours}; move the code to the folder it belongs to, or hand the value in",
    "pure": "{folder} decides, so it never imports {name} (ARCHITECTURE.md, Pure inside): take"
    " bytes, messages and now_ns as arguments",
    "libraries": "{folder} may not import {name} (scripts/tidy.toml): it has {libraries}",
    "pysyncobj": "the library is walled in (oms/venue/replication/README.md): use"
    " oms.venue.replication.port",
    "pickle": "nothing is pickled here (CONTRIBUTING.md, Python): msgspec for messages, struct for"
    " records",
    "sql": "only {name} contains the reporting database's SQL (scripts/tidy.toml): call a typed"
    " function of its package `queries`",
    "old-cython": "DEF and IF are deprecated (CONTRIBUTING.md, Cython): a constant is `cdef enum`"
    " or `const`",
    "contract": "a cdef function writes its whole contract (CONTRIBUTING.md, Cython): end it with"
    " `noexcept nogil` or `except? -1`",
    "floats": "code that decides knows integers only (CONTRIBUTING.md, Names): prices in 10^-4,"
    " times in nanoseconds",
    "size": "{count} lines, at most {most} (CONTRIBUTING.md, File structure): one concept a file,"
    " so split it",
    "columns": "{count} columns, at most {most} (CONTRIBUTING.md, File structure): break the line",
    "unfinished": "nothing is left for later in the code (CONTRIBUTING.md, Comments): finish it, or"
    " write it in the issue",
    "homeless": "'{name}' names no concept (CONTRIBUTING.md, Names): a file is named after what it"
    " holds",
    "header": "no header (CONTRIBUTING.md, File structure): say what the file is for, who calls it"
    " and what it promises",
    "names": "'{name}': we say {instead}, not {word} (CONTRIBUTING.md, Names)",
    "sockets": "sockets are made in oms/wire/transport/sockets.py, where every option is written"
    " out; a place that needs one of its own has an [[allowed]] row in scripts/tidy.toml",
    "own-venue": "a test takes the venue of its worker, the fixture `venue` (tests/README.md, Real"
    " processes); who cannot stands with a reason under [own_venues] in scripts/tidy.toml",
    "init": "__init__.py is empty (CONTRIBUTING.md, File structure): import from the module that"
    " has it",
    "unused": "nobody imports this module: remove it, or list it under [entry_points] in"
    " scripts/tidy.toml",
    "golden": 'a format has changed: if that is meant, write `"{name}" = "{sign}"` into'
    " tests/golden/signatures.toml, and into CHANGELOG.md what a user must do",
    "links": "{name} does not exist: correct the link, or write the document",
    "headings": "{name} has no heading '{heading}': name the one that says it",
    "numbered": "'{name}' leads nowhere (CONTRIBUTING.md, Documents): name the rule of"
    " ARCHITECTURE.md, or the README that has the reason",
    "diary": "'{name}': a document says how things are (CONTRIBUTING.md, Documents); how they were"
    " is in git",
    "releases": "'{name}': the manual describes the current product (CONTRIBUTING.md, Documents);"
    " move what differs in earlier versions to docs/upgrade-steps.md,"
    " docs/reference/rule-versions.md or docs/reference/stored-formats.md",
    "wording": "'{name}' makes the reader guess (CONTRIBUTING.md, Comments): name the thing, and"
    " what happens to it",
    "terms": "'{name}' is not standard technical English: write the term that a reader would"
    " search for",
    "stale": "{name} is allowed '{word}' and does not exist: remove the entry",
}


@dataclass(frozen=True, order=True)
class Finding:
    """One broken rule; `rule` is the name that an [[allowed]] entry uses."""

    path: str
    line: int
    rule: str
    message: str

    def __str__(self) -> str:
        return f"{self.path}:{self.line}: {self.rule}: {self.message}"


def finding(path: str, line: int, rule: str, **words: object) -> Finding:
    """A broken rule in its own words."""
    return Finding(path, line, rule, MESSAGES[rule].format(**words))
