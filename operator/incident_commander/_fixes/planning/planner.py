"""Ranked candidate plans from hypotheses and Runbooks, with the reason for each rejected Runbook."""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial

from incident_commander._core.consensus.autonomy.review import is_more_automatic
from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.actions.drain_node import pods_to_evict
from incident_commander._fixes.actions.ownership import find_declared_owner
from incident_commander._fixes.planning import template
from incident_commander._fixes.planning.advice import prepend_remedy
from incident_commander._fixes.planning.approval.derivation import Derivation
from incident_commander._fixes.planning.approval.invalid_edits import reverts_invalid_edit
from incident_commander._fixes.planning.approval.replacement import add_blast_radius
from incident_commander._fixes.planning.approval.revisions import list_replaced_images
from incident_commander._fixes.planning.approval.writes import list_writes
from incident_commander._fixes.planning.autonomy.crossing import require_no_barrier
from incident_commander._fixes.planning.autonomy.decision import decide_autonomy
from incident_commander._fixes.planning.change_steps import (
    LENT_ROLLBACKS,
    decode_reversals,
    expand_step,
    find_offer,
    fits_change,
)
from incident_commander._fixes.planning.custom_fixes import require_offered
from incident_commander._fixes.planning.custom_resources import require_field_offered, resolve_resource
from incident_commander._fixes.planning.data import require_data_kept
from incident_commander._fixes.planning.delegation import may_delegate, require_only_delegated
from incident_commander._fixes.planning.delivery import choose_delivery, unwrap_plan, unwrap_proposal
from incident_commander._fixes.planning.deployments import (
    NO_WIDENING,
    Widening,
    add_doubts,
    list_unreverted,
    omit_unrelated,
)
from incident_commander._fixes.planning.failed_reverts import is_refuted, require_untried
from incident_commander._fixes.planning.fix_proposals.offers import require_open_offer
from incident_commander._fixes.planning.fix_proposals.provenance import require_reversible, require_volumes_kept
from incident_commander._fixes.planning.fix_proposals.steps import ProposedFix
from incident_commander._fixes.planning.offer.ranking import insert_offer, mention_offer
from incident_commander._fixes.planning.policy import get_bounds
from incident_commander._fixes.planning.preconditions import require
from incident_commander._fixes.planning.prevention import extend_verification, require_no_obstacle
from incident_commander._fixes.planning.preventive_revert import (
    lacks_release,
    prefer_due_restart,
    reverts_forecast_change,
)
from incident_commander._fixes.planning.provenance import BY_FACT, eviction_name
from incident_commander._fixes.planning.replacement.startable import require_startable
from incident_commander._fixes.planning.stakes import require_confidence
from incident_commander._fixes.planning.stuck_pods import list_stuck_pods
from incident_commander._fixes.planning.symptoms import build_verification, needs_symptom
from incident_commander._fixes.planning.tried import require_first_increase
from incident_commander._fixes.planning.verifiable import require_backends_kept, require_verifiable
from incident_commander._fixes.planning.whole_release import find_whole_rollback
from incident_commander._fixes.planning.widening import widen_plan
from incident_commander.api.incident import Incident
from incident_commander.api.kinds import INCIDENT
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import API_VERSION
from incident_commander.api.plan import (
    DELEGATED_ACTIONS,
    MAX_PROMQL_CHECKS,
    ActionName,
    Plan,
    PromQLCheck,
    Risk,
    Step,
    Verb,
    VerificationPlan,
    name_replacement_step,
)
from incident_commander.api.policy import GitOps, Mode, RemediationPolicy
from incident_commander.api.reasons import VoteReason
from incident_commander.api.runbook import Runbook, RunbookStep
from incident_commander.api.statement import LOCALISER, Hypothesis
from incident_commander.api.stored_text import has_appended_command
from incident_commander.errors import Refusal

