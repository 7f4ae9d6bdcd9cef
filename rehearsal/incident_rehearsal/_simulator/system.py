"""The operator on a simulated cluster: gateway, coordinator, executor and six agents as separate processes.

They run the production code with the production identities. Only the adapters differ.
"""

import hashlib
import json
from collections.abc import Callable, Mapping, Sequence
from datetime import timedelta
from functools import partial
from types import MappingProxyType
from typing import Any

from incident_agents._voters.agent import Agent as Voter
from incident_agents._voters.assembly import STATEMENT_PHASES, build_agent, build_evidence_source
from incident_agents._voters.evidence_source import EvidenceSource
from incident_agents._voters.history import SerialHistory
from incident_agents._voters.runner import AgentIdentity, AgentRunner
from incident_commander._adapters.kubernetes.recent import COORDINATOR_CACHED_KINDS
from incident_commander._core.consensus.keys import SigningKey
from incident_commander._core.ports import Cluster, Destination, Metrics, NullTelemetry
from incident_commander._core.ports.pager import SharesPages
from incident_commander._facts.collect.retention import DEFAULT_RETENTION, Retention
from incident_commander._facts.collect.scope import DEFAULT_LIMITS
from incident_commander._facts.intake.payload import parse_notification
from incident_commander._fixes.journal.memory import Memory
from incident_commander._fixes.planning.runbooks import builtin_runbooks
from incident_commander._processes.coordinator.fix_proposals.controller import FixProposalController, fix_run_interest
from incident_commander._processes.coordinator.problem import problem_interest
from incident_commander._processes.coordinator.problem_monitor import ProblemMonitor
from incident_commander._processes.coordinator.reconciler import Coordinator
from incident_commander._processes.coordinator.relations.outages import Outages
from incident_commander._processes.executor.gitops.context import GitOpsSettings
from incident_commander._processes.executor.reconciler import LEDGER_SAVE_SECONDS, Executor, ExecutorSettings
from incident_commander._processes.gateway.alerts.receiver import Receiver
from incident_commander._processes.gateway.metrics import GatewayMetrics
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander._processes.notifier.delivery import Delivery
from incident_commander._processes.notifier.policies import build_default_policy
from incident_commander._processes.notifier.schedule import Rules, find_idle_cursors
from incident_commander._processes.runtime.fix_previews.previewer import Previewer
from incident_commander._processes.runtime.fix_previews.responder import PreviewResponder
from incident_commander._processes.runtime.predicates import (
    agent_interest,
    coordinator_interest,
    executor_interest,
    source_interest,
)
from incident_commander.api.agent import Agent, AgentSpec
from incident_commander.api.custom_fields import NO_CUSTOM_FIELDS, CustomFields
from incident_commander.api.fix_proposal import FIX_PROPOSAL
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.kinds import AGENT, INCIDENT, REMEDIATION_POLICY
from incident_commander.api.meta import ObjectMeta
from incident_commander.api.names import OPERATOR_NAMESPACE, ROLES
from incident_commander.api.notification_policy import NotificationPolicy
from incident_commander.api.plan import EXECUTOR_ACTIONS, ActionName
from incident_commander.api.policy import Detection, Mode, PolicyMatch, RemediationPolicy, RemediationPolicySpec
from incident_commander.api.role import LOG_READERS, Role
from incident_commander.settings import Settings
from incident_rehearsal._simulator.caching import cache_lists
from incident_rehearsal._simulator.clock import SkewedClock
from incident_rehearsal._simulator.detection import add_detector
from incident_rehearsal._simulator.engine import Engine
from incident_rehearsal._simulator.faults import Crash
from incident_rehearsal._simulator.gitops import SimulatedGitOps
from incident_rehearsal._simulator.identities import agent_account, service_account
from incident_rehearsal._simulator.journals import start_journals
from incident_rehearsal._simulator.objects import dig, namespace_of
from incident_rehearsal._simulator.run_recorders import RehearsedRunRecorder
from incident_rehearsal._simulator.store import WatchEvent
from incident_rehearsal._simulator.world import World

COORDINATOR, EXECUTOR, GATEWAY, NOTIFIER = "coordinator", "executor", "gateway", "notifier"
_LEDGER_KEY = ("", "ledger")


