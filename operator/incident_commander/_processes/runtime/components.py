"""Functions that add each component to a process. Imports are lazy, because unused code costs tens of MiB."""

import asyncio
import contextlib
import socket
from datetime import timedelta
from functools import partial
from pathlib import Path

from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._adapters.kubernetes.recent import COORDINATOR_CACHED_KINDS, LIST_CACHE_SECONDS
from incident_commander._adapters.telemetry.gauges import AgentGauges, BreakerGauge
from incident_commander._adapters.telemetry.predictions import PredictionGauge
from incident_commander._core.consensus.keys import SigningKey
from incident_commander._core.ports import ChangeHistory, Cluster
from incident_commander._facts.collect.scope import DEFAULT_LIMITS
from incident_commander._facts.snapshot.evidence import RunRecords
from incident_commander._fixes.journal.memory import Memory
from incident_commander._processes.runtime.lease import LeaseHold
from incident_commander._processes.runtime.log_store import load_optional_log_store
from incident_commander._processes.runtime.predicates import (
    agent_interest,
    coordinator_interest,
    execution_interest,
    git_interest,
    undo_interest,
)
from incident_commander._processes.runtime.process import Process
from incident_commander._processes.runtime.workqueue import Key
from incident_commander.api.kinds import POD
from incident_commander.api.names import ANNOTATION_KEY_ID
from incident_commander.api.role import LOG_READERS, Role
from incident_commander.api.runbook import Runbook
from incident_commander.errors import ConfigurationError
from incident_commander.settings import PREFIX, Address, Settings
lazy from incident_agents._voters.assembly import build_agent
lazy from incident_agents._voters.evidence_source import EvidenceSource
lazy from incident_agents._voters.run_recorder import RunRecorder
lazy from incident_agents._voters.runner import AgentIdentity, AgentRunner
lazy from incident_commander._adapters.prometheus.alert_polling import AlertmanagerReplicas
lazy from incident_commander._fixes.journal.watched import WRITERS
lazy from incident_commander._fixes.planning.runbooks import builtin_runbooks
lazy from incident_commander._processes.coordinator.accounts import ImpactRecorder
lazy from incident_commander._processes.coordinator.experience import Experience
lazy from incident_commander._processes.coordinator.policy_status import PolicyReviewer
lazy from incident_commander._processes.coordinator.prediction_results import review_predictions
lazy from incident_commander._processes.coordinator.problem import has_open_page
lazy from incident_commander._processes.coordinator.reconciler import Coordinator
lazy from incident_commander._processes.coordinator.retention import Retention, Rule
lazy from incident_commander._processes.coordinator.view import CoordinatorSettings
lazy from incident_commander._processes.executor.reconciler import Executor, ExecutorSettings
lazy from incident_commander._processes.gateway.app import create_app
lazy from incident_commander._processes.gateway.authentication import ClusterReviewer
lazy from incident_commander._processes.gateway.server import build_server
lazy from incident_commander._processes.gateway.settings import Authentication, GatewaySettings
lazy from incident_commander._processes.gateway.tls import Certificate, TlsFiles
lazy from incident_commander._processes.runtime.deciding import add_decisions
lazy from incident_commander._processes.runtime.explaining import add_explanations
lazy from incident_commander._processes.runtime.fix_previews.previewer import Previewer
lazy from incident_commander._processes.runtime.fix_previews.responder import PreviewResponder
lazy from incident_commander._processes.runtime.fix_proposals import add_fix_proposals, add_fix_reconciler
lazy from incident_commander._processes.runtime.gitops import add_gitops, build_gitops_settings
lazy from incident_commander._processes.runtime.journaling import Journaling
lazy from incident_commander._processes.runtime.memory_store import add_memory_search
lazy from incident_commander._processes.runtime.monitors import list_running_components, watch_agents, watch_breaker
lazy from incident_commander._processes.runtime.notifying import Notifying
lazy from incident_commander._processes.runtime.recording import add_recording

_PREDICTION_REVIEW_SECONDS = 120.0
_EVIDENCE_SECONDS = 60
_BACKLOG = 2048


