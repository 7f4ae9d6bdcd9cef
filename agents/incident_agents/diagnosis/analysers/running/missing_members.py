"""A StatefulSet has fewer replicas than its callers count on: they ask for its pods by name, as for a quorum."""

from __future__ import annotations

import re
from collections.abc import Iterator

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.symptoms.log_highlights import COMPLAINT, quote
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields
from incident_commander.evidence.logs.gist import gist

_SURE = 80


def missing_members(case: Case) -> Iterator[Finding]:
    """One finding for each that was scaled down lately, where a pod that is not well complains of one that went."""
    for store in (one for one in case.workloads if one.kind == "StatefulSet"):
        wanted = fields.integer(store.object, "spec", "replicas") or 0
        went = case.events(store.object, "SuccessfulDelete")
        if not wanted or not went or fields.integer(store.object, "spec", "ordinals", "start"):
            continue
        member = re.compile(rf"(?<![\w.-]){re.escape(store.name)}-(\d{{1,4}})\.")
        said = ((caller, cited) for caller, pod in case.sick for cited in quote(case, pod, at_least=COMPLAINT))
        for caller, cited in said:
            needed = 1 + max(map(int, member.findall(cited.value)), default=0)
            if needed > wanted and caller.namespace == store.namespace:
                scale = f"kubectl scale {store.short} -n {store.namespace} --replicas={needed}"
                yield of_object(
                    Cause.DEPENDENCY_DOWN,
                    store.object,
                    confidence=_SURE,
                    summary=f"{store.ref} was scaled down to {wanted}, and {caller.short} counts on {needed} pods of "
                    f"it: {gist(cited.value, 200)}",
                    evidence=[cited, citing.of_object(store.object, "spec.replicas"), citing.of_event(went[0])],
                    facts={
                        "dependency": store.name,
                        "dependent": caller.short,
                        "remedy": f"Unless it was meant to shrink, scale it back: {scale}",
                    },
                    about=[caller, *case.sick_of(caller)],
                )
                break
