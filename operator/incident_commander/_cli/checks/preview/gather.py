"""Read a namespace once, and preview the outages of each of its workloads."""

from collections import defaultdict
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import partial
from typing import Any, cast

from incident_agents._diagnosis.case import Case
from incident_agents._voters.rulebook import Rulebook
from incident_commander._cli.checks.detection import may_judge_releases
from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.inputs import find_env_value, read
from incident_commander._cli.checks.preview.coverage import Coverage, Subjects, read_coverage
from incident_commander._cli.checks.preview.declarations import DeclarationSummary, summarise_declaration
from incident_commander._cli.checks.preview.dependencies import (
    DependencySummary,
    assess_dependencies,
    read_dependency_evidence,
    summarise_dependencies,
)
from incident_commander._cli.checks.preview.deploy_accounts import describe_account
from incident_commander._cli.checks.preview.outages import OUTAGES
from incident_commander._cli.checks.preview.prediction import Observations, Prediction, Response, predict
from incident_commander._cli.checks.preview.queues import QueueCoverage, read_queue_coverage
from incident_commander._cli.checks.preview.reconcilers import explain_unpausable
from incident_commander._cli.checks.preview.request_metrics import RequestCoverage, read_request_coverage
from incident_commander._cli.checks.preview.secret_history import (
    CachedMetrics,
    explain_secret_gap,
    list_untracked_secrets,
)
from incident_commander._cli.checks.prometheus import PrometheusReader
from incident_commander._core.ports import Cluster
from incident_commander._facts.collect.gaps import format_names
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.intake.subjects.index import ClusterIndex
from incident_commander._facts.intake.subjects.summaries import Key
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.namespace_groups import read_group_namespaces
from incident_commander._facts.kube.ownership import get_helm_release
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.metrics.queues.discovery import read_queue_objects
from incident_commander._facts.metrics.requests.discovery import read_objects
from incident_commander._facts.metrics.symptoms.tenancy import ADDRESSED_KINDS
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._facts.workloads.deploy_account import find_deploy_account
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.guards.blockers import describe_blocker
from incident_commander._fixes.guards.breaker import parse_breaker
from incident_commander._fixes.guards.stored.attempts import read_stored_attempts
from incident_commander._fixes.guards.stored.policies import read_policies
from incident_commander._fixes.journal.memory import Memory
from incident_commander._fixes.planning.policy import is_detection_enabled
from incident_commander._fixes.planning.runbooks import builtin_runbooks, parse_runbooks
from incident_commander._processes.scanner.detection.rollbacks import has_canary_analysis
from incident_commander.api import kinds
from incident_commander.api.detection import DetectedFailure
from incident_commander.api.incident import Alert, AlertStatus, Incident, IncidentSpec
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import ObjectMeta
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import Mode
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Severity
from incident_commander.errors import Forbidden, NotFound

WORKLOAD_KINDS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.ROLLOUT)


@dataclass(frozen=True, slots=True)
class WorkloadPreview:
    """A workload under one policy. ``severities`` is empty if all have that policy; ``alerts`` is None if unknown."""

    kind: str
    name: str
    severities: Sequence[Severity]
    policy: str
    mode: Mode
    outages: Mapping[str, Prediction]
    alerts: Sequence[str] | None = None
    requests: RequestCoverage | None = None
    queues: QueueCoverage | None = None
    dependencies: Sequence[DependencySummary] = ()
    declaration: DeclarationSummary | None = None
    secrets: str = ""
    """Why its Secrets keep fixes from being automatic, if they do."""
    helm: str = ""
    """How its Helm release is rolled back, if it names a lent account."""
    git_ops: str = ""
    """Why its reconciler cannot be paused, if it has one."""


@dataclass(slots=True)
class Preview:
    """A namespace's workloads, and warnings about what is missing from the preview."""

    namespace: str
    workloads: list[WorkloadPreview] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)


