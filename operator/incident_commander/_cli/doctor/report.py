"""Run doctor's checks and print the verdict, the problems and the passed checks."""

import asyncio
import json
from collections.abc import Sequence
from dataclasses import asdict, replace
from typing import Any

from rich.console import Console, Group, RenderableType
from rich.table import Table
from rich.text import Text

from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._adapters.kubernetes.service_proxy import ServiceClient
from incident_commander._adapters.kubernetes.transport import Identity, Transport
from incident_commander._cli.checks import cluster_checks, install_checks, monitoring_checks
from incident_commander._cli.checks.examination import Examination, check_before_installation, examine_cluster
from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, Verdict, unknown
from incident_commander._cli.checks.gitops import check_write_back
from incident_commander._cli.checks.inputs import DoctorOptions
from incident_commander._cli.doctor.gitops import print_workload_checks
from incident_commander._cli.doctor.preview import PreviewPrinter
from incident_commander._cli.doctor.setup import DEFAULT_VALUES_FILE, print_setup, write_values
from incident_commander._cli.options import Output, PageOutput
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.session import Session, create_console, fail
from incident_commander.errors import IncidentCommanderError

_STYLE = {
    Verdict.FAIL: "bold red",
    Verdict.UNKNOWN: "bold magenta",
    Verdict.WARN: "yellow",
    Verdict.SKIPPED: "dim",
    Verdict.OK: "green",
}
_TITLES = {"Resources": "CRDs"}
"""Display names of checks whose names in JSON and YAML must stay stable."""


def run_checks(facts: Facts) -> list[Finding]:
    """Run the cluster, installation and monitoring checks."""
    checks = [*cluster_checks.CHECKS]
    if facts.installed:
        checks += install_checks.CHECKS
    return [finding for check in (*checks, *monitoring_checks.CHECKS) for finding in check(facts)] + [*facts.log_store]


def is_healthy(findings: Sequence[Finding]) -> bool:
    """Return True if no check is FAIL or UNKNOWN."""
    return not any(f.verdict in (Verdict.FAIL, Verdict.UNKNOWN) for f in findings)


def report(facts: Facts, findings: Sequence[Finding], *, wide: bool = False) -> RenderableType:
    """Render the findings, worst first. Passed checks are listed by name only, unless ``wide`` is set."""
    findings = [replace(finding, check=_TITLES.get(finding.check, finding.check)) for finding in findings]
    table = Table.grid(padding=(0, 2, 0, 0))
    table.add_column(no_wrap=True)
    table.add_column(overflow="fold")
    worst_first = list(Verdict)
    passed = [finding.check for finding in findings if finding.verdict is Verdict.OK and not wide]
    for finding in sorted(findings, key=lambda f: worst_first.index(f.verdict)):
        if finding.verdict is Verdict.OK and not wide:
            continue
        text = Text.assemble(styled(finding.check, "bold"), ": ", styled(finding.message))
        if finding.advice:
            text = Text("\n").join((text, Text.assemble(("→ ", "bold"), styled(finding.advice))))
        table.add_row(Text(finding.verdict, style=_STYLE[finding.verdict]), text)
    if passed:
        table.add_row(
            Text(Verdict.OK, style=_STYLE[Verdict.OK]), styled(f"{', '.join(passed)} (-o wide shows details)")
        )
    return Group(_render_verdict(facts, findings), Text(""), table)


def _render_verdict(facts: Facts, findings: Sequence[Finding]) -> Text:
    counts = {verdict: sum(f.verdict is verdict for f in findings) for verdict in Verdict}
    summary = ", ".join(f"{count} {verdict.value}" for verdict, count in counts.items() if count)
    if not is_healthy(findings):
        return Text.assemble(("Not ready", "bold red"), styled(f": {summary}"))
    if not facts.installed:
        return Text.assemble(("Ready to be installed", "bold green"), styled(f": {summary}"))
    return Text.assemble(("Healthy", "bold green"), styled(f": {summary}"))


def run_doctor(
    wanted: DoctorOptions, kubeconfig: str | None, context: str | None, output: PageOutput, session: Session
) -> ExitCode:
    """Connect to the cluster, run all checks and print the report."""
    try:
        with Console(stderr=True).status("querying the API server, Prometheus and Alertmanager"):
            result = asyncio.run(_examine(kubeconfig, context, wanted, session.now))
        if wanted.values_file is not None:
            write_values(result.setup, wanted.values_file)
        if wanted.preset is not None and result.setup is None:
            advice = "change its values as described under Presets in docs/install.md"
            raise CommandError("use --preset", "the operator is already installed", advice)
    except IncidentCommanderError as error:
        return fail(error, "examine the cluster", session.program)
    facts, setup, console = result.facts, result.setup, create_console()
    findings = check_before_installation(facts, setup, wanted) if setup else run_checks(facts)
    preview = result.preview
    if isinstance(preview, Unread):
        findings.append(
            unknown("Workloads", preview.message, "check the namespace, and your read access to it and to policies")
        )
        preview = None
    findings += check_write_back(result.write_back, now := facts.server_time or facts.now)
    write_back = {} if isinstance(result.write_back, Unread) else result.write_back
    command = setup.format_command(str(wanted.values_file or DEFAULT_VALUES_FILE), kubeconfig, context) if setup else ""
    if output in (PageOutput.TABLE, PageOutput.WIDE):
        console.print(report(facts, findings, wide=output is PageOutput.WIDE))
        if write_back:
            print_workload_checks(console, write_back, now, wide=output is PageOutput.WIDE)
        if preview:
            PreviewPrinter(console, preview, wide=output is PageOutput.WIDE).print()
        if setup and (wanted.values_file or wanted.image or wanted.preset or not preview):
            print_setup(console, setup, command, wanted.values_file)
    else:
        shown = [
            {"check": f.check, "verdict": f.verdict.value, "message": f.message, "advice": f.advice} for f in findings
        ]
        data: dict[str, object] = {"healthy": is_healthy(findings), "checks": shown}
        if setup:
            data["install"] = {"components": setup.components, "values": setup.values, "command": command}
        if preview:
            data["preview"] = json.loads(json.dumps(asdict(preview)))  # YAML cannot represent enums.
        if write_back:
            data["gitOps"] = {name: check.to_json() if check else None for name, check in write_back.items()}
        print_data(console, data, Output(output))
    return ExitCode.DONE if is_healthy(findings) else ExitCode.NO


async def _examine(kubeconfig: str | None, context: str | None, wanted: DoctorOptions, now: Any) -> Examination:
    agent = "incident-commander-doctor"
    transport = await Transport.connect(kubeconfig, context)
    try:
        cluster = KubernetesCluster(transport, Identity(user_agent=agent))
        return await examine_cluster(cluster, ServiceClient(transport, agent), now, wanted)
    finally:
        await transport.close()
