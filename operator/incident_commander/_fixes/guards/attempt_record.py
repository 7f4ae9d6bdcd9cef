"""Compact records of past attempts, which guards need even after the Incident is deleted. Pure."""

import json
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.intake.naming import target_hash
from incident_commander._facts.intake.revision import ANNOTATION_TARGET_REVISION
from incident_commander._facts.kube import fields
from incident_commander._fixes.guards import loop
from incident_commander._fixes.guards.guard import PastAttempt
from incident_commander._fixes.guards.past_attempts import WRITE_NOT_FOUND, has_unknown_job_result, last_activity_time
from incident_commander._fixes.guards.undone_by_person import (
    PRE_IMAGE_RETENTION,
    compute_pre_image_digests,
    find_manual_reverter,
)
from incident_commander.api.custom_fields import PATCH_RESULT_UNKNOWN
from incident_commander.api.gitops import PullRequestState
from incident_commander.api.incident import Attempt, Incident, Phase, StepOutcome, attempt_id
from incident_commander.api.jobs import JOB_RESULT_UNKNOWN
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import LABEL_TARGET_HASH
from incident_commander.api.plan import MAX_STEPS, Verb
from incident_commander.api.reasons import Reason

MAX_HISTORY_BYTES = 900_000
"""Maximum size of the serialised history, about 1,300 attempts. A ConfigMap holds 1 MiB."""
_CLUSTER_WIDE_WINDOW = timedelta(days=1)
"""Longer than the windows of the hourly budget and the circuit breaker, which count attempts across all targets."""
_SEPARATOR = ",\n"
_last_parsed: dict[str, PastAttempt | None] = {}
"""The lines of the last text that was read, because voters read all entries for every vote."""
_ATTEMPT_KEYS = (
    "id",
    "round",
    "planDigest",
    "runbook",
    "startedAt",
    "finishedAt",
    "outcome",
    "fingerprints",
    "delivery",
    "writeDigest",
)
_RETAINED_REASONS = (WRITE_NOT_FOUND, Reason.NOT_TAKEN_BACK, Reason.LIFTED, JOB_RESULT_UNKNOWN, PATCH_RESULT_UNKNOWN)
_STEP_KEYS = ("name", "action", "target", "verb", "outcome", "finishedAt")


def compact_attempt(attempt: Mapping[str, Any]) -> Attempt:
    """Parse an attempt's JSON, dropping the written values. Raises ``ValueError`` if it is invalid."""
    steps = [{key: step[key] for key in _STEP_KEYS if key in step} for step in attempt.get("steps") or []]
    keys = (*_ATTEMPT_KEYS, "reason") if attempt.get("reason") in _RETAINED_REASONS else _ATTEMPT_KEYS
    proposed = {**attempt["fixProposal"], "reason": ""} if attempt.get("fixProposal") else None
    retained = {key: attempt[key] for key in keys if key in attempt}
    return Attempt.model_validate(retained | {"steps": steps, "fixProposal": proposed})


