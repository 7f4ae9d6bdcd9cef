"""Open an investigation's scope on a bundle or on the command's cluster."""

import asyncio
from dataclasses import replace
from pathlib import Path

from incident_agents._investigation.scope import Scope, Sources, build_scope, open_live_scope
from incident_agents._investigation.tools.metrics import is_in_namespace
from incident_commander._adapters.clock import SystemClock
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.gather import Addresses, fetch_alerts
from incident_commander._cli.work.session import CommandContext
from incident_commander._core.ports import Series
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.cluster import BundleCluster
from incident_commander._facts.bundles.dump.loader import open_bundle
from incident_commander._facts.bundles.replay import read_evidence
from incident_commander._facts.redaction.tenancy import SHARED_NAMESPACES
from incident_commander.api.incident import Incident
from incident_commander.errors import BundleError
from incident_rehearsal._simulator.prometheus.recorded import RecordedPrometheus


def load_bundle(path: Path) -> Bundle:
    """Open a bundle or dump. Raises ``CommandError``."""
    try:
        return open_bundle(path, None)
    except BundleError as error:
        advice = "specify a folder, tar or zip; see `bundle --help` to create one"
        raise CommandError(f"read the bundle {path}", str(error), advice, ExitCode.NOT_FOUND) from None


def choose_namespace(bundle: Bundle, requested: str | None) -> str:
    """Return the requested namespace, or the bundle's only application namespace. Raises ``CommandError``."""
    known = bundle.captured_namespaces | bundle.namespaces
    if requested and requested in known:
        return requested
    candidates = (bundle.captured_namespaces or known) - SHARED_NAMESPACES or known
    if not requested and len(candidates) == 1:
        return next(iter(candidates))
    problem = f"the bundle has no namespace {requested}" if requested else "the bundle has no single namespace"
    raise CommandError("choose a namespace", problem, f"select one of: {', '.join(sorted(known))}", ExitCode.USAGE)


async def open_bundle_scope(bundle: Bundle, requested: str | None, *, shows_configuration: bool = False) -> Scope:
    """Return the scope of one of a bundle's namespaces, as of its capture time."""
    namespace = choose_namespace(bundle, requested)
    evidence = await asyncio.to_thread(read_evidence, bundle, namespace=namespace)
    recorded = [
        Series({"__name__": name, **series.labels, "namespace": namespace}, series.points)
        for name, group in evidence.series.items()
        for series in group
        if is_in_namespace(series, namespace)
    ]
    is_partial = bundle.captured_namespaces and namespace not in bundle.captured_namespaces
    sources = Sources(
        BundleCluster(bundle),
        RecordedPrometheus(recorded) if recorded else None,
        has_asker=True,
        shows_configuration=shows_configuration,
        caveat=f"the bundle has only part of {namespace}, so a missing object may exist" if is_partial else "",
    )
    return await build_scope(sources, evidence, namespace)


async def open_cluster_scope(
    context: CommandContext, sources: Sources, addresses: Addresses, namespace: str, incident: Incident | None = None
) -> Scope:
    """Return the scope of a live namespace, read with the kubeconfig's permissions."""
    await context.namespace_must_exist(namespace, "list namespaces with `kubectl get namespaces`")
    active = await fetch_alerts(addresses, namespace)
    return await open_live_scope(replace(sources, has_asker=True), SystemClock(), namespace, incident, active.alerts)
