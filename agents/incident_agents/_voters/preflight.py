"""Early evaluation of the executor's guards from an agent's own reads.

Resolution uses it to avoid proposing a blocked plan, communication to check policy, and verification to make its dry
run realistic. Each reads independently, so three of six agents reject a plan that the executor would refuse, and it
cannot be certified.
"""

import asyncio
import weakref
from collections import OrderedDict
from collections.abc import Awaitable, Callable, Collection, Coroutine, Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from functools import partial
from typing import Any
from weakref import WeakValueDictionary

import structlog

from incident_agents._voters.current_harm import doubts_previous_pods, mark_ended_harm
from incident_agents._voters.proposed.alternatives import advise_on_delegation
from incident_agents._voters.proposed.backends import require_measured_backends
from incident_agents._voters.proposed.warm_up import require_warmed_up
from incident_agents._voters.rulebook import Rulebook
from incident_agents._voters.secret_inputs import check_secrets
from incident_agents._voters.symptom_matches import match_symptoms
from incident_commander._core.ports import ChangeHistory, Cluster, Metrics, Object
from incident_commander._core.ports.freshness import may_reuse, stamp_new_reads
from incident_commander._facts.collect.remote_callers import RemoteCalls, list_remote_calls, read_remote_callers
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.restore.rollout_settings import WITH_SETTINGS
from incident_commander._fixes.actions.restore.span import VERSIONS, reads_journal
from incident_commander._fixes.guards.enabled import how_to_enable
from incident_commander._fixes.guards.gather import (
    list_recorded_attempts,
    read_breaker,
    read_history,
    read_proposed_fix,
)
from incident_commander._fixes.guards.guard import Breaker, PastAttempt, deny
from incident_commander._fixes.guards.rejections import apply_rejections
from incident_commander._fixes.guards.stored.policies import read_policies
from incident_commander._fixes.planning.approval.callers import list_reverted_services
from incident_commander._fixes.planning.approval.writes import list_writes
from incident_commander._fixes.planning.change_steps import REQUESTS_DOUBTED, list_restored_targets
from incident_commander._fixes.planning.deployments import list_needed, list_rollout_edits
from incident_commander._fixes.planning.fix_proposals.provenance import require_enabled
from incident_commander._fixes.planning.fix_proposals.steps import RUNBOOK_NAME, ProposedFix
from incident_commander._fixes.planning.planner import (
    Candidates,
    Declined,
    derive_candidates,
    list_drained_pods,
    list_targets,
    match_runbooks,
)
from incident_commander._fixes.planning.stuck_pods import list_stuck_pods
from incident_commander._fixes.planning.symptoms import apply_default_target, apply_plan_target, list_matching_alerts
from incident_commander.api.custom_fields import NO_CUSTOM_FIELDS, CustomFields
from incident_commander.api.fix_proposal import FixProposal
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.kinds import CONFIG_MAP, NAMESPACE
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Plan
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Forbidden, NotFound, Refusal

HISTORY_TTL = timedelta(seconds=5)
"""How long the listed attempts of all Incidents are cached."""
_REMOTE_CALLS_TTL = timedelta(seconds=30)

_MAX_CONCURRENT_VOTES = 8
"""The number of votes whose reads are cached, equal to an agent's worker count."""


_log = structlog.get_logger(__name__)