def past_attempts(incident: Object) -> tuple[list[PastAttempt], str]:
    """Return the rejection and attempts in an Incident's JSON, and a parse error or an empty string.

    An unknown phase is treated as terminal, so that an Incident written by a newer version cannot block others.
    """
    status = fields.mapping(incident, "status")
    incident_key = f"{fields.namespace(incident)}/{fields.name(incident)}"
    phase, undo = fields.text(status, "phase") or Phase.PENDING.value, fields.mapping(incident, "spec", "undo")
    is_known_phase = phase in list(Phase)
    problem = "" if is_known_phase else f"phase {phase} is not known"
    revision = fields.text(incident, "metadata", "annotations", ANNOTATION_TARGET_REVISION)
    attempts = list_rejections(incident)
    for recorded in fields.mapping(status, "execution").get("attempts") or []:
        try:
            attempt = compact_attempt(recorded)
            if attempt.outcome is StepOutcome.UNDO_FAILED and undo.get("lift") and _is_lift(incident, recorded):
                attempt = attempt.model_copy(update={"outcome": StepOutcome.APPLIED})  # It is still a verified fix.
        except (ValueError, TypeError, AttributeError) as error:  # pydantic's errors are ValueErrors, too
            problem = str(error)
            continue
        undone = attempt.outcome in (StepOutcome.UNDONE, StepOutcome.UNDO_FAILED)
        requested = undone and undo.get("planDigest") == attempt.plan_digest
        undone_by = fields.text(undo, "requester") if requested else find_manual_reverter(recorded)
        undone_by = "" if attempt.is_lifted else undone_by
        terminal = not is_known_phase or Phase(phase).terminal
        uid, before = (
            fields.text(incident, "metadata", "uid"),
            compute_pre_image_digests(fields.items(recorded, "steps")),
        )
        past = PastAttempt(uid, incident_key, terminal, attempt, undone_by, before, revision)
        was_overwritten = bool(undone_by) and not requested
        attempts.append(replace(past, was_overwritten=was_overwritten, is_escalated=phase == Phase.ESCALATED))
    return attempts, problem


def _is_lift(incident: Object, attempt: Mapping[str, Any]) -> bool:
    return Incident.model_validate(incident).is_lift_requested(Attempt.model_validate(attempt))


def list_rejections(incident: Object) -> list[PastAttempt]:
    """Return a Refused record of the Incident's plan if a user rejected it, otherwise an empty list."""
    approval, plan = fields.mapping(incident, "spec", "approval"), fields.mapping(incident, "status", "plan")
    for executed in fields.items(incident, "status", "execution", "attempts")[-1:]:
        if fields.text(executed, "pullRequest", "state") == PullRequestState.CLOSED:
            reviewer = f"a reviewer of {fields.text(executed, 'pullRequest', 'url')}"
            approval = {"decision": "Reject", "planDigest": executed.get("planDigest"), "approver": reviewer}
    if approval.get("decision") != "Reject" or approval.get("planDigest") != plan.get("digest"):
        return []
    times = [e.get("at") for e in fields.items(incident, "status", "timeline") if e.get("reason") == Reason.REJECTED]
    steps = [step for step in fields.items(plan, "steps") if step.get("verb") != Verb.NONE]
    # The plan's object outlasts a step's target if that is one of its pods.
    steps += [
        {**step, "name": "object", "target": plan.get("object")}
        for step in steps[:1]
        if fields.text(step, "target", "kind") == "Pod"
    ]
    digest, refused = fields.text(plan, "digest"), {"outcome": StepOutcome.REFUSED}
    record = {
        "id": attempt_id(0, digest),
        "round": 0,
        "planDigest": digest,
        "fixProposal": plan.get("fixProposal"),
        "startedAt": times[-1] if times else plan.get("issuedAt"),
    }
    try:
        attempt = compact_attempt(record | refused | {"steps": [{**step, **refused} for step in steps[-MAX_STEPS:]]})
    except ValueError:
        return []
    uid, key = fields.text(incident, "metadata", "uid"), f"{fields.namespace(incident)}/{fields.name(incident)}"
    revision = fields.text(incident, "metadata", "annotations", ANNOTATION_TARGET_REVISION)
    return [PastAttempt(uid, key, True, attempt, revision=revision, rejected_by=fields.text(approval, "approver"))]


def is_relevant_attempt(past: PastAttempt, now: datetime) -> bool:
    """Return True if a guard may still need the attempt.

    Attempts are retained for the loop guard's window, longer if still applied, and permanently if a user undid them
    or their result is unknown.
    """
    if not past.terminal or past.undone_by or has_unknown_job_result(past):
        return True
    window = PRE_IMAGE_RETENTION if past.before and past.attempt.outcome is StepOutcome.APPLIED else loop.WINDOW
    is_refused = past.attempt.outcome is StepOutcome.REFUSED and past.attempt.reason != WRITE_NOT_FOUND
    is_needed = bool(past.rejected_by) or not is_refused
    return is_needed and now - last_activity_time(past.attempt) < window


