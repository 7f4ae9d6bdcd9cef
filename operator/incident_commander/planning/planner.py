"""From hypotheses and runbooks to candidate plans, best first, and why the others are none."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander.actions.action import Situation
from incident_commander.actions.catalogue import CATALOGUE
from incident_commander.actions.drain_node import pods_to_evict
from incident_commander.actions.ownership import find_declared_owner
from incident_commander.api.incident import Incident
from incident_commander.api.kinds import INCIDENT
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import API_VERSION
from incident_commander.api.plan import ActionName, Plan, Risk, Step, VerificationPlan
from incident_commander.api.policy import GitOps, Mode, RemediationPolicy
from incident_commander.api.runbook import Runbook, RunbookStep
from incident_commander.api.statement import Hypothesis
from incident_commander.consensus.digest import with_digest
from incident_commander.errors import Refusal
from incident_commander.evidence.evidence import target_of
from incident_commander.planning import template
from incident_commander.planning.blast_radius import compute_blast_radius, explain_pending_config
from incident_commander.planning.data import explain_data_loss, require_data_kept
from incident_commander.planning.intent import find_intent_conflict, is_substitute
from incident_commander.planning.onset import find_onset_conflict
from incident_commander.planning.policy import bounds_of
from incident_commander.planning.preconditions import require
from incident_commander.planning.provenance import BY_FACT, eviction_name
from incident_commander.planning.stakes import require_sure
from incident_commander.ports import Object

MAX_PLANS = 4
_RISKS = (Risk.LOW, Risk.MEDIUM, Risk.HIGH)

Situations = Mapping[str, Situation]
"""What was read, by ``str(TargetRef)``. An object that does not exist is absent."""


@dataclass(frozen=True, slots=True)
class Declined:
    """A runbook that matched and is no candidate; ``reason`` is a CamelCase constant."""

    runbook: str
    reason: str
    message: str


@dataclass(frozen=True, slots=True)
class Candidates:
    """At most four plans, best first."""

    plans: tuple[Plan, ...]
    declined: tuple[Declined, ...]

    @property
    def message(self) -> str:
        """Why nothing fits, or what else was considered."""
        said = "; ".join(f"{d.runbook}: {d.reason} ({d.message})" for d in self.declined)
        if not self.plans and not said:
            return "no runbook matches any of the hypotheses"
        return said[:1024]


def matching(
    incident: Incident, hypotheses: Sequence[Hypothesis], runbooks: Sequence[Runbook], tried: Collection[str]
) -> list[tuple[Hypothesis, Runbook]]:
    """Which runbook would mend which hypothesis: the most confident first, then by priority, then by name."""
    alerts = {alert.name for alert in incident.spec.alerts}
    pairs = [
        (hypothesis, runbook)
        for hypothesis in hypotheses
        for runbook in runbooks
        if runbook.metadata.name not in tried and _matches(incident, hypothesis, runbook, alerts)
    ]
    return sorted(pairs, key=lambda pair: (-pair[0].confidence, -pair[1].spec.priority, pair[1].metadata.name))


def targets(
    incident: Incident, hypotheses: Sequence[Hypothesis], runbooks: Sequence[Runbook], tried: Collection[str]
) -> list[TargetRef]:
    """The objects whose situation ``candidates`` will ask for."""
    found: dict[str, TargetRef] = {}
    for hypothesis, runbook in matching(incident, hypotheses, runbooks, tried):
        wanted = [object_of(incident, hypothesis), *(_ref(incident, hypothesis, s) for s in runbook.spec.steps)]
        found |= {str(ref): ref for ref in wanted if ref is not None}
    return list(found.values())


def moved(
    incident: Incident,
    hypotheses: Sequence[Hypothesis],
    runbooks: Sequence[Runbook],
    tried: Collection[str],
    situations: Situations,
) -> list[TargetRef]:
    """The pods that drains among the candidates would move, known once their nodes have been read."""
    found: dict[str, TargetRef] = {}
    for hypothesis, runbook in matching(incident, hypotheses, runbooks, tried):
        nodes = [_ref(incident, hypothesis, s) for s in runbook.spec.steps if s.action is ActionName.DRAIN_NODE]
        for node in (situations.get(str(ref)) for ref in nodes):
            try:
                found |= {str(target_of(pod)): target_of(pod) for pod in pods_to_evict(node)} if node else {}
            except Refusal:
                continue  # the plan tells why
    return list(found.values())


def candidates(
    *,
    incident: Incident,
    hypotheses: Sequence[Hypothesis],
    runbooks: Sequence[Runbook],
    situations: Situations,
    policy: RemediationPolicy | None,
    now: datetime,
    tried: Collection[str],
    check: Callable[[Plan], None] = lambda _: None,
) -> Candidates:
    """Plans issued at ``now``, bounded by the policy. ``tried`` are names of runbooks that had their chance.

    ``check`` raises ``Refusal`` for a plan that would never be carried out: the next runbook is taken.

    Ranked by confidence of the hypothesis, then priority of the runbook, then lower risk; what the Incident's status
    doubts steps back. One plan per runbook, and one that only escalates at most: people need not be asked twice.
    """
    plans: list[tuple[Hypothesis, Runbook, Plan]] = []
    declined: list[Declined] = []
    for hypothesis, runbook in matching(incident, hypotheses, runbooks, tried):
        name = runbook.metadata.name
        if any(done.metadata.name == name for _, done, _ in plans):
            continue
        untried = not plans and not incident.status.execution.attempts
        floored = untried and any(one.reason == "BelowHealthyFloor" for one in declined)
        advised = _mention_reverted_fix(_by_hand(hypothesis) if floored else hypothesis, runbook, declined)
        try:
            plan = derive(incident, advised, runbook, situations, policy, now)
            check(plan)
        except Refusal as refusal:
            declined.append(Declined(name, refusal.reason, str(refusal)))
            continue
        plans.append((hypothesis, runbook, plan))
    plans.sort(key=lambda p: (-p[0].confidence, -p[1].spec.priority, _RISKS.index(p[2].risk), p[2].runbook))
    _prefer_keeping_edits(plans, situations)
    _step_back(plans, incident.status.doubts)
    chosen: list[Plan] = []
    for _, _, plan in plans:
        if not (plan.only_asks and any(one.only_asks for one in chosen)):
            chosen.append(plan)
    return Candidates(tuple(chosen[:MAX_PLANS]), tuple(declined))


def _prefer_keeping_edits(plans: list[tuple[Hypothesis, Runbook, Plan]], situations: Situations) -> None:
    """If the best plan overrides a user's edit, promote a substitute for the same hypothesis that keeps it."""
    if not plans:
        return
    hypothesis, _, best = plans[0]
    for index, (other_hypothesis, _, other) in enumerate(plans):
        fits = other is best or (other_hypothesis is hypothesis and is_substitute(best, other))
        if fits and find_intent_conflict(other, hypothesis, situations, None) is None:
            plans.insert(0, plans.pop(index))
            return


