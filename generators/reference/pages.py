"""The list of reference pages and their generators."""

from pathlib import Path

from generators.reference import (
    ROOT,
    actions,
    approval_rules,
    attribution,
    builtin_runbooks,
    cause_table,
    causes,
    commands,
    destinations,
    guards,
    holds,
    next_steps,
    page_table,
    patch_fields,
    queue_metrics,
    recordings,
    report,
    request_metrics,
    resources,
    resumption,
    settings,
    thresholds,
    verdicts,
)
from incident_commander._adapters.telemetry.instruments import reference as metrics

REFERENCE = ROOT / "docs" / "reference"
_PAGES = {
    "actions": actions.page,
    "attribution": attribution.page,
    "cause-table": cause_table.page,
    "built-in-runbooks": builtin_runbooks.page,
    "causes": causes.page,
    "commands": commands.page,
    "destinations": destinations.page,
    "diagnosisreport": report.page,
    "guards": guards.page,
    "holds": holds.page,
    "approval-rules": approval_rules.page,
    "language-models": destinations.models,
    "metrics": metrics.render_page,
    "next-steps": next_steps.page,
    "page-table": page_table.page,
    "resumption": resumption.page,
    "patchable-fields": patch_fields.page,
    "recordings": recordings.page,
    "queue-metrics": queue_metrics.page,
    "request-metrics": request_metrics.page,
    "settings": settings.page,
    "sinks": destinations.sinks,
    "thresholds": thresholds.page,
    "verdicts": verdicts.page,
}


def pages() -> dict[Path, str]:
    """Return the expected content of each reference file, by path."""
    files = {REFERENCE / f"{name}.md": page() for name, page in _PAGES.items()}
    files |= {REFERENCE / f"{crd.stem}.md": resources.page(crd) for crd in sorted((ROOT / "crds").glob("*.yaml"))}
    return {**files, REFERENCE / report.SCHEMA: report.text()}


def find_generated() -> set[Path]:
    """Return the generated files on disk. The folder's other pages are edited directly."""
    files = REFERENCE.glob("*.*")
    return {file for file in files if file.suffix == ".json" or "<!-- Made by `make generate`" in file.read_text()}


def write() -> None:
    """Write all pages and delete obsolete ones."""
    files = pages()
    REFERENCE.mkdir(exist_ok=True)
    for file in find_generated() - set(files):
        file.unlink()
    for file, text in files.items():
        file.write_text(text)
