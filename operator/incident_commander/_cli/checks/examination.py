"""Run doctor's three parts: the checks, discovery before installation, and the outage preview of a namespace."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import partial

from incident_commander._adapters.kubernetes.service_proxy import ServiceClient
from incident_commander._cli.checks import cluster_checks, inhibition, monitoring_checks, series
from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, Verdict, ok
from incident_commander._cli.checks.gather import gather_cluster_facts
from incident_commander._cli.checks.gitops import WorkloadChecks, read_workload_checks
from incident_commander._cli.checks.inputs import DoctorOptions, advise_on_unreachable, read
from incident_commander._cli.checks.monitoring import add_monitoring_facts, choose_prometheus_access
from incident_commander._cli.checks.preview.gather import WORKLOAD_KINDS, Preview, preview_namespace
from incident_commander._cli.checks.prometheus import PrometheusReader
from incident_commander._cli.checks.setup.discovery import discover_stack
from incident_commander._cli.checks.setup.values import Setup, build_setup
from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander.api import kinds
from incident_commander.api.names import OPERATOR_NAMESPACE

_OPERATOR_LABEL = "app.kubernetes.io/name=incident-commander"


@dataclass(frozen=True, slots=True)
class Examination:
    """Everything that doctor read. ``setup`` is None if the operator is installed."""

    facts: Facts
    setup: Setup | None = None
    preview: Preview | Unread | None = None
    write_back: WorkloadChecks | Unread = field(default_factory=dict)


async def examine_cluster(
    cluster: Cluster, web: ServiceClient, now: Callable[[], datetime], wanted: DoctorOptions
) -> Examination:
    """Read the cluster. Raises ``ClusterError`` if the API server is unavailable."""
    wanted = await _interpret_namespace(cluster, wanted)
    facts, setup = await gather_cluster_facts(cluster, web, now, wanted), None
    if not facts.installed:
        wanted = replace(wanted, prometheus_url=wanted.prometheus_url or wanted.environment_prometheus_url)
        stack = await discover_stack(cluster, web, wanted)
        setup = build_setup(stack, facts.get_operator_namespace(), wanted.image, wanted.preset)
        facts = replace(facts, cluster_labels=stack.cluster_labels)
        if stack.prometheus is not None and not wanted.prometheus_url:
            wanted = replace(wanted, prometheus_url=stack.prometheus.url, access=None)
        if stack.alertmanager is not None and not wanted.alertmanager_url:
            wanted = replace(wanted, alertmanager_url=stack.alertmanager.url)
    facts = await add_monitoring_facts(facts, cluster, web, wanted)
    if not wanted.workload_namespace:
        return Examination(facts, setup)
    prometheus: PrometheusReader | Unread = Unread("no Prometheus is reachable; pass --prometheus-url")
    if facts.prometheus and not isinstance(facts.metrics.get("reachable"), Unread):
        access = await choose_prometheus_access(cluster, facts, wanted, facts.prometheus)
        prometheus = PrometheusReader(web, facts.prometheus, access, facts.cluster_labels)
    return Examination(
        facts,
        setup,
        await read(partial(preview_namespace, cluster, facts, wanted.workload_namespace, prometheus)),
        await read(partial(read_workload_checks, cluster, facts, wanted.workload_namespace)),
    )


async def _interpret_namespace(cluster: Cluster, wanted: DoctorOptions) -> DoctorOptions:
    """Treat ``-n`` as the operator's namespace, unless it has workloads and the operator does not run there."""

    async def list_objects(kind: kinds.Kind, namespace: str | None, labels: str | None = None) -> list[Object]:
        objects = await read(partial(cluster.list, kind, namespace, labels=labels))
        return [] if isinstance(objects, Unread) else objects

    if wanted.workload_namespace is not None or wanted.namespace == OPERATOR_NAMESPACE or wanted.values_file:
        return wanted
    leases = set(map(fields.name, await list_objects(kinds.LEASE, wanted.namespace)))
    if leases >= {"coordinator", "executor"} or await list_objects(kinds.DEPLOYMENT, wanted.namespace, _OPERATOR_LABEL):
        return wanted
    for kind in WORKLOAD_KINDS:
        if await list_objects(kind, wanted.namespace):
            homes = set(map(fields.namespace, await list_objects(kinds.DEPLOYMENT, None, _OPERATOR_LABEL)))
            home = homes.pop() if len(homes) == 1 else OPERATOR_NAMESPACE
            return replace(wanted, namespace=home, workload_namespace=wanted.namespace)
    return wanted


def check_before_installation(facts: Facts, setup: Setup, wanted: DoctorOptions) -> list[Finding]:
    """Check the prerequisites, omitting what the values take care of. Only servers that the user named can fail."""
    if "prometheusIngress" in setup.values.get("networkPolicies", {}):
        facts = replace(facts, prometheus_network=None)
    prometheus = [*monitoring_checks.check_prometheus(facts), *series.check_series(facts)]
    alertmanager = list(_check_alertmanager(facts, setup))
    return [
        *(finding for check in (*cluster_checks.CHECKS, monitoring_checks.check_token) for finding in check(facts)),
        *setup.findings,
        *(prometheus if wanted.prometheus_url else _downgrade(prometheus)),
        *(alertmanager if wanted.alertmanager_url else _downgrade(alertmanager)),
        *monitoring_checks.check_alert_links(facts),
        *inhibition.check_inhibition(facts),
    ]


def _check_alertmanager(facts: Facts, setup: Setup) -> Iterator[Finding]:
    if "alertPolling" not in setup.values:
        yield from monitoring_checks.check_alertmanager(facts)
    elif isinstance(facts.alertmanager, Unread):
        retry = "pods may still reach it: run doctor again after installation"
        advice = advise_on_unreachable(facts.alertmanager, "--alertmanager-url", retry)
        yield Finding(Verdict.UNKNOWN, "Alertmanager", f"unreachable from here: {facts.alertmanager.message}", advice)
    else:
        yield ok("Alertmanager", "is reachable; polling needs no route")


def _downgrade(findings: Sequence[Finding]) -> list[Finding]:
    return [replace(f, verdict=Verdict.WARN) if f.verdict in (Verdict.FAIL, Verdict.UNKNOWN) else f for f in findings]