class RulebookReader:
    """A reader of guard inputs that uses the agent's own identity.

    Concurrent votes share one read of other Incidents' attempts. The given Incident's attempts are never cached.
    """

    def __init__(
        self,
        cluster: Cluster,
        operator_namespace: str,
        disabled_actions: Collection[ActionName] = (),
        changes: ChangeHistory | None = None,
        metrics: Metrics | None = None,
        custom_fields: CustomFields = NO_CUSTOM_FIELDS,
        reverts_objects: bool = False,
        fix_proposals: bool = False,
    ) -> None:
        self._cluster = cluster
        self._operator_namespace = operator_namespace
        self._disabled = frozenset(disabled_actions)
        self._changes = changes
        self._metrics = metrics
        self._custom_fields = custom_fields
        self._reverts_objects = reverts_objects
        self._fix_proposals = fix_proposals
        self._history: list[PastAttempt] = []
        self._history_expires_at: datetime | None = None
        self._history_stamp = 0
        self._remote_calls: tuple[datetime, list[RemoteCalls]] | None = None
        # A contended lock binds to its event loop, and a simulation may continue in another.
        self._locks: WeakValueDictionary[asyncio.AbstractEventLoop, asyncio.Lock] = WeakValueDictionary()
        self._reads: OrderedDict[int, dict[str, asyncio.Future[Any]]] = OrderedDict()

    def _read_once[T](self, incident: Incident, key: str, read: Callable[[], Coroutine[Any, Any, T]]) -> Awaitable[T]:
        """Share one API read per ``key`` between the agent's own check and its re-derivation of the plan."""
        if id(incident) not in self._reads:
            # Each reconcile parses its own Incident, so the reads are released when that reconcile ends.
            weakref.finalize(incident, self._reads.pop, id(incident), None)
        reads = self._reads.setdefault(id(incident), {})
        self._reads.move_to_end(id(incident))
        while len(self._reads) > _MAX_CONCURRENT_VOTES:
            self._reads.popitem(last=False)
        if key not in reads:
            reads[key] = asyncio.ensure_future(read())
        return reads[key]

    async def read(
        self,
        incident: Incident,
        targets: Iterable[TargetRef],
        now: datetime,
        *,
        with_job_templates: bool = False,
        restored: Iterable[TargetRef] = (),
    ) -> Rulebook:
        """Read the guard inputs for the targets, and the versions of those ``restored``. May raise ``ClusterError``."""
        if incident.status.phase not in (Phase.DIAGNOSING, Phase.PLANNING):
            incident = apply_plan_target(incident, incident.status.plan)
        cluster, target = self._cluster, incident.spec.target_ref
        refs = {str(ref): ref for ref in (*targets, *([target] if target is not None else ()))}
        with_config = ActionName.REVERT_CHANGE not in self._disabled  # permission to read ConfigMaps comes with it
        if not with_config:
            refs = {name: ref for name, ref in refs.items() if ref.kind != CONFIG_MAP.kind}
        namespace_names = {ref.namespace or "" for ref in refs.values()} - {""}
        # The proposer and the executor read every pod, and the executor refuses a blast radius that omits a caller.
        plan = incident.status.plan
        is_vote = incident.status.phase is Phase.VOTING and plan is not None and plan.blast_radius is not None
        with_job_templates = with_job_templates or bool(plan and plan.job)
        versioned = {
            *map(str, restored),
            *(str(s.target) for s in (plan.steps if plan else ()) if reads_journal(s) or WITH_SETTINGS in s.parameters),
        }

        def read_namespace(name: str) -> Awaitable[Object | None]:
            return self._read_once(incident, f"Namespace/{name}", partial(_try_read_namespace, cluster, name))

        async def read_target(ref: TargetRef) -> Situation:
            is_listed = self._custom_fields.has_kind(ref)
            situation = await read_situation(
                cluster,
                ref,
                self._changes,
                with_config=with_config,
                trust_templates=is_vote,
                with_custom=is_listed,
                with_job_templates=with_job_templates,
                for_restore=str(ref) in versioned,
            )
            return replace(situation, namespace=await read_namespace(ref.namespace) if ref.namespace else None)

        policies, situations, namespaces = await asyncio.gather(
            self._read_once(incident, "policies", partial(read_policies, cluster)),
            _gather_existing(
                {
                    n: self._read_once(
                        incident,
                        f"{n} {with_job_templates} {n in versioned}",
                        partial(_try_read_situation, read_target, ref),
                    )
                    for n, ref in refs.items()
                }
            ),
            _gather_existing({name: read_namespace(name) for name in namespace_names}),
        )
        rulebook = Rulebook(
            now,
            incident,
            situations,
            policies=policies,
            namespaces=namespaces,
            operator_namespace=self._operator_namespace,
            disabled_actions=self._disabled,
            custom_fields=self._custom_fields,
            reverts_objects=self._reverts_objects,
        )
        if rulebook.mode is Mode.OBSERVE:
            return rulebook  # nothing is written, so neither history nor the breaker matters
        try:
            history, breaker = await asyncio.gather(
                self._read_attempts(incident, now),
                self._read_once(incident, "breaker", partial(_try_read_breaker, cluster, self._operator_namespace)),
            )
        except Refusal as refusal:
            return replace(rulebook, broken=deny(refusal.reason, str(refusal), guard="history"))
        return replace(rulebook, history=history, breaker=breaker)

    async def candidates(
        self,
        incident: Incident,
        hypotheses: Sequence[Hypothesis],
        runbooks: Sequence[Runbook],
        tried: Collection[str],
        now: datetime,
        issued_at: datetime,
    ) -> tuple[Candidates, Rulebook]:
        """Derive candidate plans as of ``issued_at`` from the live objects, and return them with the guard inputs."""
        if incident.spec.target_ref is not None:
            return await self._derive(incident, hypotheses, runbooks, tried, now, issued_at)
        # Each default target has its own policy. Without a target, any other plan could only be recommended.
        declined: tuple[Declined, ...] = ()
        for runbook in sorted(runbooks, key=lambda r: (-r.spec.priority, r.metadata.name)):
            if runbook.spec.default_target and list_matching_alerts(incident, runbook):
                targeted = apply_default_target(incident, runbook)
                derived, rulebook = await self._derive(targeted, [], [runbook], tried, now, issued_at)
                if derived.plans:
                    break
                declined += derived.declined
        else:
            others = [runbook for runbook in runbooks if not runbook.spec.default_target]
            derived, rulebook = await self._derive(incident, hypotheses, others, tried, now, issued_at)
        return replace(derived, declined=(*declined, *derived.declined)), rulebook

    async def translate_fix(self, incident: Incident, proposal: FixProposal) -> ProposedFix:
        """Return the planner's input for a FixProposal, or raise ``Refusal``."""
        require_enabled(self._fix_proposals)
        return await read_proposed_fix(self._changes, incident, proposal, reverts_objects=self._reverts_objects)

    async def derive_fix(
        self, incident: Incident, proposal: FixProposal, now: datetime, issued_at: datetime
    ) -> tuple[Candidates, Rulebook]:
        """Derive the one plan of a FixProposal or a preview, or the one reason why it is refused."""
        try:
            fix = await self.translate_fix(incident, proposal)
            reverted = [ref for ref, step in zip(fix.targets, proposal.spec.steps, strict=True) if step.revert]
            derived, rulebook = await self._derive(incident, [fix], [fix.runbook], (), now, issued_at, reverted)
            derived = replace(derived, declined=tuple(advise_on_delegation(fix, entry) for entry in derived.declined))
            for plan in derived.plans:
                await require_measured_backends(self._cluster, self._metrics, plan, rulebook.situations, now)
            if self._metrics and derived.plans:
                await require_warmed_up(self._cluster, self._metrics, incident, derived.plans[0], now)
            return replace(derived, plans=tuple(map(rulebook.apply_step_policies, derived.plans))), rulebook
        except Refusal as refusal:
            return Candidates((), (Declined(RUNBOOK_NAME, refusal.reason, str(refusal)),)), Rulebook(now, incident, {})

    async def _derive(
        self,
        incident: Incident,
        hypotheses: Sequence[Hypothesis],
        runbooks: Sequence[Runbook],
        tried: Collection[str],
        now: datetime,
        issued_at: datetime,
        reverted: Sequence[TargetRef] = (),
    ) -> tuple[Candidates, Rulebook]:
        """Measure the Runbooks' symptoms, read their targets and derive the plans."""
        untried = (runbook for runbook in runbooks if runbook.metadata.name not in tried)
        matches, unmatched = await match_symptoms(
            self._metrics, incident, hypotheses, untried, self._operator_namespace, now
        )
        hypotheses = [*await mark_ended_harm(self._cluster, self._metrics, incident, hypotheses, now), *matches]
        # While RevertChange is disabled, agents lack permission to read its targets and cannot plan it.
        unreadable = {ActionName.REVERT_CHANGE} & self._disabled
        disabled = [
            runbook
            for runbook in runbooks
            if unreadable & {step.action for step in runbook.spec.steps if step.on != "Change"}
        ]
        runbooks = [runbook for runbook in runbooks if runbook not in disabled]
        refs = list_targets(incident, hypotheses, runbooks, tried)
        matched = match_runbooks(incident, hypotheses, runbooks, tried)
        has_template = any(step.runs_template for _, runbook in matched for step in runbook.spec.steps)
        restored = [*reverted, *list_restored_targets(hypotheses)]
        read = partial(self.read, incident, now=now, with_job_templates=has_template, restored=restored)
        rulebook = await read(refs)
        wider = [write for h in hypotheses for write in (*list_needed(h), *list_rollout_edits(h))]
        if wider:
            refs += (write.target for write in wider)
            restored += (write.target for write in wider if VERSIONS in write.parameters)
            rulebook = await read(refs)
        if pods := list_drained_pods(incident, hypotheses, runbooks, tried, rulebook.situations):
            rulebook = await read([*refs, *pods])

        def derive() -> Candidates:
            return derive_candidates(
                incident=incident,
                hypotheses=hypotheses,
                runbooks=runbooks,
                situations=rulebook.situations,
                policy=rulebook.policy,
                now=issued_at,
                tried=tried,
                check=rulebook.refuse,
                restrict=rulebook.apply_affected_policies,
            )

        derived = derive()
        if derived.plans and (stuck := list_stuck_pods(derived.plans[0], rulebook.situations)):
            rulebook = await read([*refs, *pods, *map(build_target_ref, stuck)])
            derived = derive()
        if await doubts_previous_pods(self._cluster, self._metrics, incident, derived.plans, now):
            hypotheses = [h.model_copy(update={"facts": h.facts | {REQUESTS_DOUBTED: "true"}}) for h in hypotheses]
            derived = derive()
        if called := await self._add_remote_callers(derived.plans, rulebook.situations, now):
            rulebook = replace(rulebook, situations={**rulebook.situations, **called})
            derived = derive()
        names = dict.fromkeys(
            runbook.metadata.name for _, runbook in match_runbooks(incident, hypotheses, disabled, tried)
        )
        declined = [Declined(name, Reason.ACTION_DISABLED, how_to_enable(*unreadable)) for name in names]
        checked = await asyncio.gather(
            *(check_secrets(self._metrics, p, rulebook.situations, now) for p in derived.plans)
        )
        plans = tuple(apply_rejections(plan, rulebook.situations, rulebook.history, now) for plan in checked)
        if rulebook.mode is Mode.AUTO:
            plans = tuple(rulebook.apply_step_policies(plan) if plan.is_standing_fix else plan for plan in plans)
        return replace(derived, plans=plans, declined=(*unmatched, *derived.declined, *declined)), rulebook

    async def _add_remote_callers(
        self, plans: Sequence[Plan], situations: Mapping[str, Situation], now: datetime
    ) -> dict[str, Situation]:
        """Return the situations of the automatically reverted targets that have callers in other namespaces."""
        automatic = (p for p in plans if not (p.proposal_only or p.needs_approval) or p.lacks_only_declaration)
        writes = (write for plan in automatic for write in list_writes(plan, situations))
        reverted = {str(write.step.target): services for write in writes if (services := list_reverted_services(write))}
        if not reverted:
            return {}
        async with self._locks.setdefault(asyncio.get_running_loop(), asyncio.Lock()):
            if self._remote_calls is None or now >= self._remote_calls[0]:
                self._remote_calls = now + _REMOTE_CALLS_TTL, await list_remote_calls(self._cluster)
            _, calls = self._remote_calls
        return {
            name: replace(situations[name], remote_callers=callers)
            for name, services in reverted.items()
            if (callers := await read_remote_callers(self._cluster, calls, services))
        }

    async def _read_attempts(self, incident: Incident, now: datetime) -> list[PastAttempt]:
        """Return the remediation attempts of all Incidents, for the guards.

        Those of other Incidents are cached briefly. This Incident's come from the given object, so they are current.
        One that is newer than the cache expires it: it may have been refused because of another Incident's fix.
        """
        outdated_at = max([now, *(own.started_at + HISTORY_TTL for own in incident.status.execution.attempts)])
        async with self._locks.setdefault(asyncio.get_running_loop(), asyncio.Lock()):
            expired = self._history_expires_at is None or outdated_at >= self._history_expires_at
            if not may_reuse(self._history_stamp, expired=expired):
                with stamp_new_reads() as stamp:
                    self._history = await read_history(self._cluster, self._operator_namespace)
                self._history_stamp, self._history_expires_at = stamp, now + HISTORY_TTL
        others = [past for past in self._history if past.incident_uid != incident.metadata.uid or past.rejected_by]
        return [*others, *list_recorded_attempts(incident)]


async def _gather_existing[T](reads: Mapping[str, Awaitable[T | None]]) -> dict[str, T]:
    """Await all reads and drop those that returned None."""
    results = await asyncio.gather(*reads.values())
    return {name: result for name, result in zip(reads, results, strict=True) if result is not None}


async def _try_read_situation(read: Callable[[TargetRef], Awaitable[Situation]], ref: TargetRef) -> Situation | None:
    """Read a target, or return None if it is missing or forbidden, so that other targets can still be planned."""
    try:
        return await read(ref)
    except NotFound:
        return None
    except Forbidden as error:
        _log.warning("No permission to read an object; excluding it from planning", error=str(error))
        return None


async def _try_read_namespace(cluster: Cluster, name: str) -> Object | None:
    try:
        return {"kind": "Namespace", **await cluster.get(NAMESPACE, None, name)}
    except NotFound:
        return None


async def _try_read_breaker(cluster: Cluster, operator_namespace: str) -> Breaker:
    """Read the circuit breaker. Assume it is closed if access is forbidden, since the executor checks it again."""
    try:
        breaker, _ = await read_breaker(cluster, operator_namespace)
    except Forbidden as error:
        _log.warning("The circuit breaker cannot be read", error=str(error))
        return Breaker()
    return breaker
