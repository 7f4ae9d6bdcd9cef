"""Apply the result of a revert to the hypotheses in an Incident's status. Signed statements stay as they are. Pure."""

import re
from collections.abc import Sequence

from incident_commander._core.tables.cause.facts import FixResult
from incident_commander._core.tables.cause.table import explain_result
from incident_commander._facts.changes.differences import summarise_differences
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.snapshot import citing
from incident_commander._fixes.planning.change_steps import HELM_ROLLBACKS, SUSPECTED_CHANGE
from incident_commander._fixes.planning.failed_reverts import (
    CHANGE_CAUSES,
    advise_after_revert,
    drop_revert_facts,
    has_last_revert_failed,
    is_refuted,
    list_editing_steps,
    list_failed_reverts,
)
from incident_commander._fixes.planning.stakes import MIN_ACTION_CONFIDENCE
from incident_commander._processes.coordinator.transition import Draft
from incident_commander._reporting.formatting.writes import get_written_object
from incident_commander.api.causes import Cause
from incident_commander.api.certainty import describe_certainty, find_suspect, is_likely, read_brief, read_certainty
from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import Incident
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason
from incident_commander.api.reverts import FailedRevert
from incident_commander.api.statement import MAX_FACTS, Brief, Certainty, Explanation, Hypothesis

_MAX_HYPOTHESES, _MAX_TEXT_LENGTH = 8, 1024
_CHANGE_ID = re.compile(r"\b[0-9a-f]{12}\b")


def find_tested(hypotheses: Sequence[Hypothesis], plan: Plan, edits: Sequence[ObjectChange]) -> Hypothesis | None:
    """Return the hypothesis that the plan came from, or that suspects the ``edits`` which a proposed fix reverted."""
    hypotheses = [h for h in hypotheses if not is_refuted(h)]
    if plan.is_proposed_fix:
        return next((h for h in hypotheses if _suspects_reverted_change(h, plan, edits)), None)
    own = (h for h in hypotheses if h.cause is plan.cause and str(h.object or plan.object) == str(plan.object))
    # A later plan comes from the proposer's own diagnosis, which may suspect another change.
    return next((h for h in own if SUSPECTED_CHANGE not in h.facts or _names_written_object(h, plan)), None)


def has_next_suspect(fixer: Incident, hypotheses: Sequence[Hypothesis]) -> bool:
    """Return True if the hypotheses offer the revert of another change than the one that ``fixer`` has reverted.

    Another edit of the same object counts once requests have outlasted the revert.
    """
    plan, verification = fixer.status.plan, fixer.status.verification
    if plan is None or verification is None:
        return False
    tested = find_tested(fixer.status.hypotheses, plan, ())
    reverted = tested.facts.get(SUSPECTED_CHANGE) if tested else None
    offers = (h for h in hypotheses if {SUSPECTED_CHANGE, "revertCommand"} <= h.facts.keys() and not is_refuted(h))
    return any(
        not _names_written_object(h, plan) or (verification.outlasted_at and h.facts[SUSPECTED_CHANGE] != reverted)
        for h in offers
        if h.confidence >= MIN_ACTION_CONFIDENCE
    )


def _names_written_object(hypothesis: Hypothesis, plan: Plan) -> bool:
    facts = hypothesis.facts
    lists = (SUSPECTED_CHANGE, "editedObjects", "releasedWorkloads", HELM_ROLLBACKS)
    listed = (facts.get(name, "").split() for name in lists)
    names = {"/".join(entry.split("/")[:2]) for entries in listed for entry in entries}
    return any(get_written_object(step).short_ref in names for step in list_editing_steps(plan))


def _suspects_reverted_change(hypothesis: Hypothesis, plan: Plan, edits: Sequence[ObjectChange]) -> bool:
    facts, steps = hypothesis.facts, list_editing_steps(plan)
    if hypothesis.cause not in CHANGE_CAUSES:
        return False
    if SUSPECTED_CHANGE in facts:
        suspected = set(_CHANGE_ID.findall(facts.get("revertCommand", "")))
        if edits and "migrated" not in facts:  # A release that migrated data has no command.
            return suspected == {edit.id for edit in edits}
        return _names_written_object(hypothesis, plan)
    if hypothesis.cause is Cause.CONFIGURATION_CHANGED:
        return [step.target.short_ref for step in steps] == [f"ConfigMap/{facts.get('changedConfigMap')}"]
    is_release = hypothesis.cause is Cause.CRASH_AFTER_ROLLOUT
    return all(str(s.target) == str(hypothesis.object) and s.changes_pod_template is is_release for s in steps)


