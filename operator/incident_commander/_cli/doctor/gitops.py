"""Print the result of git write-back's dry run for each workload. Each obstacle appears once."""

from collections import defaultdict
from datetime import datetime

from rich.console import Console
from rich.padding import Padding
from rich.table import Table

from incident_commander._cli.checks.gitops import WorkloadChecks
from incident_commander._cli.render.text import styled
from incident_commander._facts.collect.gaps import format_names
from incident_commander._facts.text.phrases import format_age
from incident_commander._fixes.gitops.readiness import IMAGE, LIMIT, PAUSE, Result

_SUBJECTS = (IMAGE, LIMIT, PAUSE)
_CELLS = {
    Result.YES: ("yes", "green"),
    Result.NO: ("no", "red"),
    Result.NOT_NEEDED: ("not needed", "green"),
    Result.INCONCLUSIVE: ("?", "magenta"),
}


def print_workload_checks(console: Console, checks: WorkloadChecks, now: datetime, *, wide: bool) -> None:
    """Print the table and the obstacles. ``wide`` adds the files that an edit would change."""
    table, notes = Table(box=None, pad_edge=False), defaultdict(list)
    for index, title in enumerate(("WORKLOAD", "SOURCE", "IMAGE", "LIMIT", "PAUSE", "AGE")):
        table.add_column(title, overflow="fold", no_wrap=index > 1)
    for key, check in checks.items():
        name, subjects = key.removeprefix("Deployment/"), defaultdict(list)
        if check is None:
            table.add_row(styled(name), *[styled(*_CELLS[Result.INCONCLUSIVE])] * 4, "-")
            continue
        cells = (styled(*_CELLS[entry.result]) if entry else "-" for entry in map(check.capabilities.get, _SUBJECTS))
        table.add_row(styled(name), styled(check.source or "-"), *cells, format_age(now - check.checked_at))
        for subject, entry in check.capabilities.items():
            for note in filter(None, (entry.detail, f"edits {', '.join(entry.files)}" if wide and entry.files else "")):
                subjects[note].append(subject)
        for note, affected in subjects.items():
            notes[f"({', '.join(affected)}): {note}"].append(name)
    console.print()
    console.print("Git write-back: what can be edited and paused (?: Inconclusive)", style="bold", highlight=False)
    console.print(table)
    if notes:
        console.print()
    for note, names in notes.items():
        text = f"{format_names(names, len(names) if wide else 6)} {note}"
        console.print(Padding.indent(styled(text, limit=len(text) * 4), 2))
