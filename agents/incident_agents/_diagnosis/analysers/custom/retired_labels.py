"""Custom resources that select nodes by a deprecated label that an upgrade removed."""

import json
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources.relations import get_resources
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.symptoms.impact import find_affected_workloads
from incident_agents._diagnosis.topology.nodes import RENAMED
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause


def find_retired_label_selectors(case: Case) -> Iterator[Finding]:
    """Yield a finding for each renamed node label that a custom resource still uses."""
    labels = {
        label for node in case.evidence.list_objects(kinds.NODE) for label in fields.strings(node, "metadata", "labels")
    }
    removed = [old for old, new in RENAMED.items() if old not in labels and new in labels]
    if not removed:
        return
    specs = {ref: json.dumps(fields.mapping(obj, "spec")) for ref, obj in get_resources(case).items()}
    usages = ((old, ref) for ref, spec in specs.items() for old in removed if old in spec)
    for old, group in group_by(usages, lambda usage: usage[0]).items():
        affected = [get_resources(case)[ref] for _, ref in group]
        first = affected[0]
        names = ", ".join(f"{fields.text(resource, 'kind')} {fields.name(resource)}" for resource in affected[:3])
        yield build_object_finding(
            Cause.CUSTOM_RESOURCE_FAILED,
            first,
            confidence=estimate(Basis.REPORTED, "affected workload")
            if any(find_affected_workloads(case, workload) for workload in case.workloads)
            else estimate(Basis.OBSERVED, gaps=2),
            summary=f"no node has the label {old} any more, but the node selector of {names} requires it",
            evidence=[citing.cite_object(first, "spec")],
            facts={
                "remedy": (
                    f"Change the selector to {RENAMED[old]}. As a quick workaround, restore the old label: `kubectl "
                    f"label node <NODE> {old}=`"
                ),
                "avoid": "restarting the unreachable workload: the selector would still match no nodes",
            },
            affected=affected[1:],
        )