def build_change_hypothesis(plan: Plan, edits: Sequence[ObjectChange]) -> Hypothesis | None:
    """Return a hypothesis for reverted edits that no diagnosis has suspected, or None if there are none."""
    if not edits:
        return None
    summary = citing.redact_and_truncate(" and ".join(map(_describe_edit, edits)), _MAX_TEXT_LENGTH)
    target = list_editing_steps(plan)[0].target
    return Hypothesis(cause=Cause.HARMFUL_CHANGE, object=target, confidence=0, summary=summary)


def _describe_edit(edit: ObjectChange) -> str:
    version, detail = edit.version, ", ".join(summarise_differences(edit.differences))
    event = f"{version.kind.kind}/{version.name} was {edit.change_type.lower()}"
    return " ".join(filter(None, (event, detail and f"({detail})", f"at {version.at:%H:%M}Z", edit.attribution)))


def describe_change(tested: Hypothesis | None, plan: Plan) -> str:
    """Describe the change that the plan reverted."""
    if tested is not None and tested.cause is Cause.HARMFUL_CHANGE:
        return _state_cause(tested)
    return f"the change to {list_editing_steps(plan)[0].target.short_ref}"


def _state_cause(hypothesis: Hypothesis) -> str:
    """Return the cause without the doubt that the revert has settled."""
    return _drop_doubt(read_brief(hypothesis).cause or hypothesis.summary, hypothesis)


def _drop_doubt(text: str, hypothesis: Hypothesis) -> str:
    return text.replace(f", but {doubt}", "") if (doubt := hypothesis.facts.get("doubt")) else text


def _restate(hypothesis: Hypothesis, cause: str) -> Brief:
    """Return the brief with this cause. Its sentences remain only if they are about the change."""
    brief = read_brief(hypothesis)
    sentences = brief.sentences if hypothesis.cause is Cause.HARMFUL_CHANGE else None
    sentences = sentences and [_drop_doubt(sentence, hypothesis) for sentence in sentences]
    return brief.model_copy(update={"cause": cause, "sentences": sentences})


def record_confirmed(draft: Draft, tested: Hypothesis) -> None:
    """Make the reverted change the confirmed cause. A confirmed finding that shows how it did harm stays first."""
    others = [h for h in draft.incident.status.hypotheses if h is not tested and h.cause is not Cause.UNKNOWN]
    others = [h for h in others if not is_refuted(h)]  # With two causes, the same revert may have failed before.
    confirmed = _explain(tested, FixResult.RECOVERED)
    top = draft.incident.status.hypotheses[0]
    others.insert(1 if top is not tested and read_certainty(top) is Certainty.CONFIRMED else 0, confirmed)
    _store(draft, others)


def record_failed(draft: Draft, tested: Hypothesis | None, revert: FailedRevert) -> None:
    """Withdraw the advice to revert, and put the next suspect before a refuted change."""
    stored = draft.incident.status.hypotheses
    is_change = tested is not None and tested.cause in CHANGE_CAUSES
    others = [_withdraw_rollback(h, revert) for h in stored if not (is_change and h is tested)]
    judged = _judge(tested if tested and is_change else _recall(revert), revert)
    if revert.is_still_suspected:
        others.insert(stored.index(tested) if is_change and tested in stored else len(others), judged)
        _store(draft, others)
        return
    if (suspect := find_suspect(others[:1])) is None or not is_likely(suspect):
        unknown = next((h for h in others if h.cause is Cause.UNKNOWN), None) or _build_unknown(draft.incident, judged)
        others = [unknown, *(h for h in others if h is not unknown)]
    _store(draft, [*others[: _MAX_HYPOTHESES - 1], judged])