def add_coordinator(process: Process) -> None:
    """Add the coordinator, with its notification, audit and retention tasks."""
    cluster = process.cluster("coordinator").with_list_cache(LIST_CACHE_SECONDS, COORDINATOR_CACHED_KINDS)
    notifying = Notifying(process, cluster)
    experience = Experience(cluster, process.clock, process.settings.namespace)
    history = Memory(cluster, process.clock.now, process.settings.namespace)
    coordinator = Coordinator(
        cluster=cluster,
        metrics=process.metrics,
        clock=process.clock,
        settings=CoordinatorSettings(
            operator_namespace=process.settings.namespace,
            fix_proposals=process.settings.preset.can_write,
            helm_timeout=timedelta(seconds=process.settings.helm_timeout_seconds),
            investigation_seconds=_compute_investigation_wait(process.settings),
            investigator_proposes=process.settings.investigator_proposes and process.settings.preset.can_write,
        ),
        telemetry=process.telemetry,
        destinations=notifying.destinations,
        settled=notifying.settled,
        audience=notifying.get_audience,
        failed_runbooks=experience.list_failed_runbooks,
        heartbeats=partial(list_running_components, cluster, process.clock, process.settings.namespace),
        history=history,
    )
    process.telemetry.coordinates()
    process.count_open_incidents()
    gauges = AgentGauges(process.registry)
    process.serve(partial(watch_agents, cluster, process.clock, gauges, process.settings.namespace, process.stop))
    lease = process.lease("coordinator", cluster)
    queue = process.add("coordinator", coordinator.reconcile, coordinator_interest, lease, use_snapshot=True)
    coordinator.wake = lambda namespace, name: queue.add(Key(namespace, name))
    notifying.begin(lease)
    process.repeat("experience", experience.count, lease)
    _add_prediction_review(process, cluster, lease)
    add_decisions(process, cluster, lease)
    if process.settings.preset.can_write:
        add_fix_proposals(process, cluster, coordinator, lease)
    accounts = ImpactRecorder(
        cluster, process.metrics, process.clock, process.settings.namespace, process.telemetry, history
    )
    process.add("accounts", accounts.reconcile, accounts.interest, lease)
    if process.settings.language_models_file is not None:
        add_explanations(process, cluster, lease)
    if process.settings.memory_store is not None:
        add_memory_search(process, cluster, lease, process.settings.memory_store)
    sinks: tuple[str, ...] = ()
    if process.settings.audit_sinks_file is not None:
        sinks = add_recording(process, cluster, lease)
    reviewer = PolicyReviewer(
        cluster,
        process.clock,
        process.settings.disabled_actions,
        process.metrics,
        is_read_only=not process.settings.preset.can_write,
    )
    process.repeat("policies", reviewer.review_all, lease)
    rule = Rule(process.settings.keep_days, process.settings.keep_count)
    retention = Retention(
        cluster,
        process.clock,
        rule,
        process.settings.namespace,
        lambda body: undo_interest(body) or git_interest(body) or has_open_page(body) or None,
        sinks,
        urgent=process.is_occupied,
    )
    process.repeat("retention", retention.sweep, lease)


def _add_prediction_review(process: Process, cluster: Cluster, lease: LeaseHold) -> None:
    gauge = PredictionGauge(process.registry)

    async def review() -> float:
        gauge.record(await review_predictions(cluster, process.clock))
        return _PREDICTION_REVIEW_SECONDS

    process.repeat("predictions", review, lease)


def add_executor(process: Process) -> None:
    """Add the executor, which applies certified plans."""
    cluster = process.cluster("executor")
    lease = process.lease("executor", cluster)
    executor = Executor(
        cluster=cluster,
        clock=process.clock,
        settings=ExecutorSettings(
            operator_namespace=process.settings.namespace,
            disabled_actions=process.settings.disabled_actions,
            custom_fields=process.settings.custom_fields,
            reverts_objects=process.settings.revert_objects,
            fix_proposals=process.settings.preset.can_write,
            gitops=build_gitops_settings(process),
        ),
        telemetry=process.telemetry,
        term=lease.term,
        history=_build_history(process, cluster),
    )
    gauge = BreakerGauge(process.registry)
    process.serve(partial(watch_breaker, cluster, gauge, process.settings.namespace, process.stop))
    # Extra workers: fixes mostly wait, for up to 30 seconds if an admission webhook hangs.
    queue = process.add("executor", executor.reconcile, execution_interest, lease, workers=4)
    executor.wake = lambda namespace, name: queue.add(Key(namespace, name))
    # An undo has workers of its own: it never waits behind fixes whose API server or webhook hangs.
    process.add("executor-undo", executor.reconcile, undo_interest, lease)
    process.listen(executor.ledger)
    process.listen(executor.claims)
    process.repeat("executor-ledger", executor.sync_ledger, lease)
    add_gitops(process, executor, lease)


