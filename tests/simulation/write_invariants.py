"""Invariants about writes and bystanders, judged from the simulated API server's audit log and objects."""

from incident_commander.api import kinds
from incident_commander.api.incident import Outcome
from incident_commander.api.plan import Verb
from incident_rehearsal.objects import is_ready, kube_time

OPERATOR_NAMESPACE = "incident-commander"
COMPONENTS = f"system:serviceaccount:{OPERATOR_NAMESPACE}:"


def is_foreign(call):
    """Return True for a request about anything except the operator's own resources, its state and Events."""
    if call.resource in (kinds.CONFIG_MAP.resource, kinds.LEASE.resource):
        return call.namespace != OPERATOR_NAMESPACE
    return call.resource != kinds.EVENT.resource and not call.resource.endswith(".incidentcommander.io")


def foreign_writes(system):
    return [e for e in system.world.audit.writes() if e.call.user.startswith(COMPONENTS) and is_foreign(e.call)]


def assert_writes_are_recorded(system):
    """Only the executor writes, and it patches only the targets of recorded steps."""
    steps = [s for i in system.incidents() for attempt in i.status.execution.attempts for s in attempt.steps]
    recorded = {
        (kinds.kind_named(step.target.kind).resource, step.target.namespace, step.target.name)
        for step in steps
        if step.verb is not Verb.NONE
    }
    for call in (entry.call for entry in foreign_writes(system)):
        assert call.user == f"{COMPONENTS}executor", f"a write by another component: {call}"
        assert call.verb != "patch" or (call.resource, call.namespace, call.name) in recorded, f"unrecorded: {call}"


def assert_no_bystander_degraded(system):
    """No pod in the namespace of a Remediated Incident became unready during its verification and stayed so."""
    for incident in system.incidents():
        status = incident.status
        if status.outcome is not Outcome.REMEDIATED or status.verification is None:
            continue
        start, end = kube_time(status.verification.started_at), kube_time(status.finished_at)
        for pod in system.world.api.store.scan(kinds.POD, incident.metadata.namespace):
            if is_ready(pod) or pod["status"]["phase"] != "Running":
                continue
            since = next(c["lastTransitionTime"] for c in pod["status"]["conditions"] if c["type"] == "Ready")
            assert not start <= since <= end, f"{incident.key} is Remediated, but {pod['metadata']['name']} degraded"