MAX_PLANS = 4
_SWITCH_REASONS = ("ActionNotAllowed", "ActionDisabled", "NotOptedIn")
_ADDS_CAPACITY = (ActionName.SET_RESOURCES, ActionName.SCALE_WORKLOAD, ActionName.PATCH_HPA)
_RISKS = (Risk.LOW, Risk.MEDIUM, Risk.HIGH)

Situations = Mapping[str, Situation]
"""Situations keyed by ``str(TargetRef)``. Objects that do not exist have no entry."""


@dataclass(frozen=True, slots=True)
class Declined:
    """A Runbook that matched but was rejected. ``reason`` is a CamelCase constant."""

    runbook: str
    reason: str
    message: str
    summary: str = ""
    """A short form of the message, without a command that the length limit of advice would truncate."""
    missing_actions: tuple[str, ...] = ()
    """The actions that the policy lacks, if the Runbook fits otherwise."""


@dataclass(frozen=True, slots=True)
class Candidates:
    """At most four plans, best first."""

    plans: tuple[Plan, ...]
    declined: tuple[Declined, ...]

    @property
    def message(self) -> str:
        """A summary of the rejected Runbooks, or a note that none matched."""
        rejections = "; ".join(f"{d.runbook}: {d.reason} ({d.message})" for d in self.declined)
        if not self.plans and not rejections:
            return "no runbook matches any of the hypotheses"
        return rejections[:1024]


def match_runbooks(
    incident: Incident, hypotheses: Sequence[Hypothesis], runbooks: Sequence[Runbook], tried: Collection[str]
) -> list[tuple[Hypothesis, Runbook]]:
    """Return the matching (hypothesis, Runbook) pairs, sorted by confidence, priority and name."""
    pairs = [
        (hypothesis, runbook)
        for hypothesis in hypotheses
        if not is_refuted(hypothesis)
        for runbook in runbooks
        if runbook.metadata.name not in tried and _runbook_matches(incident, hypothesis, runbook)
    ]
    return sorted(pairs, key=lambda pair: (-pair[0].confidence, -pair[1].spec.priority, pair[1].metadata.name))


def list_targets(
    incident: Incident, hypotheses: Sequence[Hypothesis], runbooks: Sequence[Runbook], tried: Collection[str]
) -> list[TargetRef]:
    """Return the objects that must be read from the cluster before ``derive_candidates`` can derive plans."""
    by_key: dict[str, TargetRef] = {}
    for hypothesis, runbook in match_runbooks(incident, hypotheses, runbooks, tried):
        refs = [
            find_object(incident, hypothesis),
            *(ref for _, ref in _resolve_steps(incident, hypothesis, runbook)),
            *(r.target for r in decode_reversals(hypothesis, ActionName.ROLLBACK_HELM_RELEASE, LENT_ROLLBACKS)),
        ]
        by_key |= {str(ref): ref for ref in refs if ref is not None}
    return list(by_key.values())


def list_drained_pods(
    incident: Incident,
    hypotheses: Sequence[Hypothesis],
    runbooks: Sequence[Runbook],
    tried: Collection[str],
    situations: Situations,
) -> list[TargetRef]:
    """Return the pods that candidate drains would evict. Their nodes must already be in ``situations``."""
    evicted: dict[str, TargetRef] = {}
    for hypothesis, runbook in match_runbooks(incident, hypotheses, runbooks, tried):
        nodes = [ref for s, ref in _resolve_steps(incident, hypothesis, runbook) if s.action is ActionName.DRAIN_NODE]
        for node in (situations.get(str(ref)) for ref in nodes):
            try:
                evicted |= (
                    {str(build_target_ref(pod)): build_target_ref(pod) for pod in pods_to_evict(node)} if node else {}
                )
            except Refusal:
                continue  # Reported when the plan is derived.
    return list(evicted.values())