def build_policy(mode: Mode, *, name: str = "rehearsal", **spec: Any) -> RemediationPolicy:
    """Build a policy for all namespaces and actions that waits for alerts. ``spec`` overrides its fields."""
    fields = {"mode": mode, "actions": list(EXECUTOR_ACTIONS), "detection": Detection.ALERTS} | spec
    return RemediationPolicy(metadata=ObjectMeta(name=name), spec=RemediationPolicySpec(**fields))


def derive_key(seed: int, agent: str) -> SigningKey:
    """Derive an agent's signing key from the seed, so that simulations are reproducible."""
    return SigningKey.from_seed(hashlib.sha256(f"incident-commander/rehearsal/{seed}/{agent}".encode()).digest())


class _PeriodicGitWork:
    def __init__(self, executor: Executor) -> None:
        self._executor = executor

    async def reconcile(self, namespace: str, name: str) -> float:
        await self._executor.delivery.pauses.sweep()
        return await self._executor.sources.healthy.record()


class _FixProgress:
    def __init__(self, controller: FixProposalController) -> None:
        self.reconcile = controller.reconcile_incident


class _LedgerSavingExecutor(Executor):
    """Saves the attempt history as a work item, so that a crash during that write stops the whole process."""

    async def reconcile(self, namespace: str, name: str) -> float | None:
        if (namespace, name) != _LEDGER_KEY:
            return await super().reconcile(namespace, name)
        await self.sync_ledger()
        return None


