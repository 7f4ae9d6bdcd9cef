"""What the executor would refuse, asked beforehand: the same guards, from an agent's own reads.

Resolution asks so as not to propose it, communication because it judges what may be done now, verification because
a trial run that leaves out the guards would tell nothing about the real one. Each reads for itself: a plan that is
certain to be refused is then turned down by three of six, and cannot be certified.
"""

from __future__ import annotations

import asyncio
import weakref
from collections import OrderedDict
from collections.abc import Awaitable, Callable, Collection, Coroutine, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from functools import partial
from typing import Any, TypeVar

import structlog

from incident_commander.actions.action import Situation
from incident_commander.api.incident import Incident
from incident_commander.api.kinds import CONFIG_MAP, NAMESPACE
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Plan, Verb
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.reasons import Reason
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Forbidden, NotFound, Refusal
from incident_commander.evidence import fields
from incident_commander.evidence.situation import read_situation
from incident_commander.guards.chain import BEFORE_APPROVAL, evaluate
from incident_commander.guards.enabled import how_to_enable, switched_off
from incident_commander.guards.gather import attempts_of, read_breaker, read_history, read_policies
from incident_commander.guards.guard import Breaker, GuardInput, GuardVerdict, PastAttempt, deny
from incident_commander.planning.blast_radius import compute_impact
from incident_commander.planning.planner import Candidates, Declined, candidates, matching, moved, targets
from incident_commander.planning.policy import mode_of, select_policy
from incident_commander.ports import ChangeHistory, Cluster, Object

PATIENCE = timedelta(minutes=5)
"""How long the executor can wait for a guard while the votes still count. What passes sooner is no reason for a no."""

HISTORY_FRESH = timedelta(seconds=5)
"""How long the attempts of all Incidents, once listed, are good enough for an opinion."""

_VOTES_AT_ONCE = 8
"""Whose readings are kept; an agent has as many workers."""

T = TypeVar("T")

_log = structlog.get_logger("incident_agents.refusals")


@dataclass(frozen=True, slots=True)
class Rulebook:
    """Everything that guards look at. ``situations`` by ``str(TargetRef)``; a target not among them does not exist.

    ``broken``: why the history of attempts cannot be understood.
    """

    now: datetime
    incident: Incident
    situations: Mapping[str, Situation]
    policies: Sequence[RemediationPolicy] = ()
    namespaces: Mapping[str, Object] = field(default_factory=dict)
    history: Sequence[PastAttempt] = ()
    breaker: Breaker = field(default_factory=Breaker)
    operator_namespace: str = "incident-commander"
    disabled_actions: Collection[ActionName] = ()
    broken: GuardVerdict | None = None

    @property
    def policy(self) -> RemediationPolicy | None:
        """The policy that rules the Incident's target; None is Observe."""
        ref = self.incident.spec.target_ref
        return self._policy_for(ref) if ref is not None else None

    @property
    def mode(self) -> Mode:
        """What that policy allows."""
        return mode_of(self.policy)

    def objections(self, plan: Plan) -> list[GuardVerdict]:
        """What stands against carrying out the plan now, in the order of the guards.

        In mode Observe, where the plan is a recommendation, and for what is proposed to people only, that is an action
        that the installation does not enable, and nothing else.
        """
        for step in plan.steps:
            if problem := switched_off(step, self.disabled_actions):
                return [deny(Reason.ACTION_DISABLED, f"step {step.name}: {problem}", guard="enabled")]
        if self.mode is Mode.OBSERVE or plan.proposal_only:
            return []
        if self.broken is not None:
            return [self.broken]
        found: dict[tuple[str, str], GuardVerdict] = {}
        for step in plan.steps:
            if step.verb is Verb.NONE:
                continue
            situation = self.situations.get(str(step.target))
            if situation is None:
                return [deny(Reason.TARGET_DELETED, f"step {step.name}: {step.target} does not exist", guard="scope")]
            given = GuardInput(
                now=self.now,
                incident=self.incident,
                plan=plan,
                step=step,
                target=situation.target,
                policy=self._policy_for(step.target, situation.target),
                namespace=self.namespaces.get(step.target.namespace or ""),
                related=situation.related,
                impact=compute_impact(plan, step, situation),
                policies=self.policies,
                history=self.history,
                breaker=self.breaker,
                operator_namespace=self.operator_namespace,
                disabled_actions=self.disabled_actions,
            )
            for verdict in evaluate(given, BEFORE_APPROVAL):
                if not verdict.allowed:
                    objection = replace(verdict, message=f"step {step.name}: {verdict.message}")
                    found.setdefault((verdict.guard, verdict.reason), objection)
        return list(found.values())

    def refuse(self, plan: Plan) -> None:
        """Raises ``Refusal`` for a plan that waiting would not help, with the guard's reason."""
        lasting = next((o for o in self.objections(plan) if o.retry_at is None), None)
        if lasting is not None:
            raise Refusal(lasting.reason, lasting.message)

    def certain(self, plan: Plan) -> GuardVerdict | None:
        """Why the executor is certain to refuse the plan while the votes count, or None."""
        return next((o for o in self.objections(plan) if o.retry_at is None or o.retry_at > self.now + PATIENCE), None)

    def passing(self, plan: Plan) -> GuardVerdict | None:
        """What holds the plan up for now, the longest of it first, or None."""
        found = [(o.retry_at, o) for o in self.objections(plan) if o.retry_at is not None]
        return max(found, key=lambda pair: pair[0])[1] if found else None

    def _policy_for(self, ref: TargetRef, target: Object | None = None) -> RemediationPolicy | None:
        if target is None:
            situation = self.situations.get(str(ref))
            target = situation.target if situation is not None else None
        return select_policy(
            self.policies,
            namespace=ref.namespace or "",
            labels=fields.strings(target, "metadata", "labels"),
            severity=self.incident.spec.severity,
            target_kind=ref.kind,
        )