class _CachedReads:
    """The reading methods of a ``Cluster``. Each workload needs the same lists, and an unserved kind is empty."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster, self.offers = cluster, cluster.offers
        self._results: dict[object, Any] = {}

    async def get(self, kind: Kind, namespace: str | None, name: str) -> Any:
        if (key := (kind, namespace, name)) not in self._results:
            self._results[key] = await self._cluster.get(*key)
        return self._results[key]

    async def list(self, kind: Kind, namespace: str | None = None, **selectors: str | None) -> Any:
        if (key := (kind, namespace, tuple(filter(None, selectors.values())))) not in self._results:
            objects = await self._cluster.list(kind, namespace, **selectors) if await self.offers(kind) else []
            self._results[key] = objects
            self._results.update(((kind, namespace, fields.name(obj)), obj) for obj in objects)
        return [*self._results[key]]


async def preview_namespace(
    live: Cluster, facts: Facts, namespace: str, prometheus: PrometheusReader | Unread
) -> Preview:
    """Preview every workload. Raises ``ClusterError`` if the policies or the namespace's objects are unreadable."""
    cluster, preview = cast(Cluster, _CachedReads(live)), Preview(namespace)
    rulebook = await _read_rulebook(cluster, facts, preview)
    stored, _ = parse_runbooks(await cluster.list(kinds.RUNBOOK))
    runbooks = list({runbook.metadata.name: runbook for runbook in (*builtin_runbooks(), *stored)}.values())
    situations = await _read_situations(cluster, rulebook, preview)
    coverage = await _read_coverage(cluster, prometheus, situations, preview)
    requests = await _read_requests(cluster, prometheus, situations, preview)
    queues = await _read_queues(cluster, prometheus, situations, preview)
    evidence = await read_dependency_evidence(cluster, prometheus, namespace, rulebook.now, preview.warnings)
    dependencies, case = summarise_dependencies(evidence), Case(evidence, None, rulebook.now)
    metrics, secrets = await _read_secret_gaps(prometheus, situations, rulebook.now, preview)
    deployments = facts.list_objects(kinds.DEPLOYMENT)
    may_detect = isinstance(deployments, Unread) or "detector" in map(fields.name, deployments)
    workloads = [situation.target for situation in situations.values()]
    accounts = {key: find_deploy_account(s.target, s.namespace) for key, s in situations.items()}
    helm = {name: await describe_account(live, facts, namespace, name) for name in {*accounts.values()} if name}
    for key, situation in situations.items():
        alerts = sorted(coverage.rules[key]) if coverage and (coverage.rules[key] or not coverage.unevaluated) else None
        is_missed = alerts == [] and not (may_detect and is_detection_enabled(situation.target, rulebook.policies))
        if (
            alerts is not None
            and may_judge_releases(facts)
            and is_detection_enabled(situation.target, rulebook.policies)
            and key in requests
            and requests[key].sources
            and not has_canary_analysis(situation.target, workloads)
        ):
            alerts.append(DetectedFailure.REGRESSION.value)  # It does not cover the previewed outages, which crash.
        observed = Observations(assess_dependencies(case, build_target_ref(situation.target)), metrics)
        async for entry in _preview_workload(situation, rulebook, runbooks, observed):
            outages = {name: _mark_missed(p) if is_missed else p for name, p in entry.outages.items()}
            preview.workloads.append(
                replace(
                    entry,
                    alerts=alerts,
                    outages=outages,
                    requests=requests.get(key),
                    queues=queues.get(key),
                    dependencies=dependencies.get(reference(situation.target), ()),
                    declaration=summarise_declaration(situation),
                    secrets=secrets.get(key, ""),
                    git_ops=await explain_unpausable(live, facts, situation.target),
                    helm=helm.get(accounts[key] or "", "") if get_helm_release(situation.target) else "",
                )
            )
    return preview


def _mark_missed(prediction: Prediction) -> Prediction:
    blocker = describe_blocker("NoIncident", "no alerting rule covers the workload")
    return replace(prediction, response=Response.NO_ALERT, blockers=[blocker, *prediction.blockers])


