"""House rules no off-the-shelf linter knows: what may be imported, what purity means, names, sizes.

Run by `make lint` and as a test (tests/test_tidy.py), so it cannot be forgotten. Reads the tree and
scripts/tidy.toml and nothing else; prints one line a finding, which names the rule's place and what
to write instead; exits 1 when there is one. The rules are in scripts/house_rules, a file a subject.
"""

import argparse
import sys
import tomllib
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent.parent))  # `scripts` is no package that is installed

from scripts.house_rules import (
    documents,
    files,
    folders,
    layers,
    programs,
    releases,
    sql,
    tree,
    wording,
)
from scripts.house_rules.findings import Finding
from scripts.house_rules.sources import Source, read_sources

EXAMPLES = "tests/unit/scripts/"  # what the rules are tried with breaks them


def check_source(source: Source, table: folders.Table) -> list[Finding]:
    """Every rule that needs one file only, without what [[allowed]] permits."""
    found = [
        *files.check_text(source),
        *files.check_venues(source),
        *folders.check_imports(source, table),
        *layers.check_layers(source, table),
        *folders.check_pysyncobj(source),
        *folders.check_pickle(source),
        *sql.check_sql(source, table),
        *files.check_cython(source),
        *files.check_python(source),
        *folders.check_pure_floats(source, table),
    ]
    return [one for one in found if (one.rule, one.path) not in table.allowed]


def check_documents(root: Path) -> list[Finding]:
    """The rules of documents, over all of them."""
    pages = documents.read_documents(root)
    found = list(releases.check_releases(pages))
    for path, text in pages.items():
        found += documents.check_links(path, text, root)
        found += documents.check_numbered(path, text)
        found += documents.check_diary(path, text)
        found += wording.check_page_terms(path, text)
    return found


def check_tree(root: Path, *, is_documents_only: bool = False) -> list[Finding]:
    """All rules over the whole tree, sorted by place."""
    found = check_documents(root)
    if is_documents_only:
        return sorted(found)
    table = folders.load_table(root / "scripts" / "tidy.toml")
    pages = documents.read_documents(root)
    sources = read_sources(root)
    for source in sources:
        found += check_source(source, table)
        if not source.path.startswith(EXAMPLES):
            found += documents.check_mentions(source, pages)
            found += documents.check_numbered(source.path, source.text)
        if source.path.startswith(wording.PLAIN):
            found += wording.check_wording(source)
            found += wording.check_message_terms(source)
    found += layers.check_cycles(sources)
    found += programs.check_programs(sources)
    found += folders.check_unused(sources, {*table.entry_points, *programs.read_programs(sources)})
    paths = tree.read_paths(root)
    found += tree.check_packages(paths)
    found += tree.check_directories(paths)
    found += tree.check_mirror(paths)
    found += folders.check_allowed(sources, table)
    signed = root / "tests" / "golden" / "signatures.toml"
    golden = {
        path.relative_to(root).as_posix(): path.read_bytes()
        for path in signed.parent.iterdir()
        if path.is_file() and path != signed
    }
    found += documents.check_golden(golden, tomllib.loads(signed.read_text()))
    return sorted(found)


def main() -> int:
    """Print what breaks a rule; the exit status is 1 when anything does."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--documents", action="store_true", help="only what concerns documents")
    parser.add_argument("root", nargs="?", default=Path(__file__).parent.parent, type=Path)
    arguments = parser.parse_args()
    found = check_tree(arguments.root, is_documents_only=arguments.documents)
    for finding in found:
        print(finding)
    print(f"tidy: {len(found)} finding{'s' * (len(found) != 1)}")
    return bool(found)


if __name__ == "__main__":
    sys.exit(main())
