"""The output and exit code of ``runbook check``."""

from collections.abc import Sequence
from pathlib import Path

from rich.console import Console
from rich.padding import Padding

from incident_commander._cli.checks.lint import lint_runbook
from incident_commander._cli.options import Output
from incident_commander._cli.render.plan import render_plan_diff
from incident_commander._cli.render.text import styled
from incident_commander._cli.runbook.files import load_manifests
from incident_commander._cli.runbook.preview import Preview, Request, preview_plans
from incident_commander._cli.work.failure import ExitCode
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.session import CommandContext
from incident_commander._fixes.planning.custom_fixes import pin_runbook

_MAX_LINE_LENGTH = 2000


async def check_files(
    context: CommandContext, paths: Sequence[Path], request: Request, output: Output
) -> ExitCode | None:
    """Validate the files, preview the plans if requested, and print the result."""
    manifests = load_manifests(paths)
    runbooks, is_planning = [runbook for _, runbook in manifests.runbooks], bool(request.incident or request.bundle)
    if is_planning:
        previews = await preview_plans(context, request, runbooks, [obj for _, obj in manifests.objects])
    else:
        previews = [Preview(notes=manifests.list_unchecked_offers(runbook)) for runbook in runbooks]
    results = list(zip(manifests.runbooks, previews, strict=True))
    warnings = [
        f"{path}: {w.message}; {w.advice}" for path, runbook in manifests.runbooks for w in lint_runbook(runbook)
    ]
    if output is Output.TABLE:
        for (_, runbook), preview in results:
            _print_result(context.out, pin_runbook(runbook), preview)
        for warning in warnings:
            context.out.print(styled(f"WARN  {warning}", "yellow", _MAX_LINE_LENGTH), soft_wrap=True)
        for error in manifests.errors:
            context.out.print(styled(f"FAIL  {error}", "red", _MAX_LINE_LENGTH), soft_wrap=True)
    else:
        entries = [
            {"file": str(path), "name": runbook.metadata.name, "pinnedName": pin_runbook(runbook), **preview.to_json()}
            for (path, runbook), preview in results
        ]
        print_data(context.out, {"runbooks": entries, "errors": manifests.errors, "warnings": warnings}, output)
    return ExitCode.NO if manifests.errors or (is_planning and not any(p.plan for p in previews)) else None


def _print_result(out: Console, name: str, preview: Preview) -> None:
    out.print(styled(f"valid {name}", "", _MAX_LINE_LENGTH), soft_wrap=True)
    if preview.plan is not None:
        out.print(Padding(render_plan_diff(preview.plan), (0, 0, 0, 6), expand=False))
    lines = [f"No plan ({preview.reason}): {preview.message}"] if preview.reason else []
    for line in (*lines, *(f"Note: {note}" for note in preview.notes)):
        out.print(Padding(styled(line, "yellow", _MAX_LINE_LENGTH), (0, 0, 0, 6), expand=False))
