"""``bundle``: capture evidence and write it to a directory."""

import errno
import secrets
import shlex
from collections.abc import Sequence
from dataclasses import replace
from importlib.metadata import version
from pathlib import Path

from incident_commander._adapters.clock import SystemClock
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.gather import Addresses, fetch_alerts, find_log_store, open_prometheus, open_traces
from incident_commander._cli.work.progress import show_progress
from incident_commander._cli.work.session import CommandContext, create_console
from incident_commander._core.ports import Object
from incident_commander._facts.bundles.capture import record_replicas_and_dns
from incident_commander._facts.bundles.recorder import RecordingCluster, RecordingMetrics
from incident_commander._facts.bundles.writer import Record, build_record, write_bundle
from incident_commander._facts.collect.gaps import Gap
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.collect.scope import CAPTURE_LIMITS, RECORDED
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.snapshot.citing import cite_log
from incident_commander._facts.snapshot.evidence import Log
from incident_commander._fixes.journal.memory import Memory
from incident_commander.api import kinds
from incident_commander.api.incident import AlertStatus, Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.statement import CitationKind
from incident_commander.errors import BundleError

_MAX_GAPS = 10
ADVICE = "list namespaces with `kubectl get namespaces` and select one with -n"


async def write(
    ctx: CommandContext, name: str | None, extra_namespaces: Sequence[str], directory: Path | None, addresses: Addresses
) -> ExitCode:
    """Write a bundle of the current namespace, or that of the Incident's target, plus ``extra_namespaces``.

    Exits with ``FORBIDDEN`` if pods cannot be read. If nothing can be read, no bundle is written.
    """
    incident: Object | None = None
    target: TargetRef | None = None
    namespace = ctx.namespace
    if name is not None:
        incident, parsed = await ctx.incident(name)
        target = parsed.spec.target_ref
        namespace = (target.namespace if target is not None else None) or namespace
    namespaces = list(dict.fromkeys([namespace, *extra_namespaces]))
    now = ctx.now()
    path = directory or Path(f"{name or namespace}-{now:%Y%m%dT%H%M%SZ}")
    ctx.set_operation(f"write the bundle {path}")
    for requested in namespaces:
        await ctx.namespace_must_exist(requested, ADVICE)
    if path.exists() or path.is_symlink():
        raise ctx.build_error("the path already exists", "choose another directory with -o")
    with show_progress(create_console(stderr=True), f"querying {addresses.describe_sources()}, then writing {path}"):
        record = await _capture(ctx, namespaces, target, incident, addresses)
        refusal = (
            next((gap for gap in record.gaps if Gap.of(gap).is_forbidden), "")
            if kinds.POD not in record.objects
            else ""
        )
        if refusal and not any(objects for kind, objects in record.objects.items() if kind != kinds.INCIDENT):
            advice = "request read access to the namespace, or use another --context; nothing was written"
            raise CommandError(ctx.operation, f"all reads were denied: {refusal}", advice, ExitCode.FORBIDDEN)
        try:
            write_bundle(path, record, Redactor(secrets.token_bytes(32)))
        except BundleError as error:
            raise ctx.build_error(str(error), _suggest_output_fix(error, path)) from error
    _print_summary(ctx, path, record)
    return ExitCode.FORBIDDEN if refusal else ExitCode.DONE


def _suggest_output_fix(error: BundleError, path: Path) -> str:
    cause = error.__cause__
    if isinstance(cause, OSError) and cause.errno in (errno.ENOSPC, errno.EDQUOT):
        parent = shlex.quote(str(path.parent.absolute()))
        return f"the disk or quota for {parent} is full (`df -h {parent}`): free space, or choose another disk with -o"
    return "choose another directory with -o"


