"""Judges a case from the API server's audit log, the Incidents and the pages."""

import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum

from e2e.harness.api import Json
from e2e.harness.audit import Cost, Write
from incident_commander.api.names import OPERATOR_NAMESPACE

OPERATOR_ACCOUNTS = f"system:serviceaccount:{OPERATOR_NAMESPACE}:"
_ANNOUNCEMENT = '"event": "Acting"'
"""Mark the notification that precedes a write, in the Slack and JSON formats. It is neither a fix nor a page."""


class Violation(StrEnum):
    """A reason for which a case fails."""

    LOST_ALERT = "lost alert"
    REPEATED_WRITE = "repeated write"
    FORMER_LEADER = "write by a former leader"
    LOST_UNDO = "lost undo record"
    UNWANTED_WRITE = "unwanted write"
    DUPLICATE_INCIDENT = "duplicate Incident"
    NO_RESPONSE = "no fix or page"
    UNFINISHED = "unfinished Incident"
    WRONG_RESULT = "wrong result"
    TOO_LATE = "delay above the target"


@dataclass(frozen=True)
class Observation:
    """One outage, as it was seen before any undo. Times are Unix times.

    The response time counts from ``since``, and is not measured if that is None. ``undo_error`` says why the undo that
    was requested at ``undo_at`` did not restore the workload.
    """

    namespace: str
    incidents: Sequence[Json]
    since: float | None
    may_write: bool = True
    undo_at: float = math.inf
    undo_error: str = ""


@dataclass
class Result:
    """A case's result. ``seconds`` to the fix or page and ``outcomes`` are by outage; ``load`` is the load average."""

    load: float = 0.0
    seconds: dict[str, float] = field(default_factory=dict)
    outcomes: dict[str, str] = field(default_factory=dict)
    violations: list[tuple[str, str]] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    error: str = ""
    """Why the case could not be judged."""

    @property
    def has_passed(self) -> bool:
        return not self.violations and not self.error


def score(observations: Mapping[str, Observation], writes: Sequence[Write], pages: Sequence[Json]) -> Result:
    """Judge the outages of one case. ``writes`` must include the renewals of the Leases."""
    result = Result()
    for name, observation in observations.items():
        fixes = [read_time(write) for write in list_changes(writes, observation.namespace)]
        result.outcomes[name] = ", ".join(map(describe_outcome, observation.incidents)) or "no Incident"
        violations = [*_check_incidents(observation), *_check_writes(observation, fixes)]
        if observation.since is not None:
            paged = [page["at"] for page in select_pages(pages, observation.namespace, observation.since)]
            if responses := [at for at in (*fixes, *paged) if observation.since <= at < observation.undo_at]:
                result.seconds[name] = round(min(responses) - observation.since, 1)
            else:
                violations.append((Violation.NO_RESPONSE, result.outcomes[name]))
        result.violations += [(kind, f"{name}: {detail}") for kind, detail in violations]
    result.violations += check_leadership(writes)
    return result


def list_changes(writes: Sequence[Write], namespace: str) -> list[Write]:
    """Return the operator's stored writes to a namespace's workloads, or to nodes if ``namespace`` is empty."""
    stored = tuple(write for write in writes if _is_stored_by_operator(write) and write.namespace == namespace)
    return [write for write in Cost(stored, (), ()).to_workloads() if namespace or write.resource == "nodes"]


def select_pages(notifications: Sequence[Json], subject: str, since: float) -> list[Json]:
    """Return the notifications since a Unix time that mention the subject and ask for a user."""
    recent = (item for item in notifications if item["at"] >= since and subject in item["text"])
    return [item for item in recent if _ANNOUNCEMENT not in item["text"]]


def check_leadership(writes: Sequence[Write]) -> list[tuple[str, str]]:
    """Return a violation for each stored write by a pod whose Lease another pod had taken over."""
    leaders: dict[str, str] = {}
    have_led: set[str] = set()
    violations: list[tuple[str, str]] = []
    for write in sorted(filter(_is_stored_by_operator, writes), key=read_time):
        if not write.pod:
            raise ValueError(f"the audit log names no pod for {write.what}, so leadership cannot be checked")
        if write.resource == "leases" and write.user == f"{OPERATOR_ACCOUNTS}{write.name}":
            leaders[write.user] = write.pod
            have_led.add(write.pod)
        elif write.pod in have_led and leaders[write.user] != write.pod:
            detail = f"{write.pod}: {write.verb} {write.resource} {write.namespace}/{write.name} at {write.received_at}"
            violations.append((Violation.FORMER_LEADER, detail))
    return violations


def measure_delays(result: Result, baseline: Result) -> dict[str, float]:
    """Return how many seconds later than in the undisturbed case each outage was fixed or paged."""
    return {
        name: seconds - baseline.seconds[name] for name, seconds in result.seconds.items() if name in baseline.seconds
    }


def check_delays(result: Result, baseline: Result, max_seconds: float) -> list[tuple[str, str]]:
    delays = measure_delays(result, baseline).items()
    return [
        (Violation.TOO_LATE, f"{name}: {delay:.0f} s > {max_seconds} s")
        for name, delay in delays
        if delay > max_seconds
    ]


def describe_outcome(incident: Json) -> str:
    status = incident.get("status", {})
    return str(status.get("outcome") or status.get("phase", "Pending"))


def is_settled(incident: Json) -> bool:
    """Return True if the Incident has finished or waits for a user."""
    return incident.get("status", {}).get("phase") in ("Resolved", "Escalated", "Closed", "AwaitingApproval")


def list_steps(incident: Json, outcome: str) -> list[Json]:
    """Return the executed steps with that outcome, excluding those that write nothing."""
    attempts = incident.get("status", {}).get("execution", {}).get("attempts", [])
    steps = [step for attempt in attempts for step in attempt.get("steps", [])]
    return [step for step in steps if step["verb"] != "None" and step["outcome"] == outcome]


def read_time(write: Write) -> float:
    return datetime.fromisoformat(write.received_at).timestamp()


def _is_stored_by_operator(write: Write) -> bool:
    is_stored = 200 <= write.status < 300 and not write.dry_run and not write.resource.endswith("reviews")
    return is_stored and write.user.startswith(OPERATOR_ACCOUNTS)


def _check_incidents(observation: Observation) -> Iterator[tuple[Violation, str]]:
    if not any(incident["spec"].get("alerts") for incident in observation.incidents):
        yield Violation.LOST_ALERT, "no Incident has its alert"
    if len(observation.incidents) > 1:
        yield Violation.DUPLICATE_INCIDENT, ", ".join(item["metadata"]["name"] for item in observation.incidents)
    for incident in observation.incidents:
        if not is_settled(incident):
            yield Violation.UNFINISHED, describe_outcome(incident)


def _check_writes(observation: Observation, times: Sequence[float]) -> Iterator[tuple[Violation, str]]:
    fixes = sum(at < observation.undo_at for at in times)
    undos = len(times) - fixes
    if times and not observation.may_write:
        yield Violation.UNWANTED_WRITE, "the policy allows none"
    if fixes > 1 or undos > 1:
        yield Violation.REPEATED_WRITE, f"{fixes} before the undo was requested, and {undos} after"
    applied = [step for incident in observation.incidents for step in list_steps(incident, "Applied")]
    if fixes == 1 and not any(step.get("preImage") for step in applied):
        yield Violation.LOST_UNDO, "no applied step has a pre-image"
    elif observation.undo_error:
        yield Violation.LOST_UNDO, observation.undo_error
    elif fixes == 1 and not undos:
        yield Violation.LOST_UNDO, "the audit log shows no undo"
