"""Detection of a StatefulSet scaled below the members that its clients address by name, for example for a quorum."""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.symptoms.log_highlights import COMPLAINT, quote
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause


def detect_missing_members(case: Case) -> Iterator[Finding]:
    """Yield a finding for each recently scaled-down StatefulSet if an unhealthy pod logs errors about a removed
    member.
    """
    for stateful_set in (workload for workload in case.workloads if workload.kind == "StatefulSet"):
        replicas = fields.integer(stateful_set.object, "spec", "replicas") or 0
        deletions = case.events(stateful_set.object, "SuccessfulDelete")
        if not replicas or not deletions or fields.integer(stateful_set.object, "spec", "ordinals", "start"):
            continue
        member = re.compile(rf"(?<![\w.-]){re.escape(stateful_set.name)}-(\d{{1,4}})\.")
        errors = (
            (caller, cited) for caller, pod in case.unhealthy_pods for cited in quote(case, pod, at_least=COMPLAINT)
        )
        for caller, cited in errors:
            needed = 1 + max(map(int, member.findall(cited.value)), default=0)
            if needed > replicas and caller.namespace == stateful_set.namespace:
                scale = f"kubectl scale {stateful_set.short_ref} -n {stateful_set.namespace} --replicas={needed}"
                yield build_object_finding(
                    Cause.DEPENDENCY_DOWN,
                    stateful_set.object,
                    confidence=estimate(Basis.OBSERVED, timing=True),
                    summary=(
                        f"{stateful_set.ref} was scaled down to {replicas}, but {caller.short_ref} expects {needed} "
                        f"members: {extract_message(cited.value, 200)}"
                    ),
                    evidence=[
                        cited,
                        citing.cite_object(stateful_set.object, "spec.replicas"),
                        citing.cite_event(deletions[0]),
                    ],
                    facts={
                        "dependency": stateful_set.name,
                        "dependent": caller.short_ref,
                        "remedy": f"If this was not intended, scale it back up: `{scale}`",
                    },
                    affected=[caller, *case.list_unhealthy_pods(caller)],
                )
                break