def derive_candidates(
    *,
    incident: Incident,
    hypotheses: Sequence[Hypothesis],
    runbooks: Sequence[Runbook],
    situations: Situations,
    policy: RemediationPolicy | None,
    now: datetime,
    tried: Collection[str],
    check: Callable[[Plan], None] = lambda _: None,
    restrict: Callable[[Plan], Plan] = lambda plan: plan,
) -> Candidates:
    """Derive and rank the plans that the policy allows, skipping the Runbooks named in ``tried``.

    ``check`` raises ``Refusal`` to reject a plan that could never be executed. ``restrict`` may first make it need
    approval.

    Plans are ranked by confidence, Runbook priority and lower risk; those in ``status.doubts`` are demoted. There is at
    most one plan per Runbook and one escalation-only plan.
    """
    plans: list[tuple[Hypothesis, Runbook, Plan]] = []
    declined: list[Declined] = []
    hypotheses = list(map(omit_unrelated, hypotheses))
    for hypothesis, runbook in match_runbooks(incident, hypotheses, runbooks, tried):
        name = runbook.metadata.name
        if any(done.metadata.name == name for _, done, _ in plans):
            continue
        refusals = [rejection.reason for rejection in declined]
        if not (isinstance(hypothesis, ProposedFix) or may_delegate(runbook, hypothesis, policy, refusals)):
            continue
        advised = _mention_reverted_fix(mention_offer(hypothesis, runbook, hypotheses, tried), runbook, declined)
        try:
            plan = restrict(derive(incident, advised, runbook, situations, policy, now))
            check(plan)
        except Refusal as refusal:
            if refusal.reason != "NotEdited":  # A revert does not apply to an object that no client changed.
                derive_under = partial(derive, incident, advised, runbook, situations, issued_at=now)
                missing = _list_missing_actions(refusal, derive_under, policy, check)
                declined.append(Declined(name, refusal.reason, str(refusal), refusal.summary, missing))
            continue
        plans.append((hypothesis, runbook, plan))
    plans.sort(key=lambda p: (-p[0].confidence, -p[1].spec.priority, _RISKS.index(p[2].risk), p[2].runbook))
    offer = find_offer(hypotheses)
    offered, plans = [p for p in plans if p[0] is offer], [p for p in plans if p[0] is not offer]
    _prefer_automatic_substitute(plans, situations)
    prefer_due_restart(plans, incident, policy)
    _demote_failed_fixes(plans, incident.status.doubts)
    _promote_symptom_fixes(plans)
    widenings: dict[str, Widening] = {}
    for ranked in (plans, offered):
        for index, (hypothesis, runbook, plan) in enumerate(ranked[:1]):  # Only the best plan is proposed.
            derive_with = partial(derive, incident, hypothesis, runbook, situations, policy, now)
            derive_wider = partial(_derive_wider, derive_with, check, restrict)
            plan, widenings[plan.runbook] = widen_plan(plan, hypothesis, derive_wider)
            ranked[index] = hypothesis, runbook, plan
    chosen: list[Plan] = []

    def derive_checked(hypothesis: Hypothesis, runbook: Runbook) -> Plan:
        derive_with = partial(derive, incident, hypothesis, runbook, situations, policy, now)
        return _derive_wider(derive_with, check, restrict, NO_WIDENING)

    for hypothesis, runbook, plan in insert_offer(plans, offered, hypotheses):
        if not any(other.runbook == plan.runbook or (plan.only_asks and other.only_asks) for other in chosen):
            widening = widenings.get(plan.runbook, NO_WIDENING)
            derive_with = partial(derive, incident, hypothesis, runbook, situations, policy, now, widening=widening)
            patch = _add_replacements(plan, derive_with, situations, check, restrict)
            untried = () if chosen else (other for other in runbooks if other.metadata.name not in tried)
            whole = find_whole_rollback(patch, hypothesis, untried, partial(derive_checked, hypothesis))
            chosen += [whole, patch] if whole else [patch]
    return Candidates(tuple(chosen[:MAX_PLANS]), tuple(declined))


def _derive_wider(
    derive_with: Callable[..., Plan],
    check: Callable[[Plan], None],
    restrict: Callable[[Plan], Plan],
    widening: Widening,
) -> Plan:
    plan = restrict(derive_with(widening=widening))
    check(plan)
    return plan