class RulebookReader:
    """Reads all that guards need to know, with the agent's own identity.

    Attempts of other Incidents may be some seconds old: every vote of every agent would list all Incidents else, and
    the executor reads them again right before it writes. Those of the Incident itself are what is given.
    """

    def __init__(
        self,
        cluster: Cluster,
        operator_namespace: str,
        disabled_actions: Collection[ActionName] = (),
        changes: ChangeHistory | None = None,
    ) -> None:
        self._cluster = cluster
        self._operator_namespace = operator_namespace
        self._disabled = frozenset(disabled_actions)
        self._changes = changes
        self._history: list[PastAttempt] = []
        self._until: datetime | None = None
        self._lock = asyncio.Lock()
        self._asked: OrderedDict[int, dict[str, asyncio.Future[Any]]] = OrderedDict()

    def _once(self, incident: Incident, what: str, reading: Callable[[], Coroutine[Any, Any, T]]) -> Awaitable[T]:
        """What is asked several times for one vote, by the agent and by its judge, is read once."""
        if id(incident) not in self._asked:
            # Each reconcile parses its own Incident, so the reads are released when that reconcile ends.
            weakref.finalize(incident, self._asked.pop, id(incident), None)
        asked = self._asked.setdefault(id(incident), {})
        self._asked.move_to_end(id(incident))
        while len(self._asked) > _VOTES_AT_ONCE:
            self._asked.popitem(last=False)
        if what not in asked:
            asked[what] = asyncio.ensure_future(reading())
        return asked[what]

    async def read(self, incident: Incident, targets: Iterable[TargetRef], now: datetime) -> Rulebook:
        """What there is to know about these targets. Raises ``ClusterError``."""
        cluster, target = self._cluster, incident.spec.target_ref
        refs = {str(ref): ref for ref in (*targets, *([target] if target is not None else ()))}
        with_config = ActionName.REVERT_CHANGE not in self._disabled  # permission to read ConfigMaps comes with it
        if not with_config:
            refs = {name: ref for name, ref in refs.items() if ref.kind != CONFIG_MAP.kind}
        places = {ref.namespace or "" for ref in refs.values()} - {""}
        situations, namespaces = await asyncio.gather(
            _each(
                {
                    n: self._once(incident, n, partial(_situation, cluster, ref, self._changes, with_config))
                    for n, ref in refs.items()
                }
            ),
            _each({n: self._once(incident, f"Namespace/{n}", partial(_namespace, cluster, n)) for n in places}),
        )
        book = Rulebook(
            now,
            incident,
            situations,
            namespaces=namespaces,
            operator_namespace=self._operator_namespace,
            disabled_actions=self._disabled,
        )
        policies = await self._once(incident, "policies", partial(read_policies, cluster))
        book = replace(book, policies=policies)
        if book.mode is Mode.OBSERVE:
            return book  # nothing is written, so neither history nor the breaker matters
        try:
            history, breaker = await asyncio.gather(
                self._attempts(incident, now),
                self._once(incident, "breaker", partial(_breaker, cluster, self._operator_namespace)),
            )
        except Refusal as refusal:
            return replace(book, broken=deny(refusal.reason, str(refusal), guard="history"))
        return replace(book, history=history, breaker=breaker)

    async def candidates(
        self,
        incident: Incident,
        hypotheses: Sequence[Hypothesis],
        runbooks: Sequence[Runbook],
        tried: Collection[str],
        now: datetime,
        issued_at: datetime,
    ) -> tuple[Candidates, Rulebook]:
        """What would be proposed at ``issued_at``, from the objects as they are, and what was read for it."""
        # Where it is off nobody may read what it acts on, so there is nothing to plan from.
        unreadable = {ActionName.REVERT_CHANGE} & self._disabled
        off = [runbook for runbook in runbooks if unreadable & {step.action for step in runbook.spec.steps}]
        runbooks = [runbook for runbook in runbooks if runbook not in off]
        refs = targets(incident, hypotheses, runbooks, tried)
        book = await self.read(incident, refs, now)
        if pods := moved(incident, hypotheses, runbooks, tried, book.situations):
            book = await self.read(incident, [*refs, *pods], now)
        found = candidates(
            incident=incident,
            hypotheses=hypotheses,
            runbooks=runbooks,
            situations=book.situations,
            policy=book.policy,
            now=issued_at,
            tried=tried,
            check=book.refuse,
        )
        names = dict.fromkeys(runbook.metadata.name for _, runbook in matching(incident, hypotheses, off, tried))
        said = [Declined(name, Reason.ACTION_DISABLED, how_to_enable(*unreadable)) for name in names]
        return replace(found, declined=(*found.declined, *said)), book

    async def _attempts(self, incident: Incident, now: datetime) -> list[PastAttempt]:
        async with self._lock:
            if self._until is None or now >= self._until:
                self._history = await read_history(self._cluster, self._operator_namespace)
                self._until = now + HISTORY_FRESH
        others = [past for past in self._history if past.incident_uid != incident.metadata.uid]
        return [*others, *attempts_of(incident)]


async def _each(wanted: Mapping[str, Awaitable[T | None]]) -> dict[str, T]:
    """Those that exist."""
    read = await asyncio.gather(*wanted.values())
    return {name: found for name, found in zip(wanted, read, strict=True) if found is not None}


async def _situation(
    cluster: Cluster, ref: TargetRef, changes: ChangeHistory | None, with_config: bool
) -> Situation | None:
    """What an agent may not read is left alone, and keeps nobody from acting on another object."""
    try:
        return await read_situation(cluster, ref, changes, with_config=with_config)
    except NotFound:
        return None
    except Forbidden as error:
        _log.warning("An object cannot be read, so nothing is planned for it", error=str(error))
        return None


async def _namespace(cluster: Cluster, name: str) -> Object | None:
    try:
        return {"kind": "Namespace", **await cluster.get(NAMESPACE, None, name)}
    except NotFound:
        return None


async def _breaker(cluster: Cluster, operator_namespace: str) -> Breaker:
    """The executor asks again in any case; an agent that may not read it has no opinion on it."""
    try:
        breaker, _ = await read_breaker(cluster, operator_namespace)
    except Forbidden as error:
        _log.warning("The circuit breaker cannot be read", error=str(error))
        return Breaker()
    return breaker
