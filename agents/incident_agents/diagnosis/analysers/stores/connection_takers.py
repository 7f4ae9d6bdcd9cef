"""Who takes the connections of a database: who raised his pool, who has more pods, or whom its exporter names."""

from __future__ import annotations

import re
from dataclasses import replace

from incident_agents.diagnosis.analysers.running.raised_settings import raised_setting
from incident_agents.diagnosis.analysers.stores.sessions import with_holder
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.scalings import growth
from incident_agents.diagnosis.topology.calls import calls
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields

_POOL = re.compile(r"pool|conn", re.IGNORECASE)
_IN_VAIN = "a restart of those who get none, or more replicas of anybody"


def with_taker(case: Case, finding: Finding, store: Workload | None) -> Finding:
    """The finding about whoever began to take more, right before the others got none."""
    if finding.cause is not Cause.DATABASE_CONNECTIONS_EXHAUSTED or store is None:
        return finding
    known = [w for w in case.workloads if store.ref in calls(case).get(w.ref, ())]
    # The address of a database often stands in a Secret, which is not read.
    beside = [w for w in case.workloads if w.namespace == store.namespace and not calls(case).get(w.ref)]
    for caller in (w for w in (*known, *beside) if w is not store):
        for container in fields.items(caller.object, "spec", "template", "spec", "containers"):
            name = fields.text(container, "name")
            more = raised_setting(caller, name, _POOL)
            if more is None:
                continue
            pods = len(caller.living)
            return replace(
                finding,
                object=caller.target,
                summary=f"{finding.summary}; {caller.ref} takes them: its newest revision raised {more.name} from "
                f"{more.before} to {more.now}, for each of its {pods} pods",
                evidence=(
                    *finding.evidence[:2],
                    *(citing.of_object(obj, path) for obj, path in caller.differences(name)[:4]),
                    *finding.evidence[2:],
                ),
                facts={
                    **finding.facts,
                    "remedy": Remedy(
                        f"Set {more.name} of {caller.short} back to {more.before}, or as low as "
                        f"{pods} pods and all others fit into the connections of {store.name}.",
                        target=caller.short,
                    ),
                    "avoid": _IN_VAIN,
                },
                about=finding.about | {caller.ref},
            )
    grown = next(filter(None, (_with_more_pods(case, finding, caller, store) for caller in known)), None)
    return grown or with_holder(case, finding, store)


def _with_more_pods(case: Case, finding: Finding, caller: Workload, store: Workload) -> Finding | None:
    """The store stays the object: the pods may be needed."""
    ups = growth(case, caller)
    if not ups:
        return None
    before, now = ups[-1].before, ups[0].after
    return replace(
        finding,
        summary=f"{finding.summary}; {caller.ref} was scaled from {before} to {now} pods, each with connections",
        evidence=(*finding.evidence[:2], citing.of_event(ups[0].event), *finding.evidence[2:]),
        facts={
            **finding.facts,
            "remedy": Remedy(
                f"Scale {caller.short} back to {before} replicas (or its autoscaler's "
                f"maximum), or make its pool so small that {now} pods and all others fit "
                f"into the connections of {store.name}.",
                target=caller.short,
            ),
            "avoid": _IN_VAIN,
        },
        about=finding.about | {caller.ref},
    )
