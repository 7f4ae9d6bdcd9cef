"""Describe links for users. Peers in other namespaces are only counted, and never named."""

import textwrap
from collections import Counter
from collections.abc import Sequence
from datetime import datetime

from incident_commander._facts.collect.gaps import format_names
from incident_commander._facts.text.phrases import format_count, shorten_clauses
from incident_commander._facts.workloads.calls import parse_service_host
from incident_commander._processes.coordinator.relations.failure import Failure, find_specific_cause, get_onset
from incident_commander._reporting.formatting.plans import describe_step
from incident_commander._reporting.history.attention import list_revert_commands
from incident_commander.api.cautions import describe_migration
from incident_commander.api.certainty import read_brief
from incident_commander.api.incident import Incident
from incident_commander.api.paging import RelatedIncident
from incident_commander.api.plan import Verb
from incident_commander.api.statement import Hypothesis

_MAX_CAUSE_LENGTH, _MAX_PLAN_LENGTH, _MAX_SUSPECT_LENGTH = 240, 200, 300
_MAX_NAMES = 2


def describe_coincidence(failure: Failure, peers: Sequence[Failure]) -> str:
    """State that other workloads began failing too, without suspecting anything."""
    local = sorted({peer.workload for peer in peers if peer.namespace == failure.namespace})
    foreign = {peer.workload for peer in peers}.difference(local)
    elsewhere = f"{len(foreign)} outside this namespace, see `kubectl incident list -A`" if foreign else ""
    names = " and ".join(filter(None, (format_names(local, _MAX_NAMES), elsewhere)))
    others, time = format_count(len(local) + len(foreign), "other workload"), f"{failure.started_at:%H:%M} UTC"
    return f"{others} also began failing at about {time} ({names}), but only the timing links them"


def describe_shared_cause(failure: Failure, peers: Sequence[Failure]) -> str:
    """Name the host that the failures are known to share, and the number of workloads that fail with it."""
    common = Counter(host for peer in peers for host in sorted(peer.endpoints & failure.endpoints))
    called = {peer.namespace for peer in peers if peer.is_dependency} - {failure.namespace}
    common.update(host for host in sorted(failure.endpoints) if parse_service_host(host, "")[0] in called)
    remote = sorted(host for host in failure.endpoints if "." in host)
    own = f" (this workload's errors name {remote[0][:253]})" if remote else ""
    suspect = common.most_common(1)[0][0][:253] if common else f"a common dependency, DNS or the network{own}"
    count = max(1, len({peer.workload for peer in peers}))
    return (
        f"Suspected shared cause: {suspect}. This workload and at least {count} more were healthy and began failing "
        f"together at about {failure.started_at:%H:%M} UTC."
    )


def advise_on_shared_cause(failure: Failure, hypotheses: Sequence[Hypothesis], *, has_later_release: bool) -> str:
    """Return the next step for a workload whose failure is probably not its own."""
    if has_later_release:
        return "its latest release may have added a fault: check both that release and the shared dependency"
    suspect = next((h for h in hypotheses if h.facts.get("revertCommand") in failure.revert_commands), None)
    if suspect is None:
        return "a rollback is unlikely to help: check the shared dependency first"
    return (
        "its own change may be a coincidence: check the shared dependency first. If that is healthy, run "
        f"{'; '.join(failure.revert_commands)} ({textwrap.shorten(suspect.summary, _MAX_SUSPECT_LENGTH)})"
    )


def summarise_related(other: Incident, now: datetime) -> RelatedIncident:
    """Summarise the cause and plan of an Incident in the same namespace."""
    status, cause = other.status, find_specific_cause(other)
    steps = [describe_step(step) for step in status.plan.steps if step.verb is not Verb.NONE] if status.plan else []
    sentences = (
        f"Probably related: {status.target or status.alert} has failed since {get_onset(other) or now:%H:%M} UTC",
        f"Its cause: {shorten_clauses(read_brief(cause).cause or cause.summary, _MAX_CAUSE_LENGTH)}" if cause else "",
        describe_migration(status.hypotheses).replace("this release", "Its release", 1),
        f"Its plan, which may not be applied yet: {shorten_clauses('; '.join(steps), _MAX_PLAN_LENGTH)}"
        if steps
        else "",
        f"See Incident {other.metadata.name}",
    )
    message = " ".join(
        sentence if sentence.endswith("…") else f"{sentence.rstrip('.')}." for sentence in sentences if sentence
    )
    return RelatedIncident(
        name=other.metadata.name, message=message[:1024], revert_commands=list_revert_commands(other)
    )
