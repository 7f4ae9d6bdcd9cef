"""The verification agent's dry runs and its probes of the plan's checks."""

import asyncio
from contextlib import nullcontext, suppress
from datetime import datetime

from incident_agents._voters.agent import Ballot, Case
from incident_agents._voters.preflight import RulebookReader
from incident_agents._voters.verification.vote import (
    CheckAvailability,
    DryRun,
    DryRunOutcome,
    explain_unknown_health,
    vote,
)
from incident_commander._core.ports import ChangeHistory, Cluster, Metrics, Object
from incident_commander._core.ports.freshness import require_fresh_reads
from incident_commander._facts.collect.scope import build_polling_scope
from incident_commander._facts.kube.listing import SELECTING_KINDS, format_selector
from incident_commander._facts.promql import queries
from incident_commander._fixes.actions.admission import explain_denied_client
from incident_commander._fixes.actions.restore.span import reads_journal, recreates_target
from incident_commander._fixes.actions.send import fetch_object, send
from incident_commander._fixes.actions.write import build_apply_request, get_address, written_address
from incident_commander.api.detection import is_detected, is_regression
from incident_commander.api.gitops import Delivery
from incident_commander.api.incident import AlertStatus, Incident, Phase
from incident_commander.api.kinds import ROLLOUT
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import agent_field_manager
from incident_commander.api.plan import Plan, Step, Verb
from incident_commander.api.role import Role
from incident_commander.api.statement import Body
from incident_commander.errors import (
    AlreadyExists,
    ClusterError,
    Conflict,
    DisruptionRefused,
    Forbidden,
    Invalid,
    MetricsUnavailable,
    NotFound,
    Refusal,
)

_MAX_ATTEMPTS = 3
"""An unhealthy workload's status changes often, invalidating the resourceVersion that a patch tests."""
_FIELD_MANAGER = agent_field_manager(Role.VERIFICATION.value)