def _step_back(plans: list[tuple[Hypothesis, Runbook, Plan]], doubts: Collection[str]) -> None:
    """Let fixes that failed before come after others of the same confidence, but not after any that risks more.

    Who votes has the same Incident, and so the same order.
    """
    for start in reversed(range(len(plans))):
        for at in range(start, len(plans) - 1):
            (cause, _, plan), (other_cause, _, other) = plans[at : at + 2]
            if (
                f"{plan.cause}/{plan.runbook}" not in doubts
                or f"{other.cause}/{other.runbook}" in doubts
                or plan.only_asks
                or other.only_asks
                or cause.confidence != other_cause.confidence
                or _RISKS.index(other.risk) > _RISKS.index(plan.risk)
            ):
                break
            plans[at], plans[at + 1] = plans[at + 1], plans[at]


def object_of(incident: Incident, hypothesis: Hypothesis) -> TargetRef | None:
    """What the hypothesis is about: the object it names, else the Incident's target."""
    return hypothesis.object or incident.spec.target_ref


def merge_verification(plan: VerificationPlan, policy: RemediationPolicy | None) -> VerificationPlan:
    """The runbook's verification with the policy's overrides and its PromQL checks added."""
    if policy is None:
        return plan
    wanted = policy.spec.verification
    # The policy's checks first: they must not be crowded out.
    checks = [*wanted.promql, *plan.promql][:8]
    return plan.model_copy(update=wanted.model_dump(exclude={"promql"}, exclude_none=True) | {"promql": checks})