def _list_missing_actions(
    refusal: Refusal,
    derive_under: Callable[[RemediationPolicy], Plan],
    policy: RemediationPolicy | None,
    check: Callable[[Plan], None],
) -> tuple[str, ...]:
    """Return the actions that the policy lacks for a refused Runbook, or none if it would not fit with them either."""
    if policy is None or refusal.reason != "ActionNotAllowed":
        return ()
    spec = policy.spec.model_copy(update={"actions": list(ActionName)})
    try:
        plan = derive_under(policy.model_copy(update={"spec": spec}))
    except Refusal:
        return ()
    try:
        check(plan)
    except Refusal as denial:
        if denial.reason not in _SWITCH_REASONS:
            return ()
    writes = (step.action for step in plan.steps if step.verb is not Verb.NONE)
    return tuple(dict.fromkeys(action.value for action in writes if action not in policy.spec.actions))


def _add_replacements(
    plan: Plan,
    derive_with: Callable[[Sequence[Object]], Plan],
    situations: Situations,
    check: Callable[[Plan], None],
    restrict: Callable[[Plan], Plan],
) -> Plan:
    """Extend a plan to replace its stuck pods, unless that would get the fix refused or make it wait for approval."""
    if not (stuck := list_stuck_pods(plan, situations)):
        return plan
    try:
        extended = restrict(derive_with(stuck))
        check(extended)
    except Refusal:
        return plan
    return plan if is_more_automatic(plan, extended) else extended


def _prefer_automatic_substitute(plans: list[tuple[Hypothesis, Runbook, Plan]], situations: Situations) -> None:
    """If the best plan needs approval, promote a substitute for the same hypothesis that needs none."""
    if not plans or not plans[0][2].needs_approval:
        return
    for index, (hypothesis, _, other) in enumerate(plans):
        is_automatic = hypothesis is plans[0][0] and not other.only_asks and not other.needs_approval
        if is_automatic and _is_substitute(plans[0][2], other, situations):
            plans.insert(0, plans.pop(index))
            return


def _is_substitute(best: Plan, other: Plan, situations: Situations) -> bool:
    """Return True if ``best`` takes too many pods down, or ``other`` only adds capacity for the edit that it reverts.

    More capacity would only hide a bad image.
    """
    if best.blast_radius is not None and best.blast_radius.min_ready_pods is not None:
        return True
    adds_capacity = all(step.action in _ADDS_CAPACITY for step in other.steps if step.verb is not Verb.NONE)
    writes = list_writes(best, situations)
    return adds_capacity and any(write.source for write in writes) and not any(map(list_replaced_images, writes))


def _demote_failed_fixes(plans: list[tuple[Hypothesis, Runbook, Plan]], failed_runbooks: Collection[str]) -> None:
    """Move previously failed fixes behind others of equal confidence and no higher risk.

    Voters read the same Incident, so they derive the same order.
    """
    for start in reversed(range(len(plans))):
        for index in range(start, len(plans) - 1):
            (cause, _, plan), (other_cause, _, other) = plans[index : index + 2]
            if (
                f"{plan.cause}/{plan.runbook}" not in failed_runbooks
                or f"{other.cause}/{other.runbook}" in failed_runbooks
                or plan.only_asks
                or other.only_asks
                or cause.confidence != other_cause.confidence
                or _RISKS.index(other.risk) > _RISKS.index(plan.risk)
            ):
                break
            plans[index], plans[index + 1] = plans[index + 1], plans[index]


def _promote_symptom_fixes(plans: list[tuple[Hypothesis, Runbook, Plan]]) -> None:
    """Put fixes for a symptom first, unless the best plan fixes a diagnosed cause and has at least their priority."""
    if plans and not plans[0][2].is_symptom_only:
        _, runbook, best = plans[0]
        to_exceed = -1 if best.only_asks else runbook.spec.priority
        plans.sort(key=lambda entry: not (entry[2].is_symptom_only and entry[1].spec.priority > to_exceed))


