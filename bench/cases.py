"""Diagnose every case in a directory and print each verdict beside the expected one.

A case is a directory with ``expected.yaml`` (see ``bench/expected.py``) and its inputs: ``bundle/``, ``bundle-*/`` or
``paste*.txt``. Alerts from ``webhook*.json`` are added to a bundle that has none.
"""

import argparse
import json
import sys
import tarfile
import tempfile
import traceback
from collections.abc import Sequence
from concurrent.futures import ProcessPoolExecutor
from dataclasses import asdict, dataclass
from datetime import UTC, datetime
from pathlib import Path

from rich.console import Console
from rich.table import Table
from rich.text import Text

from bench.alerted import as_alerted
from bench.expected import Answer, Expected, Marks, Unusable, judged, read
from incident_agents._diagnosis.report.report import Report, Root, report_of
from incident_agents._diagnosis.verdict import Verdict
from incident_commander._cli.diagnose.terminal import find_log_quote
from incident_commander._cli.diagnose.work import diagnose_bundle
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.folder import BundleFileError
from incident_commander._facts.bundles.parsing import parse_alerts
from incident_commander._facts.bundles.pasted.paste import build_bundle
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Alert
from incident_commander.errors import BundleError

_WORKERS = 2
_CONFIDENCE_BANDS = ((90, 100), (80, 89), (70, 79), (50, 69))


@dataclass(frozen=True, slots=True)
class Result:
    """The diagnosis and score of one input."""

    case: str
    given: str
    expected: Expected
    answer: Answer
    marks: Marks


def main(arguments: Sequence[str]) -> int:
    """Score the cases. The exit code is 0 regardless of accuracy, or 2 if there are no cases."""
    parser = argparse.ArgumentParser(prog="python -m bench.cases", description=__doc__)
    parser.add_argument("cases", type=Path, help="directory or tar archive with one directory per case")
    parser.add_argument("-o", "--output", choices=["text", "json"], default="text")
    parser.add_argument(
        "--alerted", action="store_true", help="use the operator's view; skips cases whose alert names no object"
    )
    options = parser.parse_args(arguments)
    with tempfile.TemporaryDirectory() as scratch:
        folder = options.cases
        if folder.is_file():
            try:
                with tarfile.open(folder) as archive:
                    archive.extractall(scratch, filter="data")
            except tarfile.TarError as error:
                parser.error(f"{options.cases}: cannot read the archive ({error})")
            folder = Path(scratch)
        elif not folder.is_dir():
            parser.error(f"{options.cases}: no such folder")
        inputs, refused = cases_in(folder)
        for reason in refused:
            print(reason, file=sys.stderr)
        if not inputs:
            parser.error(
                f"{options.cases}: no cases found; a case is a directory with expected.yaml and bundle/ or paste.txt"
            )
        results = _diagnose_all(inputs, alerted=options.alerted)
    if options.output == "json":
        print(
            json.dumps({"cases": [asdict(result) for result in results], "totals": totals(results), "refused": refused})
        )
    else:
        _show(results, Console())
    return 0


def totals(results: Sequence[Result]) -> dict[str, tuple[int, int]]:
    """Return (hits, applicable cases) for each measure."""
    marks = [one.marks for one in results]
    judged_by: dict[str, list[bool | None]] = {
        "cause right": [m.cause for m in marks],
        "advice right": [m.advice for m in marks],
        "harmful advice": [bool(m.harmful) for m in marks],
        "silent where healthy": [m.silent for m in marks],
        "called healthy": [one.answer.verdict == Verdict.HEALTHY for one in results if one.expected.healthy],
    }
    for low, high in _CONFIDENCE_BANDS:
        band = [result.marks for result in results if low <= result.answer.confidence <= high]
        judged_by[f"right at {low} to {high}"] = [m.silent if m.cause is None else m.cause for m in band]
    return {name: (found.count(True), len(found) - found.count(None)) for name, found in judged_by.items()}


def answer(given: Path) -> Answer:
    """Diagnose a bundle or pasted text. Raises ``BundleError``."""
    now = datetime.now(UTC)
    bundle = Bundle(given) if given.is_dir() else build_bundle([(given.name, given.read_bytes())], now)
    return summarise_report(report_of(given.name, diagnose_bundle(bundle, alerts=alerts_beside(given.parent))))


