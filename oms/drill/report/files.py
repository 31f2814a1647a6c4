"""Writes `report.json`, `junit.xml` and `report.html` (docs/reference/drill-rules.md, Reports)."""

import json
from pathlib import Path
from typing import Final
from xml.etree import ElementTree as ET

from oms.drill.options import READ
from oms.drill.report.content import Report
from oms.drill.report.page import page
from oms.drill.report.terminal import explanation
from oms.errors import StorageError

NAMES: Final = ("report.json", "junit.xml", "report.html")
_VERSION: Final = 1


def prepare(out: Path) -> None:
    """Check that reports can be written, and remove earlier ones. Raises: StorageError."""
    try:
        out.mkdir(parents=True, exist_ok=True)
        for name in NAMES:
            (out / name).touch()
            (out / name).unlink()
    except OSError as error:
        raise _not_written(out, error) from error


def write(report: Report, out: Path) -> None:
    """Raises: StorageError."""
    try:
        for name, text in zip(NAMES, (_json(report), _junit(report), page(report)), strict=True):
            (out / name).write_text(f"{text}\n", encoding="utf-8")
    except OSError as error:
        raise _not_written(out, error) from error


def _json(report: Report) -> str:
    scenarios = [
        {
            "name": one.name,
            "verdict": one.verdict,
            "reason": one.reason,
            "seconds": round(one.seconds, 1),
            "findings": [found._replace(t=round(found.t, 3))._asdict() for found in one.findings],
            "timeline": [
                {"t": round(entry.t, 3), "source": entry.source, "text": entry.text}
                for entry in one.timeline
            ],
        }
        for one in report.scenarios
    ]
    content = {"version": _VERSION, "result": report.result, "scenarios": scenarios}
    if report.unsupported:
        content["unsupported"] = report.unsupported
    return json.dumps(content, indent=1)


def _junit(report: Report) -> str:
    suite = ET.Element("testsuite", name="drill", tests=str(len(report.scenarios)))
    for one in report.scenarios:
        case = ET.SubElement(
            suite, "testcase", classname="drill", name=one.name, time=f"{one.seconds:.1f}"
        )
        if one.verdict == "failed":
            ET.SubElement(case, "failure", message=one.summary).text = explanation(one)
        elif one.verdict == "not-exercised":
            ET.SubElement(case, "skipped", message=one.summary)
        elif one.verdict == "warning":
            ET.SubElement(case, "system-out").text = explanation(one)
    if report.result == "inconclusive":  # Skipped cases alone would look like a success.
        ET.SubElement(suite[0], "error", message=f"inconclusive, because {report.reason}")
        suite.set("errors", "1")
    suite.set("failures", str(len(suite.findall("*/failure"))))
    suite.set("skipped", str(len(suite.findall("*/skipped"))))
    ET.indent(suite)
    return ET.tostring(suite, encoding="unicode")


def _not_written(out: Path, error: OSError) -> StorageError:
    return StorageError(
        what=f"the reports cannot be written to {out}",
        why=error.strerror or str(error),
        do="choose a writable directory with --out",
        read=READ,
    )
