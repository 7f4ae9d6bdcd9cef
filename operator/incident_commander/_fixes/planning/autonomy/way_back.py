"""Look a plan's writes up in the table of proofs. Pure."""

from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from incident_commander._core.consensus.autonomy.record import format_name, format_reason
from incident_commander._core.tables.autonomy.facts import WayBack
from incident_commander._core.tables.autonomy.proofs import PROOF_TABLE, RESTORES_PODS, Proof
from incident_commander._core.tables.autonomy.way_back_facts import (
    DataChange,
    Declaration,
    Dependencies,
    Effect,
    Listing,
    NewPods,
    Symptom,
    WayBackFacts,
)
from incident_commander._core.tables.row import find_row
from incident_commander._facts.kube import pods
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.declarations import (
    find_invalid_value,
    format_declare_command,
    read_declaration,
    resolve_declaration,
)
from incident_commander._fixes.actions.patch.bounds import list_reductions
from incident_commander._fixes.actions.restore.span import is_retry
from incident_commander._fixes.planning.approval.derivation import Derivation
from incident_commander._fixes.planning.approval.invalid_edits import names_reverted_setting
from incident_commander._fixes.planning.approval.release_jobs import explain_deployment_job, explain_unwatched_jobs
from incident_commander._fixes.planning.approval.writes import Write, find_source
from incident_commander._fixes.planning.autonomy.crossing import (
    list_declaring_workloads,
    measure_crossing,
    measure_declaration,
)
from incident_commander._fixes.planning.autonomy.effect import (
    PROBES,
    RESOURCES,
    list_changed_fields,
    measure_effect,
)
from incident_commander._fixes.planning.autonomy.harm import are_requests_failing
from incident_commander._fixes.planning.autonomy.pod_states import (
    is_unschedulable,
    list_new_pods,
    measure_new_pods,
    measure_other_pods,
)
from incident_commander._fixes.planning.prevention import is_preventive
from incident_commander._fixes.planning.replacement.downgrades import omit_lost_log
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.names import ANNOTATION_ROLLBACK
from incident_commander.api.plan import POD_REPLACEMENTS, Plan, Step
from incident_commander.errors import Refusal

DEPENDENCIES_FACT = "dependenciesHealthy"
_SYMPTOMS = {
    Cause.MEMORY_LIMIT_TOO_LOW: Symptom.EXHAUSTION,
    Cause.CPU_THROTTLED: Symptom.EXHAUSTION,
    Cause.CPU_SATURATED: Symptom.EXHAUSTION,
    Cause.HPA_AT_MAXIMUM: Symptom.EXHAUSTION,
    Cause.VOLUME_FULL: Symptom.EXHAUSTION,
    Cause.MEMORY_LEAK: Symptom.LEAK,
    Cause.RESOURCE_LIMIT_REACHED: Symptom.LEAK,
    Cause.DATABASE_CONNECTIONS_EXHAUSTED: Symptom.LEAK,
}
LEAK_CAUSES = frozenset(cause for cause, symptom in _SYMPTOMS.items() if symptom is Symptom.LEAK)
"""The causes whose proof needs ``DEPENDENCIES_FACT``."""
_MAX_QUOTE_LENGTH = 40


class Findings(NamedTuple):
    """The inputs that only logs and metrics show. The executor reads neither, and takes them from the certificate."""

    is_setting_named: bool = False
    has_changed: bool = True
    """Whether a release or an edit came before the failure."""
    may_have_migrated: bool = True
    are_requests_failing: bool = True
    dependencies: Dependencies = Dependencies.UNKNOWN
    listing: Listing = Listing.NONE


class WayBackAnswer(NamedTuple):
    """The row of the table of proofs for a write."""

    way_back: WayBack
    proof: Proof
    message: str


_NO_PROOF = WayBackAnswer(WayBack.UNKNOWN, Proof.NO_PROOF, format_reason(Proof.NO_PROOF))


def judge_way_back(derivation: Derivation, writes: Sequence[Write]) -> WayBackAnswer:
    """Return the worst answer for any of the plan's writes."""
    facts, plan = derivation.hypothesis.facts, derivation.plan
    is_teams = plan.is_proposed_fix or plan.is_symptom_only or all(write.step.is_custom_fix for write in writes)
    is_listed = is_teams or is_preventive(derivation.incident, plan)
    try:
        findings = Findings(
            is_setting_named=any(names_reverted_setting(write, derivation.hypothesis) for write in writes),
            has_changed=facts.get("recentRollout") == "true" or "changedSinceStart" in facts,
            may_have_migrated="migrationUnknown" in omit_lost_log(facts) or any(map(explain_deployment_job, writes)),
            are_requests_failing=are_requests_failing(derivation),
            dependencies=Dependencies.HEALTHY if DEPENDENCIES_FACT in facts else Dependencies.UNKNOWN,
            listing=Listing.LISTED if is_listed else Listing.NONE,
        )
    except Refusal:
        return _NO_PROOF
    answers = [look_up(write, findings) for write in writes if not follows_other_write(plan, write.step)]
    return max(answers, key=lambda answer: answer.way_back.value, default=_NO_PROOF)