def _matches(incident: Incident, hypothesis: Hypothesis, runbook: Runbook, alerts: Collection[str]) -> bool:
    match, about = runbook.spec.match, object_of(incident, hypothesis)
    if hypothesis.cause not in match.causes or hypothesis.confidence < match.min_confidence:
        return False
    if match.alerts and not set(match.alerts) & set(alerts):
        return False
    return not match.kinds or (about is not None and about.kind in match.kinds)


def derive(
    incident: Incident,
    hypothesis: Hypothesis,
    runbook: Runbook,
    situations: Situations,
    policy: RemediationPolicy | None,
    issued_at: datetime,
) -> Plan:
    """The plan that a runbook yields for a hypothesis: with equal arguments always the same one.

    Raises ``Refusal``: a precondition does not hold, a fact or an object is missing, an action refuses, or the
    hypothesis is not sure enough for what is at stake.
    """
    about = object_of(incident, hypothesis)
    for precondition in runbook.spec.preconditions:
        require(precondition, hypothesis, _situation(situations, about))
    values = template.values_of(incident, hypothesis)
    steps: list[Step] = []
    for wanted in runbook.spec.steps:
        _allow(policy, wanted.action)
        told = _with_remedy(wanted, hypothesis, acted=bool(steps))
        steps.append(_step(incident, hypothesis, told, values, situations, policy, issued_at))
        if steps[-1].action is ActionName.DRAIN_NODE:
            _allow(policy, ActionName.EVICT_POD)
            steps += _evictions(_situation(situations, steps[-1].target), situations, policy, issued_at)
    proposal = _proposal(steps, situations)
    plan = Plan(
        incident_uid=incident.metadata.uid,
        issued_at=issued_at,
        runbook=runbook.metadata.name,
        cause=hypothesis.cause,
        object=about or incident_ref(incident),
        steps=steps,
        verification=merge_verification(runbook.spec.verification, policy),
        risk=max((s.risk for s in steps), key=_RISKS.index),
        proposal_only=bool(proposal),
        proposal_reason=proposal[:1024],
        summary=_summary(steps),
    )
    require_data_kept(plan, hypothesis, situations, policy)
    require_sure(plan, hypothesis, situations, policy)
    plan = plan.model_copy(update={"blast_radius": compute_blast_radius(plan, situations)})
    reasons = [
        explain_data_loss(plan, policy),
        find_onset_conflict(plan, hypothesis, situations),
        explain_pending_config(plan.blast_radius, runbook, hypothesis),
        find_intent_conflict(plan, hypothesis, situations, policy),
    ]
    return with_digest(plan.model_copy(update={"approval_reason": "; ".join(filter(None, reasons))[:1024] or None}))


def _step(
    incident: Incident,
    hypothesis: Hypothesis,
    wanted: RunbookStep,
    values: Mapping[str, str],
    situations: Situations,
    policy: RemediationPolicy | None,
    now: datetime,
) -> Step:
    escalate = wanted.action is ActionName.ESCALATE
    expand = template.expand_for_people if escalate else template.expand
    parameters = {name: expand(text, values) for name, text in wanted.parameters.items()}
    ref = _ref(incident, hypothesis, wanted)
    if escalate:
        # People are asked even when there is nothing (any more) to point at.
        situation = situations.get(str(ref)) or Situation(target=_as_object(incident))
    else:
        situation = _situation(situations, ref)
    name = wanted.action
    if name not in (ActionName.ESCALATE, ActionName.GITOPS_PROPOSAL) and _reverted(situation, policy):
        name, parameters = ActionName.GITOPS_PROPOSAL, {"action": name.value, **parameters}
    return CATALOGUE[name].plan(situation, parameters, bounds=bounds_of(policy), issued_at=now, step_name=wanted.name)


def _with_remedy(step: RunbookStep, hypothesis: Hypothesis, *, acted: bool) -> RunbookStep:
    """People are told first what helps; after a fix, not the command that they would have used instead."""
    remedy = hypothesis.facts.get("remedy", "")
    if step.action is not ActionName.ESCALATE or not remedy or (acted and ": kubectl " in remedy):
        return step
    first = "${facts.remedy} " if remedy.endswith(".") else "${facts.remedy}. "
    return step.model_copy(update={"parameters": {name: first + text for name, text in step.parameters.items()}})