class RehearsedSystem:
    """All operator processes in a world. Each agent's component is named after its role."""

    def __init__(
        self,
        world: World,
        *,
        policies: Sequence[RemediationPolicy] = (),
        roles: Sequence[Role] = tuple(Role),
        disabled_actions: frozenset[ActionName] = frozenset(),
        destinations: Mapping[str, Destination] = MappingProxyType({}),
        notify: Sequence[NotificationPolicy] = (),
        key_seed: int | None = None,
        wrap_agent: Callable[[Voter], Voter] = lambda agent: agent,
        gitops: SimulatedGitOps | None = None,
        custom_fields: CustomFields = NO_CUSTOM_FIELDS,
        reverts_objects: bool = False,
        retention: Retention = DEFAULT_RETENTION,
        fix_proposals: bool = False,
    ) -> None:
        self.fix_proposals = fix_proposals
        self._retention = retention
        self.gitops = gitops
        self._key_seed = world.seed if key_seed is None else key_seed
        self._wrap_agent = wrap_agent
        self.world = world
        self.clocks = {name: SkewedClock(world.clock) for name in (GATEWAY, COORDINATOR, EXECUTOR, *ROLES)}
        self.destinations = destinations
        self.rules = Rules(tuple(notify), build_default_policy(destinations))
        self.disabled_actions = disabled_actions
        self.reverts_objects = world.api.reverts_objects = reverts_objects
        self.custom_fields = custom_fields
        world.api.listed_resources = {resource for resource, _, _ in custom_fields.entries}
        self.failed_runbooks: Sequence[str] = ()
        """``Cause/runbook`` entries for Runbooks to treat as having failed before."""
        self.engine = Engine(world)
        self.runbooks = builtin_runbooks()
        self.run_recorders = {
            role: RehearsedRunRecorder(world, agent_account(role.value)) for role in roles if role in LOG_READERS
        }
        for entry in policies:
            world.apply(REMEDIATION_POLICY, None, entry.to_json())
        for role in roles:
            self._register_agent(role)
        self.engine.add(COORDINATOR, self._build_coordinator, interest=coordinator_interest)
        self.engine.add(EXECUTOR, self._build_executor, interest=executor_interest)
        if fix_proposals:
            self.engine.add("fix-previews", self._build_preview_responder, kinds=(FIX_PROPOSAL,))
            self.engine.add("fix-proposals", self._build_fix_controller, kinds=(FIX_PROPOSAL,))
            self.engine.add(
                "fix-progress", lambda: _FixProgress(self._build_fix_controller()), interest=fix_run_interest
            )
        if gitops is not None:
            self.engine.add("executor-sources", lambda: self._executor.sources, interest=source_interest)
            self.engine.add("executor-pauses", lambda: _PeriodicGitWork(self._executor), kinds=(gitops.kind,))
        if destinations:
            self.engine.add("problem-monitor", self._build_problem_monitor, interest=problem_interest)
        for name in destinations:
            self.engine.add(f"{NOTIFIER}-{name}", partial(self._build_delivery, name))
        for role in roles:
            interest = agent_interest(role.value, role.value, STATEMENT_PHASES[role])
            self.engine.add(role.value, self.agent(role), interest=interest)
        self.journals = start_journals(world.api.store, world.clock, world.prometheus)
        self._gateway = self._build_receiver()
        self.engine.receiver = self.receive
        if not any(
            entry.spec.detection is Detection.ALERTS and entry.spec.match == PolicyMatch() for entry in policies
        ):
            add_detector(self.engine, self.receive)  # Otherwise it would only use CPU.

    def incidents(self, namespace: str | None = None) -> list[Incident]:
        """Return the stored Incidents of one namespace or of all."""
        return [
            Incident.model_validate(obj)
            for obj in self.world.api.store.scan(INCIDENT)
            if namespace is None or namespace_of(obj) == namespace
        ]

    def settled(self) -> bool:
        """Return True if there is at least one Incident and all are in a terminal phase."""
        phases = [dig(obj, "status", "phase") or Phase.PENDING for obj in self.world.api.store.scan(INCIDENT)]
        return bool(phases) and all(Phase(phase).terminal for phase in phases)

    def agent(self, role: Role, wrap: Callable[[Voter], Voter] | None = None) -> Callable[[], AgentRunner]:
        """Return a factory for an agent's process. ``wrap`` replaces the system's ``wrap_agent``."""
        user, name = agent_account(role.value), role.value

        def build() -> AgentRunner:
            metrics, clock = self.world.metrics(user), self.clocks[name]
            if role in self.run_recorders:
                self.run_recorders[role].restart()
            cluster = cache_lists(self.world.cluster(user), self.world.clock)
            agent, _ = self.build_voter(role, cluster, metrics, self._retention)
            return AgentRunner((wrap or self._wrap_agent)(agent), self.get_identity(role), cluster, clock)

        return build

    def build_voter(
        self, role: Role, cluster: Cluster, metrics: Metrics, retention: Retention | None
    ) -> tuple[Voter, EvidenceSource]:
        """Build an agent and its evidence source. With a ``retention`` of None, it decides on full evidence."""
        clock, disabled = self.clocks[role.value], self.disabled_actions
        history = SerialHistory(Memory(cluster, clock.now, OPERATOR_NAMESPACE, limit=DEFAULT_LIMITS.versions))
        records = self.run_recorders[role].records if role in self.run_recorders else None
        source = build_evidence_source(
            role,
            cluster,
            metrics,
            clock,
            disabled_actions=disabled,
            history=history,
            retention=retention,
            recorded_runs=records,
        )
        agent = build_agent(
            role,
            cluster=cluster,
            metrics=metrics,
            clock=clock,
            runbooks=self.runbooks,
            source=source,
            disabled_actions=disabled,
            custom_fields=self.custom_fields,
            reverts_objects=self.reverts_objects,
            fix_proposals=self.fix_proposals,
            history=history,
        )
        return agent, source

    def get_identity(self, role: Role) -> AgentIdentity:
        """Return an agent's name and signing key."""
        return AgentIdentity(role.value, derive_key(self._key_seed, role.value))

    def _register_agent(self, role: Role) -> None:
        """Create the Agent resource with the public key that verifies the agent's votes."""
        now = self.world.clock.now()
        key = derive_key(self._key_seed, role.value).public_key(now - timedelta(days=1), now + timedelta(days=365))
        spec = AgentSpec(role=role, service_account=f"agent-{role.value}", public_keys=[key])
        self.world.apply(AGENT, None, Agent(metadata=ObjectMeta(name=role.value), spec=spec).to_json())

    def _build_coordinator(self) -> Coordinator:
        user = service_account(COORDINATOR)
        return Coordinator(
            cluster=cache_lists(self.world.cluster(user), self.world.clock, COORDINATOR_CACHED_KINDS),
            metrics=self.world.metrics(user),
            clock=self.clocks[COORDINATOR],
            destinations=self.destinations.keys(),
            audience=lambda incident: frozenset(rule.metadata.name for rule in self.rules.select_policies(incident)),
            settled=lambda incident: find_idle_cursors(
                self.rules, incident, self.destinations, self.clocks[COORDINATOR].now()
            ),
            failed_runbooks=lambda: self.failed_runbooks,
            heartbeats=self._list_running_components,
        )

    async def _list_running_components(self) -> list[str]:
        """Stand in for the Leases. A process whose requests fail could not renew its Lease either."""
        running = (name for name, c in self.engine.components.items() if c.process is not None and not c.failures)
        return [f"agent-{name}" if name in ROLES else name for name in running]

    def _build_fix_controller(self) -> FixProposalController:
        cluster = self.world.cluster(service_account(COORDINATOR))
        return FixProposalController(cluster, self.clocks[COORDINATOR], self._build_coordinator().store)

    def _build_preview_responder(self) -> PreviewResponder:
        user, clock = agent_account(Role.VERIFICATION.value), self.clocks[Role.VERIFICATION.value]
        cluster = self.world.cluster(user)
        history = Memory(cluster, clock.now, OPERATOR_NAMESPACE, limit=DEFAULT_LIMITS.versions)
        settings = Settings(
            disabled_actions=self.disabled_actions,
            custom_fields=self.custom_fields,
            revert_objects=self.reverts_objects,
        )
        previewer = Previewer(cluster, self.world.metrics(user), clock, history, settings)
        return PreviewResponder(cluster, clock, previewer.compute)

    def _build_problem_monitor(self) -> ProblemMonitor:
        world, user = self.world, service_account(COORDINATOR)
        return ProblemMonitor(
            world.cluster(user),
            world.metrics(user),
            self.clocks[COORDINATOR],
            world.alertmanager.alert_states,
            silences=world.alertmanager.list_silences,
        )

    def _build_delivery(self, name: str) -> Delivery:
        """Build a destination's delivery worker, which has the coordinator's identity but crashes independently."""
        cluster = self.world.cluster(service_account(COORDINATOR))
        destination, outages = self.destinations[name], Outages(cluster, self.clocks[COORDINATOR])
        return Delivery(
            name,
            destination,
            cluster=cluster,
            clock=self.clocks[COORDINATOR],
            telemetry=NullTelemetry(),
            rules=lambda: self.rules,
            history=Memory(cluster, self.world.clock.now, OPERATOR_NAMESPACE),
            read_outage=outages.list_others if isinstance(destination, SharesPages) else None,
        )

    def _build_executor(self) -> Executor:
        """Build the executor with an Incident watch, from which it learns that a user has taken over a workload."""
        settings = ExecutorSettings(
            disabled_actions=self.disabled_actions,
            custom_fields=self.custom_fields,
            fix_proposals=self.fix_proposals,
            gitops=GitOpsSettings(self.gitops),
            reverts_objects=self.reverts_objects,
        )
        cluster = self.world.cluster(service_account(EXECUTOR))
        clock, component = self.clocks[EXECUTOR], self.engine.components[EXECUTOR]
        history = Memory(cluster, clock.now, OPERATOR_NAMESPACE)
        self._executor = executor = _LedgerSavingExecutor(
            cluster=cluster, clock=clock, settings=settings, history=history, term=lambda: component.starts
        )
        for stored in self.world.api.store.scan(INCIDENT):
            executor.claims.saw(None, stored)

        def schedule_save() -> None:
            """Replace production's timer, which finds nothing to save unless an Incident has changed."""
            component.planned.setdefault(_LEDGER_KEY, self.world.clock.now() + timedelta(seconds=LEDGER_SAVE_SECONDS))

        def handle_event(event: WatchEvent) -> None:
            if event.kind is INCIDENT:
                executor.claims.saw(event.type, event.object)
                executor.ledger.saw(event.type, event.object)
                if component.process is executor:
                    schedule_save()

        self.world.api.store.watch(handle_event)
        schedule_save()
        return executor

    def _build_receiver(self) -> Receiver:
        cluster = self.world.cluster(service_account(GATEWAY))
        return Receiver(cluster, self.clocks[GATEWAY], GatewaySettings(), GatewayMetrics())

    async def receive(self, payload: dict[str, Any]) -> None:
        """Pass an Alertmanager notification to the gateway, bypassing HTTP."""
        try:
            await self._gateway.receive(parse_notification(json.dumps(payload).encode(), self.clocks[GATEWAY].now()))
        except Crash:
            self._gateway = self._build_receiver()
            raise