class VerificationAgent:
    """The agent that dry-runs plans. Admission policy forbids it real writes. ``metrics`` is optional."""

    role = Role.VERIFICATION
    speaks_in: frozenset[Phase] = frozenset()

    def __init__(
        self, cluster: Cluster, metrics: Metrics | None, rules: RulebookReader, history: ChangeHistory | None = None
    ) -> None:
        self._cluster = cluster
        self._metrics = metrics
        self._rules = rules
        self._history = history

    async def speak(self, case: Case) -> Body | None:
        """Return None: this agent only votes."""
        return None

    async def vote(self, case: Case, plan: Plan) -> Ballot:
        """Vote on whether the plan passes the guards and a server-side dry run, and can be undone and verified."""
        dry_runs, instruments, rulebook = await asyncio.gather(
            asyncio.gather(*(self._check_step(plan, step) for step in plan.steps)),
            self.probe_checks(case.incident, plan, case.now),
            self._rules.read(  # A previewed plan is not in the Incident's status.
                case.incident,
                (step.target for step in plan.steps),
                case.now,
                with_job_templates=plan.job is not None,
                restored=(step.target for step in plan.steps if reads_journal(step)),
            ),
        )
        return vote(plan, dry_runs, instruments, rulebook.certain(plan))

    async def _check_step(self, plan: Plan, step: Step) -> DryRun:
        """Dry-run a step. A pull request does not need admission control to allow this client's writes."""
        result = await self._dry_run_step(step)
        if result.outcome is not DryRunOutcome.REFUSED or plan.delivery is not Delivery.PULL_REQUEST:
            return result
        for _ in range(_MAX_ATTEMPTS):
            with suppress(ClusterError), require_fresh_reads():
                current = await fetch_object(self._cluster, get_address(step.target)) or {}
                denial = await explain_denied_client(self._cluster, step, current, _FIELD_MANAGER)
                return DryRun(step.name, DryRunOutcome.CLIENT_DENIED, denial) if denial else result
        return result

    async def _dry_run_step(self, step: Step) -> DryRun:
        """Run one step as a server-side dry run and classify the response. A resourceVersion conflict is retried."""
        if step.verb is Verb.NONE:
            return DryRun(step.name, DryRunOutcome.PASSED, "nothing is written")
        if step.verb is Verb.DELEGATE:
            return DryRun(step.name, DryRunOutcome.PASSED, "the approver's command checks it")
        problem = ""
        for attempt in range(_MAX_ATTEMPTS):
            try:
                with require_fresh_reads() if attempt else nullcontext():
                    await self._send_dry_run(step)
            except (Refusal, NotFound) as error:
                return DryRun(step.name, DryRunOutcome.CHANGED, str(error))
            except Conflict as error:
                problem = str(error)
                continue
            except (Invalid, AlreadyExists, DisruptionRefused) as error:
                return DryRun(step.name, DryRunOutcome.REFUSED, str(error))
            except Forbidden as error:
                # An admission denial also applies to the executor; this agent's RBAC does not.
                outcome = DryRunOutcome.REFUSED if "denied" in str(error) else DryRunOutcome.UNKNOWN
                return DryRun(step.name, outcome, str(error))
            except ClusterError as error:
                return DryRun(step.name, DryRunOutcome.UNKNOWN, str(error))
            return DryRun(step.name, DryRunOutcome.PASSED)
        return DryRun(
            step.name, DryRunOutcome.UNKNOWN, f"the object changed during each of {_MAX_ATTEMPTS} attempts: {problem}"
        )

    async def _send_dry_run(self, step: Step) -> None:
        address = written_address(step) if step.verb is Verb.PATCH else get_address(step.target)
        current = await fetch_object(self._cluster, address)
        if current is None and not recreates_target(step):
            raise NotFound(f"{step.target} does not exist")
        request = build_apply_request(step, current or {})
        await send(self._cluster, request, dry_run=True, field_manager=_FIELD_MANAGER, history=self._history)

    async def probe_checks(self, incident: Incident, plan: Plan, now: datetime) -> CheckAvailability:
        """Test whether the health, alert and PromQL checks that would verify the plan can be evaluated now."""
        verification, target = plan.verification, incident.spec.target_ref
        health, alerts, checks = await asyncio.gather(
            self._probe_health(target) if verification.workload_healthy and target is not None else _skip_probe(),
            self._probe_alerts(incident, now)
            if verification.alert_resolved and incident.spec.alerts
            else _skip_probe(),
            self._probe_queries(plan, now) if verification.promql else _skip_probe(),
        )
        problem, doubt = checks if checks is not None else (None, "")
        return CheckAvailability(health, alerts, problem, doubt)

    async def _probe_health(self, target: TargetRef) -> str:
        """Return why the workload's health cannot be determined, or an empty string if it can."""
        objects: dict[str, list[Object]] = {}
        selector = None
        try:
            for kind in build_polling_scope(target).kinds:  # The target's kind comes first.
                if kind.kind == target.kind and kind in (*SELECTING_KINDS, ROLLOUT):
                    workload = await fetch_object(self._cluster, get_address(target))
                    objects[kind.resource] = [workload] if workload else []
                    selector = format_selector(workload or {})
                else:
                    objects[kind.resource] = await self._cluster.list(kind, target.namespace, labels=selector)
        except ClusterError as error:
            return str(error)
        return explain_unknown_health(target, objects)

    async def _probe_alerts(self, incident: Incident, now: datetime) -> str:
        """Return why the alerts' state cannot be determined, or an empty string if it can."""
        firing = (alert for alert in incident.spec.alerts if alert.status is not AlertStatus.RESOLVED)
        if all(is_detected(alert) and not is_regression(alert) for alert in firing):
            return ""
        if self._metrics is None:
            return "no Prometheus is configured"
        try:
            up = await self._metrics.query(queries.sources_up(), now)
        except MetricsUnavailable as error:
            return str(error)
        is_scraping = any(value > 0 for series in up for _, value in series.points)
        return (
            ""
            if is_scraping
            else "Prometheus has no scrape target that is up, so the absence of an alert is inconclusive"
        )

    async def _probe_queries(self, plan: Plan, now: datetime) -> tuple[str, str]:
        """Run the PromQL checks. Return an error and a warning about checks without data; either may be empty."""
        if self._metrics is None:
            return "no Prometheus is configured", ""
        without_data: list[str] = []
        for check in plan.verification.promql:
            try:
                results = await self._metrics.query(queries.expression(check.name, check.query), now)
            except MetricsUnavailable as error:
                return f"{check.name}: {error}", ""
            if not any(series.points for series in results):
                without_data.append(check.name)
        return "", f"no data now for {', '.join(without_data)}" if without_data else ""


async def _skip_probe() -> None:
    # A placeholder in asyncio.gather for a check that the plan does not use.
    return None
