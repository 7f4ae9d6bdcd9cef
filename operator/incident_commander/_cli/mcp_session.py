"""Connect the MCP server to the kubeconfig's cluster or to a bundle."""

import asyncio
import math
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

lazy from mcp.server import MCPServer

from incident_agents._diagnosis.engine import Workup
from incident_agents._diagnosis.report.document import DiagnosisReport, build_document
from incident_agents._diagnosis.report.report import report_of
from incident_agents._investigation.scope import Scope, Sources
from incident_agents._investigation.tools.analysis import index_event_times
from incident_commander._adapters.options import NotInstalled, require_installed
from incident_commander._cli.diagnose.requested_target import require_known_target, resolve_target
from incident_commander._cli.diagnose.work import diagnose_bundle, gather_and_diagnose
from incident_commander._cli.investigate.scopes import (
    choose_namespace,
    load_bundle,
    open_bundle_scope,
    open_cluster_scope,
)
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.failure import CommandError, ExitCode, explain
from incident_commander._cli.work.gather import Addresses, open_sources
from incident_commander._cli.work.session import CommandContext, create_console
from incident_commander._facts.kube import fields
from incident_commander._processes.console.rest.reader import Reader
from incident_commander._processes.user_requests.errors import DecisionRefused
from incident_commander._processes.user_requests.fix_proposals.client import RealTimeClock
from incident_commander._processes.user_requests.fix_proposals.tools import FixTools
from incident_commander.api import kinds
from incident_commander.errors import ClusterError, Forbidden, IncidentCommanderError, NotFound
lazy from incident_commander._cli.investigate.mcp_tools import add_investigation_tools
lazy from incident_commander._processes.console.mcp import Tools, build_server, create_server, present_diagnosis

_SNAPSHOT_SECONDS = 30
_RENEW_CREDENTIALS = (
    "the API server rejects the kubeconfig's credentials, which may have expired; renew them with `kubectl create "
    "token` and `kubectl config set-credentials`, or log in again, and restart this server; see `incident-commander "
    "docs mcp`"
)


@dataclass(frozen=True, slots=True)
class ToolOptions:
    """Which tools a server has, and what their results show."""

    console_url: str | None = None
    propose_fixes: bool = False
    show_configuration: bool = False
    core_tools: bool = False

    @property
    def shows_configuration(self) -> bool:
        """Whether settings are shown unless they may be credentials. A fix cannot be written without them."""
        return self.propose_fixes or self.show_configuration


def require_sdk() -> None:
    """Raise ``CommandError`` unless the MCP SDK is installed."""
    try:
        require_installed("mcp", "mcp")
    except NotInstalled:
        advice = "install the extra: pip install 'incident-commander[mcp]'"
        raise CommandError("start the MCP server", "the MCP SDK is not installed", advice, ExitCode.USAGE) from None


async def serve_stdio(
    context: CommandContext,
    addresses: Addresses,
    operator_namespace: str,
    console_url: str | None,
    bundle: Path | None = None,
    *,
    propose_fixes: bool = False,
    show_configuration: bool = False,
    core_tools: bool = False,
) -> None:
    """Serve MCP until the client closes standard input."""
    require_sdk()
    if bundle is not None:
        server = create_bundle_server(bundle, show_configuration=show_configuration, core_tools=core_tools)
        await server.run_stdio_async()
        return
    async with open_server(
        context,
        addresses,
        operator_namespace,
        console_url,
        propose_fixes=propose_fixes,
        show_configuration=show_configuration,
        core_tools=core_tools,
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
    core_tools: bool = False,
) -> AsyncIterator[MCPServer]:
    """Yield a server whose tools use the command's cluster connection."""
    options, fixes, refusal = ToolOptions(console_url, propose_fixes, show_configuration, core_tools), None, ""
    if propose_fixes:
        try:
            author = await context.username()
        except Forbidden as error:
            if error.status != 401:
                raise
            # Clients hide the output of a server that exits, so it starts and reports the problem in each result.
            author, refusal = "", _RENEW_CREDENTIALS
        fixes = FixTools(context.cluster, author, RealTimeClock(context.now), console_url)
        if warning := refusal or await fixes.describe_excess_permissions(context.namespace):
            create_console(stderr=True).print(styled(f"Warning: {warning}"), soft_wrap=True)
    async with open_sources(context.cluster, addresses, operator_namespace) as opened:
        sources = replace(opened, shows_configuration=options.shows_configuration)
        yield assemble_server(context, lambda _: sources, addresses, options, fixes, _is_still_authenticated, refusal)


async def _is_still_authenticated(scope: Scope) -> bool:
    """Return False after a 401, so that a new snapshot reports the expired credentials instead of gaps."""
    try:
        await scope.sources.cluster.get(kinds.NAMESPACE, None, scope.namespace)
    except ClusterError as error:
        return error.status != 401
    return True


def assemble_server(
    context: CommandContext,
    get_sources: Callable[[str], Sources],
    addresses: Addresses,
    options: ToolOptions,
    fixes: FixTools | None,
    may_reuse: Callable[[Scope], Awaitable[bool]],
    refusal: str = "",
) -> MCPServer:
    """Return a server for a live cluster. Its tools read a namespace only through ``get_sources``."""

    async def diagnose(namespace: str, target: str | None) -> dict[str, Any]:
        sources = get_sources(namespace)
        call_context = context.with_cluster(sources.cluster, namespace)  # Tool calls run concurrently.
        workup = await gather_and_diagnose(call_context, target, addresses, sources.operator_namespace, (), sources)
        return _build_report(*workup)

    async def open_scope(namespace: str | None) -> Scope:
        sources = get_sources(namespace := namespace or context.namespace)
        return await open_cluster_scope(context.with_cluster(sources.cluster, namespace), sources, addresses, namespace)

    home, stale = get_sources(context.namespace), asyncio.Event()
    reader = Reader(home.cluster, context.now, home.operator_namespace, home.metrics)
    tools, schema = Tools(reader, diagnose, context.namespace, options.console_url), DiagnosisReport.model_json_schema()
    server = create_server(
        tools, _describe_error, schema, fixes, stale.set, is_core=options.core_tools, refusal=refusal
    )
    add_investigation_tools(server, open_scope, _describe_error, _SNAPSHOT_SECONDS, stale, may_reuse)
    return server


def create_bundle_server(path: Path, *, show_configuration: bool = False, core_tools: bool = False) -> MCPServer:
    """Return a server whose tools read a bundle. Raises ``CommandError``."""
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

    server = build_server([diagnose], _describe_error, DiagnosisReport.model_json_schema(), is_core=core_tools)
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
    if isinstance(error, Forbidden):
        return (
            _RENEW_CREDENTIALS if error.status == 401 else f"{error}; check the namespace, or request this permission"
        )
    if isinstance(error, NotFound) and '" not found' in str(error):  # Otherwise the CRD is missing.
        return f"{error}; check the name and the namespace"
    if isinstance(error, DecisionRefused):
        return f"{error.reason}: {error}; {error.advice}"
    return f"{error}; {explain(error, 'call the tool', 'incident-commander').advice}"