def _mention_reverted_fix(hypothesis: Hypothesis, runbook: Runbook, declined: Sequence[Declined]) -> Hypothesis:
    """Start an escalation's advice with the reason, if the fix is withheld because a user or pipeline reverted it."""
    reason = next((one.message for one in declined if one.reason == "UndoneByPerson"), "")
    if not reason or any(step.action is not ActionName.ESCALATE for step in runbook.spec.steps):
        return hypothesis
    reason = reason.partition(": kubectl ")[0]  # The length limit would truncate the command; `show` prints it.
    remedy = f"The fix is not repeated ({reason}). {hypothesis.facts.get('remedy', '')}".strip()
    return hypothesis.model_copy(update={"facts": {**hypothesis.facts, "remedy": remedy}})


def _by_hand(hypothesis: Hypothesis) -> Hypothesis:
    """With the rollback as its remedy: people may end the last ready pod, and a machine may not."""
    if "remedy" in hypothesis.facts or hypothesis.object is None or not template.goes_back(hypothesis):
        return hypothesis
    words = template.expand_for_people(template.GO_BACK, template.values_of(Incident(), hypothesis))
    return hypothesis.model_copy(update={"facts": {**hypothesis.facts, "remedy": words}})


def _evictions(
    node: Situation, situations: Situations, policy: RemediationPolicy | None, now: datetime
) -> Sequence[Step]:
    """One step for each pod that a drain moves: each is judged by itself, and is carried out or not."""
    evict, bounds = CATALOGUE[ActionName.EVICT_POD], bounds_of(policy)
    found = []
    for pod in pods_to_evict(node):
        situation = _situation(situations, target_of(pod))
        name = eviction_name(target_of(pod))
        found.append(evict.plan(situation, {}, bounds=bounds, issued_at=now, step_name=name))
    return found


def _ref(incident: Incident, hypothesis: Hypothesis, step: RunbookStep) -> TargetRef | None:
    if step.on == "Target":
        return incident.spec.target_ref
    about = object_of(incident, hypothesis)
    if step.on == "Object":
        return about
    kind, fact = BY_FACT[step.on]
    name = hypothesis.facts.get(fact)
    if name is None or about is None:
        return None
    return TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=about.namespace, name=name)


def _situation(situations: Situations, ref: TargetRef | None) -> Situation:
    if ref is None:
        raise Refusal("NoTarget", "the diagnosis names no object to act on")
    found = situations.get(str(ref))
    if found is None:
        raise Refusal("TargetNotFound", f"{ref} does not exist, or could not be read")
    return found


def _allow(policy: RemediationPolicy | None, action: ActionName) -> None:
    """What the policy would never let through is no candidate where plans are carried out."""
    if policy is None or policy.spec.mode is Mode.OBSERVE or action is ActionName.ESCALATE:
        return
    if action not in policy.spec.actions:
        raise Refusal("ActionNotAllowed", f"RemediationPolicy {policy.metadata.name} does not allow {action}")


def _reverted(situation: Situation, policy: RemediationPolicy | None) -> bool:
    """Whether a patch would be taken back behind our back, so that it is only proposed."""
    patch = policy is not None and policy.spec.git_ops is GitOps.PATCH
    return not patch and find_declared_owner(situation.target, situation.related)[1].reverts


def _proposal(steps: Sequence[Step], situations: Situations) -> str:
    """Why the plan is for people only, or the empty string."""
    for step in steps:
        if step.action is ActionName.GITOPS_PROPOSAL:
            situation = _situation(situations, step.target)
            managed, owner = find_declared_owner(situation.target, situation.related)
            return f"{target_of(managed)} is kept by {owner}, which would revert a patch: make the change there"
    return ""


def _summary(steps: Sequence[Step]) -> str:
    """Nothing where people are only asked: the one step says it."""
    only_asks = all(step.action is ActionName.ESCALATE for step in steps)
    return "" if only_asks else "; ".join(step.summary for step in steps)


def incident_ref(incident: Incident) -> TargetRef:
    """The Incident as an object: what an escalation without any other object is about."""
    meta = incident.metadata
    return TargetRef(
        api_version=API_VERSION, kind="Incident", namespace=meta.namespace, name=meta.name, uid=meta.uid or None
    )


def _as_object(incident: Incident) -> Object:
    meta = incident.metadata
    return INCIDENT.body(metadata={"namespace": meta.namespace, "name": meta.name, "uid": meta.uid})