def find_object(incident: Incident, hypothesis: Hypothesis) -> TargetRef | None:
    """Return the hypothesis's object, falling back to the Incident's target."""
    return hypothesis.object or incident.spec.target_ref


def merge_verification(plan: VerificationPlan, policy: RemediationPolicy | None) -> VerificationPlan:
    """Return the Runbook's verification with the policy's overrides and PromQL checks added."""
    if policy is None:
        return plan
    overrides = policy.spec.verification
    checks = _list_checks(plan, policy)[:MAX_PROMQL_CHECKS]  # only an escalation, which runs none, can have more
    return plan.model_copy(update=overrides.model_dump(exclude={"promql"}, exclude_none=True) | {"promql": checks})


def _list_checks(plan: VerificationPlan, policy: RemediationPolicy | None) -> list[PromQLCheck]:
    required = policy.spec.verification.promql if policy is not None else []
    return [*required, *(check for check in plan.promql if check not in required)]


def _require_checks_fit(plan: VerificationPlan, policy: RemediationPolicy | None) -> None:
    """Raise ``Refusal`` if a check would be dropped, because a fix that fails it could then pass verification."""
    if (count := len(_list_checks(plan, policy))) > MAX_PROMQL_CHECKS:
        raise Refusal(
            VoteReason.NOT_MEASURABLE,
            f"the Runbook and the matching policies define {count} PromQL checks, and the limit is "
            f"{MAX_PROMQL_CHECKS}; remove or combine entries of spec.verification.promql",
        )


def _runbook_matches(incident: Incident, hypothesis: Hypothesis, runbook: Runbook) -> bool:
    """Return True if ``spec.match`` is satisfied, including a symptom that must have been measured."""
    if isinstance(hypothesis, template.SymptomMatch):
        return hypothesis.runbook == runbook.metadata.name
    return isinstance(hypothesis, ProposedFix) or (
        hypothesis.cause in runbook.spec.match.causes
        and not explain_mismatch(incident, hypothesis, runbook)
        and not needs_symptom(runbook)
        and fits_change(runbook.spec.steps, hypothesis)
        and not lacks_release(runbook.spec.steps, hypothesis)
    )


def explain_mismatch(incident: Incident, hypothesis: Hypothesis, runbook: Runbook) -> str:
    """Return why the cause, confidence, alerts or object kind do not satisfy ``spec.match``, or an empty string."""
    match, subject = runbook.spec.match, find_object(incident, hypothesis)
    if hypothesis.analyser == LOCALISER and any(s.action is not ActionName.ESCALATE for s in runbook.spec.steps):
        return "the diagnosis found only the location of the failure, not its cause"
    if match.causes and hypothesis.cause not in match.causes:
        return f"spec.match.causes does not include {hypothesis.cause}"
    if match.causes and hypothesis.confidence < match.min_confidence:
        return f"spec.match.minConfidence is {match.min_confidence}, but the diagnosis has {hypothesis.confidence}"
    alerts = sorted({alert.name for alert in incident.spec.alerts})
    if match.alerts and set(match.alerts).isdisjoint(alerts):
        return f"spec.match.alerts names none of the Incident's alerts ({', '.join(alerts) or 'it has none'})"
    if match.targets and str(incident.spec.target_ref) not in match.targets:
        return f"spec.match.targets does not include {incident.spec.target_ref or 'an Incident without a target'}"
    if match.kinds and (subject is None or subject.kind not in match.kinds):
        return f"spec.match.kinds does not include {subject.kind if subject else 'an Incident without a target'}"
    return ""