def locate_incidents(target: TargetRef, operator_namespace: str) -> tuple[str, str]:
    """Return the namespace and the target hash label that locate the Incidents about an object."""
    return target.namespace or operator_namespace, target_hash(target)


def can_be_looked_up(incident: Object, past: PastAttempt, operator_namespace: str, now: datetime) -> bool:
    """Return True if guards need the attempt only for its Incident's target, so a label query will find it."""
    location = fields.namespace(incident), fields.text(incident, "metadata", "labels", LABEL_TARGET_HASH)
    written = [step.target for step in past.attempt.steps if step.verb is not Verb.NONE]
    long_ago = now - last_activity_time(past.attempt) > _CLUSTER_WIDE_WINDOW
    return (
        long_ago
        and not has_unknown_job_result(past)
        and {locate_incidents(target, operator_namespace) for target in written} == {location}
    )


def to_text(history: Iterable[PastAttempt], now: datetime) -> str:
    """Serialise the relevant attempts as JSON, one per line. At the size limit, drop the oldest finished ones."""
    relevant = sorted(
        (p for p in history if is_relevant_attempt(p, now)),
        key=lambda p: (
            p.terminal and not (p.undone_by or has_unknown_job_result(p)),
            now - last_activity_time(p.attempt),
        ),
    )
    lines, size = [], 0
    for past in relevant:
        record = {
            "incident": past.incident,
            "uid": past.incident_uid,
            "ended": past.terminal,
            **({"undoneBy": past.undone_by} if past.undone_by else {}),
            **({"overwritten": True} if past.was_overwritten else {}),
            **({"escalated": True} if past.is_escalated else {}),
            **({"before": past.before} if past.before else {}),
            **({"revision": past.revision} if past.revision else {}),
            **({"rejectedBy": past.rejected_by} if past.rejected_by else {}),
            "attempt": past.attempt.model_dump(mode="json", by_alias=True, exclude_none=True, exclude_defaults=True),
        }
        line = json.dumps(record, separators=(",", ":"), ensure_ascii=True)
        size += len(line) + 2
        if size > MAX_HISTORY_BYTES:
            break
        lines.append(line)
    return "[" + _SEPARATOR.join(lines) + "]"


def from_text(text: str) -> list[PastAttempt]:
    """Parse the output of ``to_text``, skipping invalid entries. Raises ``ValueError`` if it is not a list."""
    if not text.lstrip().startswith("["):
        raise ValueError("expected a JSON list of attempts")
    try:
        attempts = _parse_lines(text[1:-1].split(_SEPARATOR))
    except json.JSONDecodeError:  # The list is empty or was reformatted.
        attempts = _parse_lines([json.dumps(record) for record in json.loads(text)])
    return [past for past in attempts if past is not None]


def _parse_lines(lines: Sequence[str]) -> list[PastAttempt | None]:
    """Parse only the lines that the previous text lacked, and release the entries that this one lacks."""
    parsed = {line: _last_parsed.get(line) or _parse_line(line) for line in lines}
    _last_parsed.clear()
    _last_parsed.update(parsed)
    return [parsed[line] for line in lines]


def _parse_line(line: str) -> PastAttempt | None:
    """Parse one entry, or return None if it is invalid."""
    record = json.loads(line)
    try:
        by = str(record.get("undoneBy") or "")
        attempt = compact_attempt(record["attempt"])
        before = tuple(map(str, record.get("before") or ()))
        revision, rejected_by = (str(record.get(key) or "") for key in ("revision", "rejectedBy"))
        past = PastAttempt(
            record["uid"], record["incident"], bool(record["ended"]), attempt, by, before, revision, rejected_by
        )
        return replace(past, was_overwritten="overwritten" in record, is_escalated="escalated" in record)
    except ValueError, TypeError, AttributeError, KeyError:
        return None