def read_certified_findings(plan: Plan) -> Findings:
    """Return the findings that the voters must have had for the plan's proof."""
    is_listed = plan.autonomy is not None and plan.autonomy.proof == format_name(Proof.LISTED_FIX)
    return Findings(
        is_setting_named=True,
        has_changed=False,
        may_have_migrated=False,
        are_requests_failing=False,
        dependencies=Dependencies.HEALTHY,
        listing=Listing.LISTED if is_listed else Listing.NONE,
    )


def follows_other_write(plan: Plan, step: Step) -> bool:
    """Return True if the step only makes pods take up what another step of the plan writes."""
    is_reload = (step.action in POD_REPLACEMENTS or is_retry(step)) and any(map(find_source, plan.steps))
    return is_reload or (step.replaces_stuck_pod and any(other.changes_pod_template for other in plan.steps))


def look_up(write: Write, findings: Findings) -> WayBackAnswer:
    """Return the first row that matches. A write whose history cannot be read has no proof."""
    try:
        row = find_row(PROOF_TABLE, _measure_facts(write, findings))
    except Refusal:
        return _NO_PROOF
    return WayBackAnswer(row.decision, row.rule, _explain(row.rule, write))


def advise_declaration(writes: Sequence[Write]) -> str:
    """Return the command that would have let such a plan run alone, or an empty string."""
    workloads = (
        build_target_ref(workload)
        for write in writes
        for workload in list_declaring_workloads(write)
        if resolve_declaration(workload, write.situation.namespace) is Declaration.NONE
    )
    refs = {ref.short_ref: ref.namespace or "" for ref in workloads}
    return format_declare_command(" ".join(refs), next(iter(refs.values()))) if refs else ""


def _measure_facts(write: Write, findings: Findings) -> WayBackFacts:
    effect = measure_effect(write)
    if effect is Effect.RESTARTS and findings.has_changed:
        effect = Effect.OTHER
    is_failing_object = write.step.target.kind == kinds.CONFIG_MAP.kind or str(write.step.target) == str(
        write.plan.object
    )
    is_named = findings.is_setting_named and is_failing_object
    is_blamed = effect is Effect.RESTORES_POD_FIELDS and _is_field_blamed(write)
    may_have_migrated = findings.may_have_migrated or explain_deployment_job(write) or explain_unwatched_jobs(write)
    return WayBackFacts(
        declaration=measure_declaration(write),
        crossing=measure_crossing(write),
        effect=effect,
        new_pods=measure_new_pods(write, is_setting_named=is_named) if effect in RESTORES_PODS else NewPods.OTHER,
        other_pods=measure_other_pods(write, effect, are_requests_failing=findings.are_requests_failing),
        symptom=Symptom.FIELD_BLAMED if is_blamed else _SYMPTOMS.get(write.plan.cause, Symptom.OTHER),
        dependencies=findings.dependencies,
        data_change=DataChange.POSSIBLE if may_have_migrated else DataChange.NONE,
        listing=findings.listing,
    )


def _is_field_blamed(write: Write) -> bool:
    changed, members, cause = list_changed_fields(write), list_new_pods(write), write.plan.cause
    is_exhausted = any(map(pods.was_oom_killed, members)) or cause is Cause.CPU_THROTTLED
    is_limited = cause is Cause.QUOTA_EXCEEDED or (is_exhausted and list_reductions(*write.edit))
    is_probed = any(pods.phase(pod) == "Running" and not pods.is_ready(pod) for pod in members)
    return bool(
        (changed & RESOURCES and (is_limited or any(map(is_unschedulable, members))))
        or (changed & PROBES and (is_probed or cause is Cause.PROBE_MISCONFIGURED))
    )


def _explain(proof: Proof, write: Write) -> str:
    declaring = (*list_declaring_workloads(write), write.situation.namespace) if proof is Proof.OWNER_ASKS else ()
    if invalid := next(filter(None, map(find_invalid_value, declaring)), None):
        return f"{ANNOTATION_ROLLBACK} is {invalid[:_MAX_QUOTE_LENGTH]!r} and not safe, ask or never, so it means ask"
    if declaring and read_declaration(write.situation.namespace) is Declaration.SAFE and _is_only_late(write):
        return f"the Namespace got {ANNOTATION_ROLLBACK}: safe after this deployment, and may have had a barrier before"
    gap = explain_unwatched_jobs(write) if proof is Proof.UNDECLARED else None
    return "; ".join(filter(None, (format_reason(proof), gap)))


def _is_only_late(write: Write) -> bool:
    """Return True if nothing but the Namespace's default makes the write ask."""
    without_default = replace(write, situation=replace(write.situation, namespace=None))
    return measure_declaration(without_default) is not Declaration.ASK
