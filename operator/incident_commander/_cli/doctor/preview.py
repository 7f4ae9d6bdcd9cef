"""Print the outage preview. Workloads with equal results share a row, and each blocker appears once."""

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import partial

from rich.console import Console
from rich.padding import Padding
from rich.table import Table

from incident_commander._cli.checks.preview.dependencies import DependencySummary
from incident_commander._cli.checks.preview.gather import Preview, WorkloadPreview
from incident_commander._cli.checks.preview.outages import OUTAGES
from incident_commander._cli.checks.preview.prediction import Response
from incident_commander._cli.render.text import styled
from incident_commander._facts.collect.gaps import format_names
from incident_commander._fixes.guards.blockers import Blocker
from incident_commander.api.names import ANNOTATION_ROLLBACK

_MAX_NAMES, _MAX_VARIANTS, _MAX_ALERT_GROUPS = 6, 3, 8
_LEGEND = {
    "-": "not evaluated, such as an OOM kill without a memory limit, or a bad release without a revision history",
    "?": "alert coverage is unknown",
}
_DECLARATIONS = {
    "safe": "a deployment that breaks the service is rolled back without a page",
    "none": "only a proof makes a rollback automatic",
    "ask": "every rollback needs approval",
    "never": "no rollback is planned",
}
_STYLES: dict[str, str] = {
    **dict.fromkeys((Response.BLOCKED, Response.NO_ALERT), "red"),
    **dict.fromkeys((Response.APPROVAL, Response.WAIT), "yellow"),
    Response.AUTO: "green",
}


def _format_policy(workload: WorkloadPreview) -> str:
    condition = f" if {', '.join(workload.severities)}" if workload.severities else ""
    return f"{workload.mode} ({workload.policy or 'none'}){condition}"


def _format_response(outage: str, workload: WorkloadPreview) -> str:
    return workload.outages[outage].response if outage in workload.outages else "-"


_COLUMNS: dict[str, Callable[[WorkloadPreview], str]] = {
    "MODE (POLICY)": _format_policy,
    "ALERTS": lambda workload: "?" if workload.alerts is None else str(len(workload.alerts)),
    **{outage.title.upper(): partial(_format_response, outage.name) for outage in OUTAGES},
}


