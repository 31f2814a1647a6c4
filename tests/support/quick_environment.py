"""Creates a virtual environment that contains only what `scripts/setup --quick` installs.

`scripts/test --all` runs the quick list in it. A test that needs another package then fails as it
would in a fresh clone, and so does every process that the test starts. The environment consists of
links to this interpreter's packages, so it needs no download and almost no space.
"""

import sys
import sysconfig
import venv
from collections.abc import Iterable
from importlib import metadata
from pathlib import Path

from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from scripts.requirements import requirements


def create(directory: Path) -> None:
    """Replace `directory` with the environment."""
    source = Path(sysconfig.get_path("purelib"))
    installed = {
        canonicalize_name(metadata.PathDistribution(one).name): one
        for one in source.glob("*.dist-info")
    }
    wanted = {"pip", "quorate-venue"} | _with_dependencies(requirements("quick"), installed)
    venv.create(directory, clear=True, symlinks=True)
    target = directory / source.relative_to(sys.prefix)
    files = {name: _files_of(one) for name, one in installed.items()}
    of_others = {file.parts[0] for name in files.keys() - wanted for file in files[name]}
    linked = set()
    for file in {file for name in wanted & files.keys() for file in files[name]}:
        if file.parts[0] != "..":
            # Several distributions can share a namespace package, such as `google`.
            linked.add(str(file) if file.parts[0] in of_others else file.parts[0])
        elif file.parent.name == "bin":
            _copy_command(source / file, directory / "bin")
    for name in linked:
        (target / name).parent.mkdir(parents=True, exist_ok=True)
        (target / name).symlink_to(source / name)


def _with_dependencies(wanted: Iterable[str], installed: dict[str, Path]) -> set[str]:
    """Return the names of the distributions that pip would install for these requirements."""
    seen, pending = set(), [(text, "") for text in wanted]
    while pending:
        text, extra_of_parent = pending.pop()
        requirement = Requirement(text)
        if requirement.marker and not requirement.marker.evaluate({"extra": extra_of_parent}):
            continue
        name = canonicalize_name(requirement.name)
        for extra in ("", *requirement.extras):
            if (name, extra) not in seen:
                seen.add((name, extra))
                requires = metadata.PathDistribution(installed[name]).requires or ()
                pending += [(one, extra) for one in requires]
    return {name for name, _ in seen}


def _files_of(info: Path) -> list[Path]:
    """Return a distribution's files, relative to site-packages."""
    lines = (info / "RECORD").read_text("utf-8").splitlines()
    names = [line.rsplit(",", 2)[0] for line in lines]
    return [Path(name) for name in names if "__pycache__" not in name]


def _copy_command(command: Path, directory: Path) -> None:
    """A command's first lines name the interpreter of its environment."""
    copy = directory / command.name
    copy.write_bytes(command.read_bytes().replace(bytes(Path(sys.prefix, "bin")), bytes(directory)))
    copy.chmod(0o755)


if __name__ == "__main__":
    create(Path(sys.argv[1]).absolute())
