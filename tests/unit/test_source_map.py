"""The tables of ARCHITECTURE.md name files, functions and words that exist."""

import re
import subprocess
from pathlib import Path

import pytest

from scripts.house_rules.folders import load_table

ROOT = Path(__file__).parents[2]
PAGE = (ROOT / "ARCHITECTURE.md").read_text("utf-8")
SECTIONS = dict(re.findall(r"(?ms)^## (.+?)\n(.+?)(?=^## |\Z)", PAGE))


def rows(title):
    """The cells of all tables in a section, without their headers."""
    tables = re.findall(r"(?m)^\|[-|]+\n((?:\|.*\n)+)", SECTIONS[title])
    return [line[2:-2].split(" | ") for table in tables for line in table.splitlines()]


STEPS = rows("The path of an order") + rows("The path of a report")


def test_the_tree_lists_the_packages_from_the_highest_layer_to_the_lowest():
    listed = []
    for indent, name in re.findall(r"(?m)^(  |    )(\w+)/ ", SECTIONS["The tree"]):
        listed.append(name if indent == "  " else f"venue.{name}")
    packages = [*ROOT.glob("oms/*/__init__.py"), *ROOT.glob("oms/venue/*/__init__.py")]
    names = {".".join(one.relative_to(ROOT).parts[1:-1]) for one in packages}
    assert {"venue", *listed} == {"gateways", *names}
    layers = load_table(ROOT / "scripts/tidy.toml").layers
    assert listed == sorted(listed, key=layers.get, reverse=True)


def test_the_path_has_steps_for_each_protocol():
    assert {step.partition(":")[0] for _, _, step, _ in STEPS} >= {"FIX", "REST"}


@pytest.mark.parametrize(("file", "functions", "other_cases"), [one[:2] + one[3:] for one in STEPS])
def test_each_step_names_existing_functions(file, functions, other_cases):
    source = (ROOT / file.strip("`")).read_text("utf-8")
    defined = re.findall(r"(?m)^ *(?:async def|def|cp?def)\b[^(\n=]*?(\w+)\(", source)
    named = re.findall(r"`(\w+)`", functions)
    assert named
    assert set(named) <= set(defined)
    assert (ROOT / other_cases.strip("`")).is_file()


def test_each_translated_word_is_in_the_source():
    words = re.findall(r"`([^`]+)`", " ".join(row[0] for row in rows("The words of the source")))
    assert words
    for word in words:
        if "/" in word:
            assert (ROOT / word).exists(), word
        else:
            search = ["grep", "-rqE", "--include=*.p[xy]*", "--exclude=*.pyc"]
            pattern = rf"\b{word.replace('*', '[a-z]+')}\b"
            done = subprocess.run([*search, pattern, "oms", "gateways"], cwd=ROOT, check=False)
            assert done.returncode == 0, word


def test_the_words_come_before_the_first_file_of_the_source():
    assert PAGE.index("(#the-words-of-the-source)") < re.search(r"`(oms|gateways)/", PAGE).start()