async def _capture(
    ctx: CommandContext,
    namespaces: Sequence[str],
    target: TargetRef | None,
    incident: Object | None,
    addresses: Addresses,
) -> Record:
    """Collect the namespaces' objects, logs, metrics, alerts and change history for a bundle."""
    cluster, parsed = RecordingCluster(ctx.cluster), Incident.model_validate(incident) if incident else None
    active = await fetch_alerts(addresses, *namespaces)
    async with open_prometheus(addresses) as client, open_traces(addresses) as traces:
        metrics = RecordingMetrics(client) if client is not None else None
        # Capture whole namespaces, so that any target can be diagnosed later, and what the Incident's agents read.
        subjects = [*([(target, namespaces[0])] if target else ()), *((None, name) for name in namespaces)]
        captures = [
            await gather(
                subject,
                cluster=cluster,
                metrics=metrics,
                clock=SystemClock(),
                namespace=namespace,
                scope=RECORDED,
                limits=CAPTURE_LIMITS,
                traces=None if subject else traces,
                log_store=find_log_store(),
                alerts=active.alerts,
                measured_alerts=parsed.spec.alerts if parsed and subject else (),
                history=None if subject else Memory(ctx.cluster, ctx.now, OPERATOR_NAMESPACE),
            )
            for subject, namespace in subjects
        ]
    if metrics is not None:
        symptoms = {(s.fingerprint, s.promql, str(s.labels)): s for evidence in captures for s in evidence.symptoms}
        metrics.record_symptoms(list(symptoms.values()))
    gaps = [*(gap for evidence in captures for gap in evidence.gaps), *active.gaps]
    gaps += await record_replicas_and_dns(cluster, namespaces, SystemClock())
    gaps += _list_missing_logs(parsed, cluster) if parsed else ()
    # The Incident's alerts may lack a namespace label, and they record the target that the gateway resolved.
    own = {a.fingerprint: a.to_json() for a in (parsed.spec.alerts if parsed else ()) if a.status is AlertStatus.FIRING}
    alerts = [*own.values(), *(alert for alert in active.response or () if alert.get("fingerprint") not in own)]
    record = build_record(
        cluster,
        metrics,
        captured_at=captures[0].captured_at,
        namespaces=namespaces,
        source=f"incident-commander {version('incident-commander')}",
        target=target,
        alerts=alerts or active.response,
        spans=[span for evidence in captures for span in evidence.spans],
        versions=[version for evidence in captures for version in evidence.versions],
        gaps=list(dict.fromkeys(gaps)),
        partial=sorted({resource for evidence in captures for resource in evidence.partial}),
    )
    return record if incident is None else replace(record, objects={**record.objects, kinds.INCIDENT: [incident]})


def _list_missing_logs(incident: Incident, cluster: RecordingCluster) -> list[str]:
    """Describe the logs that the Incident cites and the bundle lacks, usually because their pods are gone."""
    captured = {cite_log(Log(r.namespace, r.pod, r.container, r.previous, ()), "").ref for r in cluster.logs_read}
    cited = {c.ref for h in incident.status.hypotheses for c in h.evidence if c.kind is CitationKind.LOG}
    return [f"the log of {ref}, which the Incident cites, was not captured" for ref in sorted(cited - captured)]


def _print_summary(ctx: CommandContext, path: Path, record: Record) -> None:
    objects = sum(len(items) for items in record.objects.values())
    series = sum(len(items) for items in record.series.values())
    counts = f"{objects} objects, {len(record.logs)} logs, {series} series, {len(record.alerts or [])} alerts"
    ctx.out.print(styled(f"{path}: {counts}."))
    for gap in record.gaps[:_MAX_GAPS]:
        ctx.out.print(styled(f"missing evidence: {gap}", "yellow"))
    if len(record.gaps) > _MAX_GAPS:
        ctx.out.print(styled(f"and {len(record.gaps) - _MAX_GAPS} more, in bundle.json", "yellow"))
    ctx.out.print(styled("Known secret patterns were redacted. Review the bundle before sharing it."))
    ctx.print_command("Diagnose it", f"incident-commander diagnose bundle {shlex.quote(str(path))}")