class PreviewPrinter:
    """Prints one preview. Without ``wide``, long lists are shortened."""

    def __init__(self, console: Console, preview: Preview, *, wide: bool) -> None:
        self._console, self._preview, self._wide = console, preview, wide
        self._name_counts = Counter(name for _, name in {(w.kind, w.name) for w in preview.workloads})

    def print(self) -> None:
        """Print the table, the blockers, the declarations, the alerts, the metrics, and the other findings."""
        self._print_heading(f"Response to an outage in namespace {self._preview.namespace}, if correctly diagnosed")
        self._print_table()
        self._print_blockers()
        self._print_declarations()
        self._print_notes("Secrets", lambda workload: workload.secrets)
        self._print_notes("Helm releases", lambda workload: workload.helm)
        self._print_notes("Pauses", lambda workload: workload.git_ops)
        self._print_alerts()
        self._print_request_metrics()
        self._print_queues()
        self._print_dependencies()
        self._console.print()
        for warning in self._preview.warnings:
            self._console.print(styled(f"warning: {warning}", "yellow"))
        if not self._wide:
            self._console.print("-o wide shows the full lists.", style="dim")

    def _print_table(self) -> None:
        rows = defaultdict(list)
        for workload in self._preview.workloads:
            rows[tuple(cell(workload) for cell in _COLUMNS.values())].append(self._get_name(workload))
        table = Table(box=None, pad_edge=False)
        for index, title in enumerate(("WORKLOAD", *_COLUMNS)):
            table.add_column(title, overflow="fold", no_wrap=index > 1)
        for cells, names in rows.items():
            for label in names if self._wide else [self._join(names)]:
                table.add_row(styled(label), *(styled(cell, _STYLES.get(cell, "")) for cell in cells))
        self._console.print(table)
        for symbol, meaning in _LEGEND.items():
            if any(symbol in cells for cells in rows):
                self._console.print(styled(f"{symbol}: {meaning}", "dim"))

    def _print_blockers(self) -> None:
        groups: dict[tuple[str, str], dict[tuple[str, str], list[str]]] = defaultdict(lambda: defaultdict(list))
        for workload in self._preview.workloads:
            for blocker, titles in self._list_blockers(workload).items():
                scope = f" ({', '.join(titles)})" if len(titles) < len(workload.outages) else ""
                groups[blocker.reason, blocker.advice][scope, blocker.message].append(self._get_name(workload))
        if groups:
            self._print_heading("What keeps a fix from being automatic")
        for (reason, advice), variants in groups.items():
            self._print_line(reason, 2, "bold")
            shown = list(variants)[: None if self._wide else _MAX_VARIANTS]
            for scope, message in shown:
                self._print_line(f"{self._join_workloads(variants.pop((scope, message)))}{scope}: {message}", 4)
            if variants:
                self._print_line(f"also {self._join(name for names in variants.values() for name in names)}", 4)
            if advice:
                self._print_line(f"→ {advice}", 4)

    def _list_blockers(self, workload: WorkloadPreview) -> dict[Blocker, list[str]]:
        """Return the outages of each blocker, with the workload's name removed so that equal ones merge."""
        own_name = re.compile(re.escape(f"{workload.kind}/{self._preview.namespace}/{workload.name}") + r"(?![-\w])")
        titles = defaultdict(list)
        for outage in (outage for outage in OUTAGES if outage.name in workload.outages):
            for blocker in workload.outages[outage.name].blockers:
                titles[replace(blocker, message=own_name.sub("the workload", blocker.message))].append(outage.title)
        return titles

    def _print_declarations(self) -> None:
        groups = defaultdict(list)
        for workload in self._preview.workloads:
            if declared := workload.declaration:
                source = f", from the {declared.source}" if declared.source else ""
                summary = f"{declared.value}{source} ({_DECLARATIONS[declared.value]})"
                groups[summary, tuple(declared.problems)].append(self._get_name(workload))
        if groups:
            self._print_heading(f"Rollback declarations ({ANNOTATION_ROLLBACK})")
        for (summary, problems), names in groups.items():
            self._print_line(f"{self._join_workloads(names)}: {summary}", 2)
            for problem in problems:
                self._print_line(f"→ {problem}", 4, "yellow")

    def _print_notes(self, heading: str, get_note: Callable[[WorkloadPreview], str]) -> None:
        groups = defaultdict(list)
        for workload in filter(get_note, self._preview.workloads):
            groups[get_note(workload)].append(self._get_name(workload))
        if groups:
            self._print_heading(heading)
        for problem, names in groups.items():
            self._print_line(f"{self._join_workloads(names)}: {problem}", 2)

    def _print_alerts(self) -> None:
        covered, groups = defaultdict(list), defaultdict(list)
        for workload in self._preview.workloads:
            for alert in workload.alerts or ():
                covered[alert].append(self._get_name(workload))
        for alert, names in sorted(covered.items(), key=lambda item: (-len(item[1]), item[0])):
            groups[tuple(names)].append(alert)
        if groups:
            self._print_heading("Alerting rules")
        for group in list(groups)[: None if self._wide else _MAX_ALERT_GROUPS]:
            self._print_line(f"{self._join_workloads(group)}: {self._join(groups.pop(group))}", 2)
        if groups:
            self._print_line(f"and {sum(map(len, groups.values()))} more rules", 2)

    def _print_request_metrics(self) -> None:
        groups = defaultdict(list)
        for workload in self._preview.workloads:
            if coverage := workload.requests:
                sources = (f"{s.metric} ({' and '.join(s.signals)}{', per pod' * s.per_pod})" for s in coverage.sources)
                groups[", ".join(dict.fromkeys(sources)) or "none", coverage.problem].append(self._get_name(workload))
        if groups:
            self._print_heading("Request metrics")
        for (summary, problem), names in groups.items():
            self._print_line(f"{self._join_workloads(names)}: {summary}", 2)
            if problem:
                self._print_line(f"→ {problem}", 4)

    def _print_queues(self) -> None:
        workers = {self._get_name(w): w.queues for w in self._preview.workloads if w.queues}
        if workers:
            self._print_heading("Queues")
        for name, coverage in workers.items():
            queues = (
                f"{q.name} (known from {q.origin}; "
                f"{q.family} backlog{' and consumption' * q.has_consumption} in {q.namespace})"
                for q in coverage.queues
            )
            self._print_line(f"{name}: {', '.join(queues) or 'none'}", 2)
            for problem in coverage.problems:
                self._print_line(f"→ {problem}", 4)

    def _print_dependencies(self) -> None:
        groups = defaultdict(list)
        for workload in self._preview.workloads:
            if workload.dependencies:
                groups[tuple(map(self._format_dependency, workload.dependencies))].append(self._get_name(workload))
        if groups:
            self._print_heading("Dependencies")
        for dependencies, names in groups.items():
            shown = dependencies[: None if self._wide else _MAX_NAMES]
            more = f"; and {len(dependencies) - len(shown)} more" if shown != dependencies else ""
            self._print_line(f"{self._join_workloads(names)}: {'; '.join(shown)}{more}", 2)

    def _format_dependency(self, dependency: DependencySummary) -> str:
        target = dependency.target.replace(f"/{self._preview.namespace}/", "/", 1)
        notes = [*dependency.sources, *([] if dependency.inspected else ["not inspected"])]
        return f"{dependency.kind} {target} ({', '.join(notes)})"

    def _get_name(self, workload: WorkloadPreview) -> str:
        return f"{workload.kind}/{workload.name}" if self._name_counts[workload.name] > 1 else workload.name

    def _join_workloads(self, names: Iterable[str]) -> str:
        distinct = dict.fromkeys(names)
        return "all workloads" if len(distinct) == self._name_counts.total() > 1 else self._join(distinct)

    def _join(self, names: Iterable[str]) -> str:
        distinct = list(dict.fromkeys(names))
        return format_names(distinct, len(distinct) if self._wide else _MAX_NAMES)

    def _print_heading(self, title: str) -> None:
        self._console.print()
        self._console.print(styled(title, "bold"))

    def _print_line(self, text: str, indent: int, style: str = "") -> None:
        self._console.print(Padding.indent(styled(text, style, limit=len(text) * 4), indent))
