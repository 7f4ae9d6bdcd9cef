"""Stores the latest result of each case, and formats them as a table."""

import json
from collections.abc import Mapping
from dataclasses import asdict
from pathlib import Path

from e2e.nodes.scoring import Result, measure_delays


def read_results(folder: Path) -> dict[str, Result]:
    file = folder / "results.json"
    return {name: Result(**fields) for name, fields in json.loads(file.read_text()).items()} if file.exists() else {}


def write_results(folder: Path, results: Mapping[str, Result], baseline: Result) -> None:
    (folder / "results.json").write_text(json.dumps({name: asdict(r) for name, r in results.items()}, indent=1))
    (folder / "report.md").write_text(format_table(results, baseline))


def format_table(results: Mapping[str, Result], baseline: Result) -> str:
    """Return a Markdown table. Delays against the baseline are in brackets."""
    lines = ["| Case | Result | Seconds to the fix or page | Outcomes | Load | Notes |", "|---|---|---|---|--:|---|"]
    for name, result in results.items():
        delays = {outage: f" ({delay:+.0f})" for outage, delay in measure_delays(result, baseline).items()}
        problems = [f"{kind}: {detail}" for kind, detail in result.violations]
        cells = (
            name,
            f"not judged: {result.error}" if result.error else "; ".join(problems) or "passed",
            ", ".join(f"{outage} {seconds:.0f}{delays.get(outage, '')}" for outage, seconds in result.seconds.items()),
            ", ".join(f"{outage}: {outcome}" for outage, outcome in result.outcomes.items()),
            f"{result.load:.0f}",
            "; ".join(result.notes),
        )
        lines.append(f"| {' | '.join(' '.join(cell.split()) for cell in cells)} |")
    return "\n".join([*lines, ""])