def derive(
    incident: Incident,
    hypothesis: Hypothesis,
    runbook: Runbook,
    situations: Situations,
    policy: RemediationPolicy | None,
    issued_at: datetime,
    stuck_pods: Sequence[Object] = (),
    widening: Widening = NO_WIDENING,
) -> Plan:
    """Derive the plan that a Runbook yields for a hypothesis, then replace ``stuck_pods``. Deterministic.

    ``widening`` has the writes that revert more of the same deployment.

    Raises ``Refusal`` if a precondition fails, a fact or an object is missing, an action refuses, or the confidence is
    too low for the plan's risk.
    """
    hypothesis = add_doubts(hypothesis, widening, runbook)
    subject = find_object(incident, hypothesis)
    if subject is None and not runbook.spec.match.causes:
        raise Refusal("NoTarget", "the alert identifies no workload; set the Runbook's spec.defaultTarget")
    symptom = template.get_symptom(hypothesis)
    verification = build_verification(runbook, symptom, incident.spec.target_ref)
    if any(step.action is not ActionName.ESCALATE for step in runbook.spec.steps):
        if not reverts_forecast_change(runbook.spec.steps, hypothesis):  # An obstacle concerns buying time.
            require_no_obstacle(hypothesis, policy)
        _require_checks_fit(verification, policy)
    for precondition in runbook.spec.preconditions:
        require(precondition, hypothesis, _require_situation(situations, subject))
    fix_proposal = hypothesis.reference if isinstance(hypothesis, ProposedFix) else None
    values = None if fix_proposal else template.build_values(incident, hypothesis)
    steps: list[Step] = []
    for runbook_step, ref in widening.add_to(list(_resolve_steps(incident, hypothesis, runbook))):
        _require_allowed(policy, runbook_step.action)
        _require_proposable(incident, hypothesis, runbook_step, ref, situations, issued_at)
        advised_step = _prepend_remedy(runbook_step, hypothesis, acted=bool(steps))
        steps.append(_build_step(incident, ref, advised_step, values, situations, policy, issued_at))
        if steps[-1].action is ActionName.DRAIN_NODE:
            _require_allowed(policy, ActionName.EVICT_POD)
            steps += _build_evictions(_require_situation(situations, steps[-1].target), situations, policy, issued_at)
    for step in () if fix_proposal else steps:  # A FixProposal is an explicit request, and never runs twice.
        require_first_increase(step, incident.status.execution.attempts)
    if not steps:
        raise Refusal("NoTarget", "no object of the change can be reverted automatically")
    steps += (_build_replacement(build_target_ref(pod), situations, policy, issued_at) for pod in stuck_pods)
    require_only_delegated(steps)
    is_executable, delivery = choose_delivery(runbook, steps, situations, policy)
    if is_executable:
        steps = [unwrap_proposal(step, situations, policy, issued_at) for step in steps]
    proposal = _explain_proposal_only(steps, situations)
    plan = Plan(
        incident_uid=incident.metadata.uid,
        issued_at=issued_at,
        runbook=runbook.metadata.name,
        cause=hypothesis.cause,
        symptom=symptom,
        fix_proposal=fix_proposal,
        object=subject or incident_ref(incident),
        steps=steps,
        verification=merge_verification(verification, policy),
        risk=max((s.risk for s in steps), key=_RISKS.index),
        proposal_only=bool(proposal),
        proposal_reason=proposal[:1024],
        delivery=delivery,
        summary=_summarize(steps),
    )
    unreverted = list_unreverted(plan, incident.status.hypotheses if fix_proposal else [hypothesis])
    plan = plan.model_copy(update={"unreverted": unreverted})
    require_offered(incident, plan, runbook)
    require_untried(incident, plan, situations)
    for step in (step for step in steps if step.sets_field and not fix_proposal):
        require_field_offered(incident, runbook, step, situations[str(step.target)].target)
    plan = extend_verification(incident, plan)
    plan = plan.model_copy(update={"reverts_invalid_edit": reverts_invalid_edit(plan, hypothesis, situations) or None})
    require_no_barrier(list_writes(unwrap_plan(plan, situations, policy), situations))
    require_data_kept(plan, hypothesis, situations)
    require_startable(list_writes(plan, situations))
    require_backends_kept(plan, situations)
    if plan.is_proposed_fix:
        require_reversible(plan)
        require_volumes_kept(list_writes(plan, situations))
        require_verifiable(plan, situations)
    else:
        require_confidence(plan, hypothesis, situations, policy)
    plan = add_blast_radius(plan, situations, policy)
    return decide_autonomy(Derivation(incident, hypothesis, runbook, situations, policy, plan))