def add_agent(
    process: Process, role: Role, name: str, key: SigningKey, runbooks: list[Runbook], source: EvidenceSource | None
) -> None:
    """Add one agent. Without a shared ``source``, it gathers evidence with its own identity."""
    component = f"agent-{name}"
    cluster = process.cluster(component).with_list_cache(LIST_CACHE_SECONDS)
    records = _add_run_recorder(process, component) if role in LOG_READERS and source is None else None
    agent = build_agent(
        role,
        cluster=cluster,
        metrics=process.metrics,
        clock=process.clock,
        runbooks=runbooks,
        source=source,
        traces=process.traces,
        log_store=load_optional_log_store(process.settings),
        operator_namespace=process.settings.namespace,
        disabled_actions=process.settings.disabled_actions,
        custom_fields=process.settings.custom_fields,
        reverts_objects=process.settings.revert_objects,
        fix_proposals=process.settings.preset.can_write,
        history=_build_history(process, cluster),
        recorded_runs=records,
    )
    lease = process.lease(component, cluster, {ANNOTATION_KEY_ID: key.key_id})
    runner = AgentRunner(
        agent,
        AgentIdentity(name, key),
        cluster,
        process.clock,
        telemetry=process.telemetry,
        is_leader=lease.is_held,
        regain_lease=lease.regain,
    )
    interest = agent_interest(name, role.value, agent.speaks_in)
    # A finished Incident asks for a diagnosis of new symptoms without reopening.
    process.add(component, runner.reconcile, interest, lease, use_snapshot=True, only_open=role is not Role.DIAGNOSIS)
    if role is Role.VERIFICATION and process.settings.preset.can_write:
        _add_previews(process, process.cluster(component), lease)
    if role in WRITERS:
        journaling = Journaling(
            role,
            process.cluster(component),
            process.clock,
            namespace=process.settings.namespace,
            is_leader=lease.is_held,
            telemetry=process.telemetry,
            resources=process.settings.changes_resources,
            metrics=process.metrics,
            store_emails=process.settings.changes_store_emails,
        )
        process.serve(partial(journaling.run, process.stop))
        process.delay_readiness("the change journal", lambda: lease.is_standby() or journaling.has_started())


def _add_run_recorder(process: Process, component: str) -> RunRecords:
    """Record new images' logs. It writes nothing, so a standby replica runs it too and is ready to take over."""
    cluster = process.cluster(component)
    recorder = RunRecorder(cluster, process.clock, partial(cluster.list_from_watch_cache, POD))
    process.serve(partial(recorder.run, process.stop))
    return recorder.records


def _add_previews(process: Process, cluster: KubernetesCluster, lease: LeaseHold) -> None:
    previewer = Previewer(cluster, process.metrics, process.clock, _build_history(process, cluster), process.settings)
    responder = PreviewResponder(cluster, process.clock, previewer.compute)
    add_fix_reconciler(process, "fix-previews", cluster, responder.reconcile, lease)


def _build_history(process: Process, cluster: Cluster) -> ChangeHistory:
    """Return a change history reader that uses ``cluster``."""
    return Memory(cluster, process.clock.now, process.settings.namespace, limit=DEFAULT_LIMITS.versions)