def add_refuted(incident: Incident, hypotheses: Sequence[Hypothesis]) -> list[Hypothesis]:
    """Append the refuted changes to a new diagnosis of the same failure that does not mention any."""
    if not hypotheses or any(is_refuted(h) for h in hypotheses):
        return list(hypotheses)
    refuted = [_judge(_recall(r), r) for r in list_failed_reverts(incident) if not r.is_still_suspected]
    return [*hypotheses, *refuted][:_MAX_HYPOTHESES]


def has_lost_suspect(incident: Incident) -> bool:
    """Return True if the last revert has left no cause from which another plan could be derived."""
    return has_last_revert_failed(incident) and incident.status.cause == Cause.UNKNOWN


def _recall(revert: FailedRevert) -> Hypothesis:
    return Hypothesis(cause=Cause.HARMFUL_CHANGE, confidence=0, summary=revert.change)


def _judge(hypothesis: Hypothesis, revert: FailedRevert) -> Hypothesis:
    remedy = {"remedy": advise_after_revert(is_still_suspected=revert.is_still_suspected)}
    facts = dict([*(remedy | drop_revert_facts(hypothesis.facts) | remedy).items()][:MAX_FACTS])
    if revert.is_still_suspected:
        return _explain(hypothesis.model_copy(update={"facts": facts}), FixResult.LASTING)
    # Only the change is refuted, not the symptom with which an analyser's summary begins.
    brief = _restate(hypothesis, revert.change)
    return _explain(hypothesis.model_copy(update={"facts": facts, "brief": brief}), FixResult.UNCHANGED)


def _withdraw_rollback(hypothesis: Hypothesis, revert: FailedRevert) -> Hypothesis:
    if str(hypothesis.object) not in revert.objects or hypothesis.cause in CHANGE_CAUSES:
        return hypothesis
    return hypothesis.model_copy(update={"facts": drop_revert_facts(hypothesis.facts)})


def _explain(hypothesis: Hypothesis, result: FixResult) -> Hypothesis:
    path = hypothesis.explanation and hypothesis.explanation.path
    explanation = _keep_failure(explain_result(result), hypothesis).model_copy(update={"path": path})
    if not hypothesis.facts.get("doubt"):
        return hypothesis.model_copy(update={"explanation": explanation})
    brief = _restate(hypothesis, _state_cause(hypothesis))
    summary = ", after ".join(filter(None, (brief.symptom, brief.cause)))[:_MAX_TEXT_LENGTH]
    facts = {name: value for name, value in hypothesis.facts.items() if name != "doubt"}
    return hypothesis.model_copy(
        update={"explanation": explanation, "summary": summary, "facts": facts, "brief": brief}
    )


def _keep_failure(explanation: Explanation, earlier: Hypothesis) -> Explanation:
    """Carry over the error, which describes the failure whatever its cause is."""
    return explanation.model_copy(update={"error": earlier.explanation and earlier.explanation.error})


def _build_unknown(incident: Incident, refuted: Hypothesis) -> Hypothesis:
    return Hypothesis(
        cause=Cause.UNKNOWN,
        object=incident.spec.target_ref,
        confidence=0,
        summary="the failure continued after the suspected change was reverted",
        evidence=refuted.evidence,
        brief=Brief(symptom=read_brief(refuted).symptom, suspect=refuted.object),
        explanation=_keep_failure(Explanation(certainty=Certainty.NOT_IDENTIFIED), refuted),
    )


def _store(draft: Draft, hypotheses: Sequence[Hypothesis]) -> None:
    top, status = hypotheses[0], draft.incident.status
    draft.set(hypotheses=list(hypotheses[:_MAX_HYPOTHESES]), cause=top.cause.value, confidence=top.confidence)
    if top.cause != status.cause:
        draft.set(story="")
    if top.cause is Cause.UNKNOWN:
        draft.condition(ConditionType.DIAGNOSED, None, Reason.CAUSE_UNKNOWN, top.summary)
    else:
        draft.condition(
            ConditionType.DIAGNOSED, True, Reason.DIAGNOSED, f"{top.cause} ({describe_certainty(top)}): {top.summary}"
        )