def _require_proposable(
    incident: Incident,
    hypothesis: Hypothesis,
    step: RunbookStep,
    ref: TargetRef | None,
    situations: Situations,
    issued_at: datetime,
) -> None:
    if isinstance(hypothesis, ProposedFix) and ref is not None:
        require_open_offer(incident, step, ref, situations.get(str(ref)), issued_at)


def _build_step(
    incident: Incident,
    ref: TargetRef | None,
    runbook_step: RunbookStep,
    values: Mapping[str, str] | None,
    situations: Situations,
    policy: RemediationPolicy | None,
    now: datetime,
) -> Step:
    """Turn a Runbook step into a plan step, with its parameters expanded and its write computed.

    If a GitOps tool or other controller would revert the write, the step becomes a GitOpsProposal unless the policy
    allows patching. Without ``values``, parameters are literal. Raises ``Refusal`` if the step cannot be planned.
    """
    escalate = runbook_step.action is ActionName.ESCALATE
    expand = template.expand_for_display if escalate else template.expand
    parameters = {
        name: text if values is None else expand(text, values) for name, text in runbook_step.parameters.items()
    }
    if escalate:
        # An escalation must work even without an existing target.
        known = situations.get(str(ref))
        situation = known if known and not known.is_deleted else Situation(target=_as_object(incident))
    else:
        situation = _require_situation(situations, ref)
    name = runbook_step.action
    is_direct = name not in (ActionName.ESCALATE, ActionName.GITOPS_PROPOSAL, *DELEGATED_ACTIONS)
    edits_target = is_direct and not runbook_step.runs_template
    if edits_target and "trigger" not in parameters and _would_be_reverted(situation, policy):
        name, parameters = ActionName.GITOPS_PROPOSAL, {"action": name.value, **parameters}
    return CATALOGUE[name].plan(
        situation,
        runbook_step.add_patch(parameters),
        bounds=get_bounds(policy),
        issued_at=now,
        step_name=runbook_step.name,
    )


def _prepend_remedy(step: RunbookStep, hypothesis: Hypothesis, *, acted: bool) -> RunbookStep:
    """Prepend the remedy to an Escalate step, unless it is a manual command that an earlier step has replaced."""
    remedy = hypothesis.facts.get("remedy", "")
    if step.action is not ActionName.ESCALATE or not remedy or (acted and has_appended_command(remedy)):
        return step
    parameters = {name: prepend_remedy(text, remedy) for name, text in step.parameters.items()}
    return step.model_copy(update={"parameters": parameters})


def _mention_reverted_fix(hypothesis: Hypothesis, runbook: Runbook, declined: Sequence[Declined]) -> Hypothesis:
    """Start an escalation's advice with the reason, if the fix is withheld because a user or pipeline reverted it."""
    reason = next((rejection.summary for rejection in declined if rejection.reason == "UndoneByPerson"), "")
    if not reason or any(step.action is not ActionName.ESCALATE for step in runbook.spec.steps):
        return hypothesis
    remedy = f"The fix is not repeated ({reason}). {hypothesis.facts.get('remedy', '')}".strip()
    return hypothesis.model_copy(update={"facts": {**hypothesis.facts, "remedy": remedy}})


def _build_evictions(
    node: Situation, situations: Situations, policy: RemediationPolicy | None, now: datetime
) -> Sequence[Step]:
    """Build one step per pod that a drain evicts, so that guards check each eviction separately."""
    evict, bounds = CATALOGUE[ActionName.EVICT_POD], get_bounds(policy)
    steps = []
    for pod in pods_to_evict(node):
        situation = _require_situation(situations, build_target_ref(pod))
        name = eviction_name(build_target_ref(pod))
        steps.append(evict.plan(situation, {}, bounds=bounds, issued_at=now, step_name=name))
    return steps


