"""Detection of replicas that fail to form a cluster and therefore do not share state."""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.membership import list_standalone_messages
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_FORBIDDEN = get_phrases("Forbidden", "PermissionDenied")


def detect_isolated_members(case: Case) -> Iterator[Finding]:
    """Yield a finding for each workload whose pods all log that they found no peers."""
    for workload in case.workloads:
        if messages := list_standalone_messages(case, workload):
            yield _build_finding(case, workload, messages)


def _build_finding(case: Case, workload: Workload, messages: list[tuple[Log, str]]) -> Finding:
    """Build the finding for clustered pods whose peer discovery failed."""
    line = messages[0][1]
    reason, remedy = "", "Check its peer discovery, which uses either a headless Service or the Kubernetes API."
    if (name := _find_missing_discovery_service(case, workload)) is not None:
        reason = f"; peer discovery uses Service {name}, which does not exist"
        remedy = f"Create a headless Service {name} for its pods, or configure peer discovery with an existing Service."
    elif _FORBIDDEN.search(line):
        account = fields.text(workload.object, "spec", "template", "spec", "serviceAccountName") or "default"
        remedy = (
            f"Allow ServiceAccount {account} to read pods, Services and endpoints: add it to the subjects of the "
            "application's RoleBinding or ClusterRoleBinding."
        )
    return build_workload_finding(
        Cause.APPLICATION_ERROR,
        workload,
        confidence=estimate(Basis.INTERPRETED, "other members"),
        summary=Summary(
            f"the {len(messages)} pods of {workload.ref} did not find each other, so each runs standalone and they "
            f"do not share sessions",
            f"{extract_message(line, 200)}{reason}",
        ),
        evidence=[citing.cite_log(*message) for message in messages[:3]],
        facts={"remedy": remedy},
    )


def _find_missing_discovery_service(case: Case, workload: Workload) -> str | None:
    """Return the name of a missing Service in the workload's namespace that its pod template refers to."""
    spec = str(fields.mapping(workload.object, "spec", "template", "spec"))
    named = re.findall(rf"([a-z0-9-]{{1,63}})\.{re.escape(workload.namespace)}\.svc\b", spec)
    return next((name for name in named if case.find(kinds.SERVICE, workload.namespace, name) is None), None)
