"""Connect the MCP server to the kubeconfig's cluster or to a bundle."""

from __future__ import annotations

import asyncio
import math
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from copy import copy
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from incident_agents.diagnosis.engine import Workup
from incident_agents.diagnosis.report.document import DiagnosisReport, build_document
from incident_agents.diagnosis.report.report import report_of
from incident_agents.investigation.scope import Scope, Sources
from incident_agents.investigation.tools.analysis import index_event_times
from incident_commander.adapters.options import NotInstalled, require_installed
from incident_commander.cli.diagnose.requested_target import require_known_target, resolve_target
from incident_commander.cli.diagnose.work import diagnose_bundle, gather_and_diagnose
from incident_commander.cli.investigate.scopes import (
    choose_namespace,
    load_bundle,
    open_bundle_scope,
    open_cluster_scope,
)
from incident_commander.cli.render.text import styled
from incident_commander.cli.work.failure import CommandError, ExitCode, explain
from incident_commander.cli.work.gather import Addresses, find_log_store, open_prometheus, open_traces
from incident_commander.cli.work.session import CommandContext, create_console
from incident_commander.decisions._fix_proposals.client import RealTimeClock
from incident_commander.decisions._fix_proposals.tools import FixTools
from incident_commander.decisions.errors import DecisionRefused
from incident_commander.errors import IncidentCommanderError
from incident_commander.evidence.kube import fields
from incident_commander.gateway.rest.reader import Reader

if TYPE_CHECKING:
    from mcp.server import MCPServer

_SNAPSHOT_SECONDS = 30


async def serve_stdio(
    context: CommandContext,
    addresses: Addresses,
    operator_namespace: str,
    console_url: str | None,
    bundle: Path | None = None,
    *,
    propose_fixes: bool = False,
    show_configuration: bool = False,
) -> None:
    """Serve MCP until the client closes standard input."""
    try:
        require_installed("mcp", "mcp")
    except NotInstalled:
        advice = "install the extra: pip install 'incident-commander[mcp]'"
        raise CommandError("start the MCP server", "the MCP SDK is not installed", advice, ExitCode.USAGE) from None
    if bundle is not None:
        await create_bundle_server(bundle, show_configuration=show_configuration).run_stdio_async()
        return
    async with open_server(
        context,
        addresses,
        operator_namespace,
        console_url,
        propose_fixes=propose_fixes,
        show_configuration=show_configuration,
    ) as server:
        await server.run_stdio_async()


@asynccontextmanager
async def open_server(
    context: CommandContext,
    addresses: Addresses,
    operator_namespace: str,
    console_url: str | None,
    *,
    propose_fixes: bool = False,
    show_configuration: bool = False,
) -> AsyncIterator[MCPServer]:
    """Yield a server whose tools use the command's cluster connection."""
    from incident_commander.cli.investigate.mcp_tools import add_investigation_tools
    from incident_commander.gateway.mcp import Tools, create_server

    async def diagnose(namespace: str, target: str | None) -> dict[str, Any]:
        call_context = copy(context)  # Tool calls run concurrently.
        call_context.namespace = namespace
        return _build_report(*await gather_and_diagnose(call_context, target, addresses, operator_namespace))

    async def open_scope(namespace: str | None) -> Scope:
        return await open_cluster_scope(copy(context), sources, addresses, namespace or context.namespace)

    fixes = None
    if propose_fixes:
        fixes = FixTools(context.cluster, await context.username(), RealTimeClock(context.now), console_url)
        if warning := await fixes.describe_excess_permissions(context.namespace):
            create_console(stderr=True).print(styled(f"Warning: {warning}"), soft_wrap=True)
    async with open_prometheus(addresses) as metrics, open_traces(addresses) as traces:
        reader = Reader(context.cluster, context.now, operator_namespace, metrics)
        sources = Sources(
            context.cluster,
            metrics,
            find_log_store(),
            operator_namespace,
            traces,
            shows_configuration=propose_fixes or show_configuration,
        )
        tools = Tools(reader, diagnose, context.namespace, console_url)
        stale = asyncio.Event()
        server = create_server(tools, _describe_error, DiagnosisReport.model_json_schema(), fixes, stale.set)
        add_investigation_tools(server, open_scope, _describe_error, _SNAPSHOT_SECONDS, stale)
        yield server


def create_bundle_server(path: Path, *, show_configuration: bool = False) -> MCPServer:
    """Return a server whose tools read a bundle. Raises ``CommandError``."""
    from incident_commander.cli.investigate.mcp_tools import add_investigation_tools
    from incident_commander.gateway.mcp import build_server, present_diagnosis

    bundle = load_bundle(path)

    async def diagnose(
        namespace: str | None = None, target: str | None = None, verbose: bool = False
    ) -> dict[str, Any]:
        """Run the rule engine on the bundle, or on one target such as `deployment/web`.

        Returns causes with confidence, evidence and the next step. `verbose` adds the lists that `omitted` counts.
        """
        namespace = choose_namespace(bundle, namespace) if namespace else None
        ref = resolve_target(bundle, target, namespace, "diagnose")
        workup = await asyncio.to_thread(diagnose_bundle, bundle, target=ref, namespace=namespace)
        if ref is not None:
            require_known_target(bundle, workup.case.evidence, ref, "diagnose")
        return present_diagnosis(_build_report("bundle", workup), verbose=verbose)

    server = build_server([diagnose], _describe_error, DiagnosisReport.model_json_schema())
    add_investigation_tools(
        server, partial(open_bundle_scope, bundle, shows_configuration=show_configuration), _describe_error, math.inf
    )
    return server


def _build_report(subject: str, workup: Workup) -> dict[str, Any]:
    """Return a diagnosis report with the dates of cited Events, and a gap for the replicas that were not sampled."""
    report, evidence = build_document(report_of(subject, workup)).to_json(), workup.case.evidence
    ready = {fields.name(pod) for w in workup.case.workloads if w.namespace == evidence.namespace for pod in w.ready}
    if unread := sorted(ready - {log.pod for log in evidence.logs}):
        gap = f"no log lines were read from {len(unread)} of {len(ready)} ready pods, such as {unread[0]}"
        report["gaps"].append(f"{gap}; see summarise_logs")
    times = index_event_times(evidence)
    findings = (*report["hypotheses"], *report["suspicions"])
    for cited in (*report["clues"], *(cited for finding in findings for cited in finding["evidence"])):
        if at := times.get((cited["ref"], cited["value"])):
            cited["value"] += f" (last seen {at})"
    return report


def _describe_error(error: IncidentCommanderError) -> str:
    if isinstance(error, DecisionRefused):
        return f"{error.reason}: {error}; {error.advice}"
    return f"{error}; {explain(error, 'call the tool', 'incident-commander').advice}"