def _build_replacement(pod: TargetRef, situations: Situations, policy: RemediationPolicy | None, now: datetime) -> Step:
    _require_allowed(policy, ActionName.DELETE_POD)
    situation, name = _require_situation(situations, pod), name_replacement_step(pod)
    return CATALOGUE[ActionName.DELETE_POD].plan(
        situation, {}, bounds=get_bounds(policy), issued_at=now, step_name=name
    )


def _resolve_steps(
    incident: Incident, hypothesis: Hypothesis, runbook: Runbook
) -> Iterator[tuple[RunbookStep, TargetRef | None]]:
    """Yield the Runbook's steps with their objects."""
    for index, step in enumerate(runbook.spec.steps):
        if isinstance(hypothesis, ProposedFix):
            yield step, hypothesis.targets[index]
        elif step.on == "Change":
            yield from expand_step(step, hypothesis)
        else:
            yield step, _resolve_target(incident, hypothesis, step)


def _resolve_target(incident: Incident, hypothesis: Hypothesis, step: RunbookStep) -> TargetRef | None:
    """Return the object that a Runbook step's ``on`` field selects, or None if it is unknown."""
    if step.resource is not None:
        return resolve_resource(incident, step, template.build_values(incident, hypothesis))
    if step.on == "Target":
        return incident.spec.target_ref
    subject = find_object(incident, hypothesis)
    if step.on == "Object":
        return subject
    kind, fact = BY_FACT[step.on]
    name = hypothesis.facts.get(fact)
    if name is None or subject is None:
        return None
    return TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=subject.namespace, name=name)


def _require_situation(situations: Situations, ref: TargetRef | None) -> Situation:
    """Return the state that was read for a target, or raise ``Refusal`` (``NoTarget``, ``TargetNotFound``)."""
    if ref is None:
        raise Refusal("NoTarget", "the diagnosis names no object to act on")
    situation = situations.get(str(ref))
    if situation is None:
        raise Refusal("TargetNotFound", f"{ref} does not exist, or could not be read")
    return situation


def _require_allowed(policy: RemediationPolicy | None, action: ActionName) -> None:
    """Raise ``Refusal`` if a policy in Approve or Auto mode does not allow the action."""
    if policy is None or policy.spec.mode is Mode.OBSERVE or action is ActionName.ESCALATE:
        return
    if action not in policy.spec.actions:
        raise Refusal("ActionNotAllowed", f"RemediationPolicy {policy.metadata.name} does not allow {action}")


def _would_be_reverted(situation: Situation, policy: RemediationPolicy | None) -> bool:
    """Return True if a controller would revert a patch and the policy does not allow patching anyway."""
    patch = policy is not None and policy.spec.git_ops is GitOps.PATCH
    return not patch and find_declared_owner(situation.target, situation.related)[1].reverts


def _explain_proposal_only(steps: Sequence[Step], situations: Situations) -> str:
    """Return why the plan must be applied manually, or an empty string."""
    for step in steps:
        if step.action is ActionName.GITOPS_PROPOSAL:
            situation = _require_situation(situations, step.target)
            managed, owner = find_declared_owner(situation.target, situation.related)
            return (
                f"{build_target_ref(managed)} is managed by {owner}, which would revert a patch: make the change there"
            )
    return ""


def _summarize(steps: Sequence[Step]) -> str:
    """Join the step summaries. An escalation-only plan has no summary, since its step holds the text."""
    only_escalates = all(step.action is ActionName.ESCALATE for step in steps)
    return "" if only_escalates else "; ".join(step.summary for step in steps)


def incident_ref(incident: Incident) -> TargetRef:
    """Return a reference to the Incident itself, for an escalation that has no other object."""
    meta = incident.metadata
    return TargetRef(
        api_version=API_VERSION, kind="Incident", namespace=meta.namespace, name=meta.name, uid=meta.uid or None
    )


def _as_object(incident: Incident) -> Object:
    """Return a minimal Incident manifest, as the target of an Escalate step that has no other object."""
    meta = incident.metadata
    return INCIDENT.body(metadata={"namespace": meta.namespace, "name": meta.name, "uid": meta.uid})