def _alerted_answer(given: Path) -> Answer | None:
    workup = as_alerted(Bundle(given), alerts_beside(given.parent)) if given.is_dir() else None
    return summarise_report(report_of(given.name, workup)) if workup is not None else None


def summarise_report(report: Report) -> Answer:
    """Return the parts of a report that are scored."""
    if not report.roots:
        named = report.lead
        if named is None:
            return Answer(report.verdict, headline=report.headline)
        advice = named.next_step.text
        return Answer(report.verdict, str(Cause.UNKNOWN), str(named.subject or ""), report.headline, advice, advice)
    first = report.roots[0]
    return Answer(
        verdict=report.verdict,
        cause=str(first.cause.cause),
        object=str(first.cause.object or ""),
        headline=" | ".join(filter(None, (report.headline, first.cause.summary, find_log_quote(first.cause)))),
        advice=_advice(first),
        all_advice=" | ".join(map(_advice, report.roots)),
        to_change=str(first.to_change.object) if first.to_change is not None else "",
        confidence=first.cause.confidence,
    )


def _advice(root: Root) -> str:
    return f"{root.next_step.text} {root.next_step.command}".strip() if root.next_step is not None else ""


def alerts_beside(case: Path) -> list[Alert]:
    """Return the alerts in a case's ``webhook*.json`` files."""
    found: list[Alert] = []
    for path in sorted(case.glob("webhook*.json")):
        try:
            found += parse_alerts(path.name, path.read_bytes())[0]
        except BundleFileError as error:
            print(f"{case}: {error}", file=sys.stderr)
    return found


def cases_in(folder: Path) -> tuple[list[tuple[Path, Expected]], list[str]]:
    """Return each input with its expected result, and an error message for each invalid case."""
    found, refused = [], []
    for path in sorted(folder.glob("*/expected.yaml")):
        case = path.parent
        folders = [p for p in sorted(case.glob("bundle*")) if p.is_dir() and p.name.partition("-")[0] == "bundle"]
        given = [*folders, *sorted(case.glob("paste*.txt"))]
        try:
            expected = read(path)
        except Unusable as error:
            refused.append(str(error))
            continue
        found += [(one, expected) for one in given]
        if not given:
            refused.append(f"{case}: neither bundle/ nor paste.txt")
    return found, refused


def _diagnose_all(asked: Sequence[tuple[Path, Expected]], *, alerted: bool) -> list[Result]:
    """Diagnose all inputs. A crash is scored as a failure and its traceback goes to stderr."""
    results = []
    with ProcessPoolExecutor(_WORKERS) as pool:
        answers = [pool.submit(_alerted_answer if alerted else answer, given) for given, _ in asked]
        for (given, expected), future in zip(asked, answers, strict=True):
            error = future.exception()
            if error is not None and not isinstance(error, BundleError):
                traceback.print_exception(error)
            said = future.result() if error is None else Answer("Failed", headline=f"{type(error).__name__}: {error}")
            if said is not None:
                results.append(Result(given.parent.name, given.name, expected, said, judged(said, expected)))
    return results


def _show(results: Sequence[Result], console: Console) -> None:
    for result in results:
        actual, expected, marks = result.answer, result.expected, result.marks
        wrong = marks.missed or marks.harmful or marks.silent is False
        console.print(
            Text.assemble(_mark(not wrong), " ", (expected.title, "bold"), f" ({result.case}/{result.given})")
        )
        lines = {
            "actual": f"{actual.verdict}: {actual.headline}",
            "expected": f"Healthy. {expected.cause}" if expected.healthy else expected.cause,
            "advice": actual.advice,
            "missed": "; ".join(marks.missed),
            "harmful": ", ".join(marks.harmful),
        }
        table = Table.grid(padding=(0, 1))
        for name, line in lines.items():
            if line:
                table.add_row(Text(f"  {name}", style="dim"), Text(line))
        console.print(table)
    console.print()
    for name, (hits, total) in totals(results).items():
        console.print(f"{name:22}{hits:4} of {total}")
    inconclusive = sum(result.answer.verdict == Verdict.INCONCLUSIVE for result in results)
    console.print(f"{'inconclusive':22}{inconclusive:4} of {len(results)}")


def _mark(right: bool) -> tuple[str, str]:
    return ("✓", "bold green") if right else ("✗", "bold red")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
