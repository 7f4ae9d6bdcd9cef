"""The executor's guards, evaluated on inputs that an agent has already read. Pure."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta

from incident_commander._core.consensus.log_readers import mark_unconfirmed
from incident_commander._core.ports import Object
from incident_commander._core.tables.autonomy.rules import LateRule
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.guards.chain import BEFORE_APPROVAL, evaluate
from incident_commander._fixes.guards.enabled import explain_disabled_action
from incident_commander._fixes.guards.guard import Breaker, GuardInput, GuardVerdict, PastAttempt, deny
from incident_commander._fixes.planning.approval.proposers import explain_untrusted_proposer
from incident_commander._fixes.planning.approval.writes import list_writes
from incident_commander._fixes.planning.autonomy.decision import explain_stricter_policy
from incident_commander._fixes.planning.blast_radius import compute_impact
from incident_commander._fixes.planning.fix_proposals.relevance import list_other_objects
from incident_commander._fixes.planning.policy import get_mode, select_policy
from incident_commander.api.custom_fields import NO_CUSTOM_FIELDS, CustomFields
from incident_commander.api.incident import Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Plan, Step, Verb
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

MAX_GUARD_WAIT = timedelta(minutes=5)
"""How long the executor can wait for a guard before votes expire. Shorter delays do not cause a rejection."""


@dataclass(frozen=True, slots=True)
class Rulebook:
    """All guard inputs. ``situations`` is keyed by ``str(TargetRef)`` and omits targets that do not exist.

    ``broken`` is the denial to report if the attempt history cannot be parsed.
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
    custom_fields: CustomFields = NO_CUSTOM_FIELDS
    reverts_objects: bool = False

    @property
    def policy(self) -> RemediationPolicy | None:
        """The policy for the Incident's target. None means Observe mode."""
        ref = self.incident.spec.target_ref
        return self._policy_for(ref) if ref is not None else None

    @property
    def mode(self) -> Mode:
        """The mode of the target's policy."""
        return get_mode(self.policy)

    def objections(self, plan: Plan) -> list[GuardVerdict]:
        """Return the plan's current guard denials, in guard order.

        In Observe mode and for proposal-only plans, the only possible denial is a disabled action or field.
        """
        for step in plan.steps:
            if problem := explain_disabled_action(step, self.disabled_actions, self.reverts_objects):
                return [deny(Reason.ACTION_DISABLED, f"step {step.name}: {problem}", guard="enabled")]
            if step.sets_field and (problem := self.custom_fields.explain_unlisted(step.target, step.parameters)):
                return [deny("FieldNotListed", f"step {step.name}: {problem}", guard="enabled")]
        if self.mode is Mode.OBSERVE or plan.proposal_only:
            return []
        if self.broken is not None:
            return [self.broken]
        denials: dict[tuple[str, str], GuardVerdict] = {}
        for step in plan.steps:
            if step.verb is Verb.NONE:
                continue
            if str(step.target) not in self.situations:
                return [deny(Reason.TARGET_DELETED, f"step {step.name}: {step.target} does not exist", guard="scope")]
            for verdict in self.list_denials(plan, step):
                objection = replace(verdict, message=f"step {step.name}: {verdict.message}")
                denials.setdefault((verdict.guard, verdict.reason), objection)
        return list(denials.values())

    def list_denials(self, plan: Plan, step: Step) -> list[GuardVerdict]:
        """Return the guards' denials of a step whose target exists, whatever the mode."""
        situation = self.situations[str(step.target)]
        guard_input = GuardInput(
            now=self.now,
            incident=self.incident,
            plan=plan,
            step=step,
            target=situation.target,
            policy=self._policy_for(step.target, situation.target),
            namespace=self.namespaces.get(step.target.namespace or ""),
            related=situation.related,
            situation=situation,
            impact=compute_impact(plan, step, situation),
            policies=self.policies,
            history=self.history,
            breaker=self.breaker,
            operator_namespace=self.operator_namespace,
            disabled_actions=self.disabled_actions,
            custom_fields=self.custom_fields,
            reverts_objects=self.reverts_objects,
        )
        return [verdict for verdict in evaluate(guard_input, BEFORE_APPROVAL) if not verdict.allowed]

    def refuse(self, plan: Plan) -> None:
        """Raise ``Refusal`` with the guard's reason if a denial will not clear with time."""
        permanent = next((o for o in self.objections(plan) if o.retry_at is None), None)
        if permanent is not None:
            raise Refusal(permanent.reason, permanent.message, summary=permanent.summary)

    def apply_step_policies(self, plan: Plan) -> Plan:
        """Return a proposed fix, marked as needing approval if the policy of any of its objects requires that."""
        if self.mode is Mode.OBSERVE:
            raise Refusal("ObserveMode", f"no RemediationPolicy allows changes to {plan.object}; set mode Approve")
        for step in plan.steps:
            policy = self._policy_for(step.target)
            if reason := explain_untrusted_proposer(plan, policy):
                return mark_unconfirmed(plan, reason, LateRule.STRICTER_POLICY)
            if get_mode(policy) is not Mode.AUTO:
                return mark_unconfirmed(
                    plan, f"the policy of {step.target} requires approval", LateRule.STRICTER_POLICY
                )
        if plan.is_standing_fix and (others := list_other_objects(plan, self.situations)):
            return mark_unconfirmed(plan, f"{others[0][0]} does not belong to {plan.object}", LateRule.OTHER_WORKLOAD)
        return plan

    def apply_affected_policies(self, plan: Plan) -> Plan:
        """Return the plan, marked as needing approval if an object that it affects is not in mode Auto."""
        if self.mode is not Mode.AUTO or (plan.needs_approval and not plan.lacks_only_declaration):
            return plan
        for write in list_writes(plan, self.situations):
            workloads = (build_target_ref(dependant.workload) for dependant in write.impact.direct_dependants)
            objects = (write.situation.target, *(dependant.workload for dependant in write.impact.direct_dependants))
            for ref, obj in zip((write.step.target, *workloads), objects, strict=True):
                if reason := explain_stricter_policy(str(ref), self._policy_for(ref, obj)):
                    return mark_unconfirmed(plan, reason, LateRule.STRICTER_POLICY)
        return plan

    def certain(self, plan: Plan) -> GuardVerdict | None:
        """Return a guard denial that is permanent or lasts longer than the executor can wait, or None."""
        return next(
            (o for o in self.objections(plan) if o.retry_at is None or o.retry_at > self.now + MAX_GUARD_WAIT), None
        )

    def find_temporary_denial(self, plan: Plan) -> GuardVerdict | None:
        """Return the temporary denial that lasts longest, or None."""
        temporary = [(o.retry_at, o) for o in self.objections(plan) if o.retry_at is not None]
        return max(temporary, key=lambda pair: pair[0])[1] if temporary else None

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