async def _preview_workload(
    situation: Situation, base: Rulebook, runbooks: Sequence[Runbook], observed: Observations
) -> AsyncIterator[WorkloadPreview]:
    """Yield one entry for each policy that some severity selects."""
    ref, by_policy = build_target_ref(situation.target), defaultdict(list)
    alert = Alert(fingerprint="preview", status=AlertStatus.FIRING, labels={"alertname": "Preview"}, starts_at=base.now)
    for severity in Severity:
        spec = IncidentSpec(severity=severity, target_ref=ref, alerts=[alert])
        incident = base.incident.model_copy(update={"spec": spec})
        rulebook = replace(base, incident=incident, situations={str(ref): situation})
        by_policy[rulebook.policy.metadata.name if rulebook.policy else ""].append(rulebook)
    for policy, rulebooks in by_policy.items():
        severities = [entry.incident.spec.severity for entry in rulebooks] if len(by_policy) > 1 else []
        results = {o.name: await predict(o, situation, rulebooks[0], runbooks, observed) for o in OUTAGES}
        outages = {name: result for name, result in results.items() if result}
        yield WorkloadPreview(ref.kind, ref.name, severities, policy, rulebooks[0].mode, outages)


async def _read_rulebook(cluster: Cluster, facts: Facts, preview: Preview) -> Rulebook:
    deployments, namespace = facts.list_objects(kinds.DEPLOYMENT), preview.namespace
    disabled = (find_env_value(deployments, "INCIDENT_COMMANDER_DISABLED_ACTIONS") or "").replace(",", " ").split()
    if isinstance(facts.breaker, Unread) or isinstance(deployments, Unread):
        preview.warnings.append(
            f"cannot read namespace {facts.namespace}: an emergency stop, earlier attempts or disabled actions "
            "may also block a fix"
        )
    return Rulebook(
        now=facts.server_time or facts.now,
        incident=Incident(metadata=ObjectMeta(name="preview", namespace=namespace, uid="preview"), spec=IncidentSpec()),
        situations={},
        policies=await read_policies(cluster),
        namespaces={namespace: await cluster.get(kinds.NAMESPACE, None, namespace)},
        history=await read_stored_attempts(cluster, facts.namespace) or (),
        breaker=parse_breaker({} if isinstance(facts.breaker, Unread) else facts.breaker),
        operator_namespace=facts.namespace,
        disabled_actions=[action for action in ActionName if action in disabled],
    )


async def _read_situations(cluster: Cluster, rulebook: Rulebook, preview: Preview) -> dict[Key, Situation]:
    situations, skipped, namespace = {}, [], rulebook.namespaces[preview.namespace]
    journal = Memory(cluster, lambda: rulebook.now, rulebook.operator_namespace)
    with_config = ActionName.REVERT_CHANGE not in rulebook.disabled_actions
    for kind in (*WORKLOAD_KINDS, kinds.CRON_JOB):
        for workload in await cluster.list(kind, preview.namespace):
            ref = build_target_ref(workload)
            if kind == kinds.CRON_JOB or not desired_pods(workload):
                skipped.append(f"{ref.kind}/{ref.name}")
                continue
            with suppress(NotFound):
                situation = await read_situation(cluster, ref, journal, with_config=with_config)
                situations[Key(kind, preview.namespace, ref.name)] = replace(situation, namespace=namespace)
    if skipped:
        preview.warnings.append(f"skipped CronJobs and workloads without replicas: {format_names(skipped, 8)}")
    return situations