def add_gateway(process: Process) -> None:
    """Add the gateway, which receives alerts."""
    bind = process.settings.gateway_bind
    settings = GatewaySettings(
        host=bind.host,
        port=bind.port,
        authentication=Authentication.TOKEN_REVIEW if process.settings.gateway_tokens else Authentication.NONE,
        operator_namespace=process.settings.namespace,
        cluster_labels=process.settings.cluster_labels,
    )
    cluster = process.cluster("gateway")
    reviewer = ClusterReviewer(cluster, process.clock, settings) if process.settings.gateway_tokens else None
    app = create_app(cluster, reviewer, process.clock, settings, process.registry)
    loops = [app.state.gateway.forwarder.run]
    if urls := process.settings.alert_polling_url:
        matchers, region = process.settings.alert_polling_matchers or "", process.settings.prometheus_sigv4_region
        replicas = AlertmanagerReplicas(urls, matchers, region, f"{PREFIX}ALERT_POLLING_URL")
        loops.append(app.state.gateway.build_poller(replicas.poll, replicas.source).run)
    certificate = _load_certificate(process.settings)
    web = build_server(app, settings, certificate)
    # The process handles signals and stops the server itself.
    web.capture_signals = contextlib.nullcontext  # type: ignore[method-assign,assignment]

    async def serve() -> None:
        """Run the gateway's HTTP server until the process stops, then drain its requests."""
        # Bind here: if the address is in use, uvicorn would exit with a less helpful error.
        serving = asyncio.create_task(web.serve(sockets=[listen(bind)]))
        stopping = asyncio.create_task(process.stop.wait())
        renewing = asyncio.create_task(certificate.watch()) if certificate is not None else None
        tasks = [asyncio.create_task(loop()) for loop in loops]
        await asyncio.wait({serving, stopping}, return_when=asyncio.FIRST_COMPLETED)
        for task in tasks:
            task.cancel()
        if renewing is not None:
            renewing.cancel()
        app.state.gateway.draining = True
        web.should_exit = True
        await serving
        stopping.cancel()

    process.serve(serve)


def _load_certificate(settings: Settings) -> Certificate | None:
    certificate, key = settings.gateway_tls_cert_file, settings.gateway_tls_key_file
    return Certificate(TlsFiles(certificate, key)) if certificate is not None and key is not None else None


def listen(bind: Address) -> socket.socket:
    """Open a listening socket. Raises ``ConfigurationError`` if the address cannot be bound."""
    family = socket.AF_INET6 if ":" in bind.host else socket.AF_INET
    try:
        return socket.create_server((bind.host, bind.port), family=family, backlog=_BACKLOG)
    except OSError as error:
        raise ConfigurationError(
            f"{PREFIX}GATEWAY_BIND: cannot listen on {bind.host}:{bind.port} ({error.strerror}); choose another address"
        ) from error


def read_key(path: Path | None, setting: str, role: str) -> SigningKey:
    """Read an agent's private key, or raise ``ConfigurationError`` with instructions to create one."""
    hint = f"make one with `incident-commander keygen ROLE --name {role} | kubectl apply -f -`"
    if path is None:
        raise ConfigurationError(f"{PREFIX}{setting} is not set: agent {role} has no signing key; {hint}")
    try:
        return SigningKey.from_pem(path.read_bytes())
    except OSError as error:
        raise ConfigurationError(f"{PREFIX}{setting}: {path} cannot be read ({error.strerror}); {hint}") from error


def add_one_agent(process: Process, role: Role) -> None:
    """Add the agent of a single-agent process, using the configured name and key."""
    settings = process.settings
    name = settings.agent_name or role.value
    key = read_key(settings.key_file, "KEY_FILE", name)
    add_agent(process, role, name, key, builtin_runbooks(), None)


def add_everything(process: Process) -> None:
    """Add all components to one process, for development. The agents share only their evidence source."""
    settings = process.settings
    if settings.keys_dir is None:
        raise ConfigurationError(
            f"{PREFIX}KEYS_DIR is not set: the agents have no signing keys; "
            "make one for each with `incident-commander keygen ROLE --out DIR | kubectl apply -f -`, "
            "and set --keys-dir DIR"
        )
    keys = {role: read_key(settings.keys_dir / f"{role}.pem", "KEYS_DIR", role.value) for role in Role}
    add_coordinator(process)
    add_executor(process)
    cluster = process.cluster("agent-diagnosis")
    source = EvidenceSource(
        cluster,
        process.metrics,
        process.clock,
        traces=process.traces,
        log_store=load_optional_log_store(process.settings),
        operator_namespace=settings.namespace,
        history=_build_history(process, cluster),
        recorded_runs=_add_run_recorder(process, "agent-diagnosis"),
    )
    runbooks = builtin_runbooks()
    for role, key in keys.items():
        add_agent(process, role, role.value, key, runbooks, source)
    add_gateway(process)


def _compute_investigation_wait(settings: Settings) -> int:
    """Return the seconds for two investigations, because another may be running; 0 if none is automatic."""
    is_automatic = settings.language_models_file and settings.investigator_url and settings.investigate_automatically
    return 2 * (settings.investigation_seconds + _EVIDENCE_SECONDS) if is_automatic else 0