async def _read_secret_gaps(
    prometheus: PrometheusReader | Unread, situations: Mapping[Key, Situation], now: datetime, preview: Preview
) -> tuple[CachedMetrics | None, dict[Key, str]]:
    """Return the source of the Secrets' versions if it responds, and the problem of each workload that reads some."""
    readers = {key: names for key, situation in situations.items() if (names := list_untracked_secrets(situation))}
    if not readers:
        return None, {}
    if isinstance(prometheus, Unread):
        failure = prometheus
    else:
        metrics = CachedMetrics(prometheus)
        gaps = {key: await explain_secret_gap(metrics, situations[key], names, now) for key, names in readers.items()}
        if metrics.failure is None:
            return metrics, gaps
        failure = metrics.failure
    preview.warnings.append(f"the history of Secrets is unknown: {failure.message}")
    unknown = "it reads Secrets, so a fix that starts pods will ask if the operator cannot read Prometheus either"
    return None, dict.fromkeys(readers, unknown)


async def _read_coverage(
    cluster: Cluster, prometheus: PrometheusReader | Unread, situations: Mapping[Key, Situation], preview: Preview
) -> Coverage | None:
    result: Coverage | Unread
    if isinstance(prometheus, Unread):
        result = prometheus
    else:
        result = await read(
            partial(read_coverage, prometheus, await _read_subjects(cluster, preview.namespace, situations))
        )
    if isinstance(result, Unread):
        preview.warnings.append(f"alert coverage is unknown: {result.message}")
        return None
    if result.unevaluated:
        preview.warnings.append(f"could not evaluate these rules: {format_names(sorted(result.unevaluated), 8)}")
    return result


async def _read_requests(
    cluster: Cluster, prometheus: PrometheusReader | Unread, situations: Mapping[Key, Situation], preview: Preview
) -> dict[Key, RequestCoverage]:
    result: list[RequestCoverage] | Unread
    if isinstance(prometheus, Unread):
        result = prometheus
    else:
        workloads, objects = [s.target for s in situations.values()], await read_objects(cluster, preview.namespace)
        result = await read(partial(read_request_coverage, prometheus, workloads, objects))
    if isinstance(result, Unread):
        preview.warnings.append(f"request metrics are unknown: {result.message}")
        return {}
    return dict(zip(situations, result, strict=True))


async def _read_queues(
    cluster: Cluster, prometheus: PrometheusReader | Unread, situations: Mapping[Key, Situation], preview: Preview
) -> dict[Key, QueueCoverage | None]:
    if isinstance(prometheus, Unread):
        return {}  # The warning about request metrics has the reason.
    workloads, objects = [s.target for s in situations.values()], await read_queue_objects(cluster, preview.namespace)
    group = await read_group_namespaces(cluster, preview.namespace)
    result = await read(partial(read_queue_coverage, prometheus, workloads, objects, group))
    if isinstance(result, Unread):
        preview.warnings.append(f"queue metrics are unknown: {result.message}")
        return {}
    return dict(zip(situations, result, strict=True))


async def _read_subjects(cluster: Cluster, namespace: str, situations: Mapping[Key, Situation]) -> Subjects:
    """Index the whole cluster if permitted, because a name in two namespaces gives an alert no target."""
    index, owners, addresses = ClusterIndex(), defaultdict(set), {}
    for kind in (*WORKLOAD_KINDS, *ADDRESSED_KINDS):
        for scope in (None, namespace):
            with suppress(Forbidden):
                for obj in await cluster.list(kind, scope):
                    index.add(kind, obj)
                break
    for key, situation in situations.items():
        pods = situation.related[kinds.POD.resource]
        for obj in (situation.target, *pods, *situation.related.get(kinds.HORIZONTAL_POD_AUTOSCALER.resource, ())):
            owners[obj["kind"], fields.name(obj)].add(key)
        for pod in pods:
            if not fields.flag(pod, "spec", "hostNetwork"):
                addresses[fields.text(pod, "status", "podIP")] = Key(kinds.POD, namespace, fields.name(pod))
            for volume in fields.items(pod, "spec", "volumes"):
                owners["PersistentVolumeClaim", fields.text(volume, "persistentVolumeClaim", "claimName")].add(key)
    return Subjects(namespace, index, owners, addresses)
