"""A dependency is there and ready, and does not answer in time."""

from __future__ import annotations

import re
from collections.abc import Iterator

from incident_agents.diagnosis.case import Case, once
from incident_agents.diagnosis.finding import Finding, Needs, Question
from incident_agents.diagnosis.symptoms.callees import is_unchanged
from incident_agents.diagnosis.symptoms.config_edits import edited
from incident_agents.diagnosis.symptoms.log_matches import is_everyday
from incident_agents.diagnosis.topology import endpoints
from incident_agents.diagnosis.topology.stores import Callers, behind_service, complaining
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.addresses import Complaint
from incident_commander.evidence.evidence import reference, target_of
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.evidence.logs.transcript import NOW
from incident_commander.ports import Object

QUESTION = Question(
    topic="network latency and loss",
    causes={Cause.DEPENDENCY_SLOW},
    needs=Needs(logs=True),
)

_TIME, _IDLE = phrases("Timeout"), phrases("UpgradedConnectionIdle")
_OFTEN = 3
_RPC = re.compile(r"rpc error|grpc|DEADLINE_EXCEEDED|StatusRuntimeException", re.IGNORECASE)
_BUSY, _QUIET = 20, 8
"""Lines of a pod that works, and of one that has only started."""


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each Service that somebody waits for in vain, again and again, until now."""
    for service, callers in waited_for(case).values():
        if endpoints.ready(case, service):
            yield _finding(case, service, callers)


@once
def waited_for(case: Case) -> dict[str, tuple[Object, Callers]]:
    """By Service (its reference): who waits for it in vain until now, and what he says."""
    lasting = {ref: (service, _lasting(callers)) for ref, (service, callers) in complaining(case, _TIME).items()}
    return {ref: (service, callers) for ref, (service, callers) in lasting.items() if callers}


def _lasting(callers: Callers) -> Callers:
    return {
        ref: (workload, said)
        for ref, (workload, said) in callers.items()
        if not all(map(_IDLE.match, (c.line for c in said))) and len(said) >= _OFTEN and max(c.at for c in said) >= NOW
    }


def _always(case: Case, workload: Workload, said: list[Complaint]) -> bool:
    """Whether a caller has waited in vain for as long as its logs go back, and nobody was called for it."""
    lines, before, lately = {c.line for c in said}, 0.0, 0.0
    for log in {id(c.log): c.log for c in said}.values():
        listened = case.listen(log)
        for remark in listened.remarks:
            if remark.line in lines:
                earlier, now = listened.pace(remark.places)
                before, lately = before + earlier, lately + now
    return is_everyday(case, workload, before, lately)


def _brought_along(behind: Workload | None, callers: Callers) -> bool:
    """Whether only those wait whose settings were just edited, for one that is as it was: a time-out, or new work."""
    return behind is not None and is_unchanged(behind) and all(edited(caller) for caller, _ in callers.values())


def _alone(case: Case, behind: Workload | None, said: list[Complaint]) -> str:
    """The one pod of several that gets all calls of gRPC: a Service shares out connections, and one carries them all.

    https://kubernetes.io/blog/2018/11/07/grpc-load-balancing-on-kubernetes-without-tears/
    """
    ready = [pod for pod in behind.living if pods.ready(pod)] if behind is not None else []
    if len(ready) < 2 or not any(_RPC.search(one.line) for one in said):
        return ""
    spoke = {fields.name(pod): sum(len(log.lines) for log in case.logs(pod) if not log.previous) for pod in ready}
    most = max(spoke, key=lambda name: spoke[name])
    silent = all(0 < count <= _QUIET for name, count in spoke.items() if name != most)
    return most if silent and spoke[most] >= _BUSY else ""


def _finding(case: Case, service: Object, callers: Callers) -> Finding:
    behind = behind_service(case, service)
    first = next(iter(callers.values()))[0]
    everyday = all(_always(case, caller, said) for caller, said in callers.values())
    doubtful = everyday or _brought_along(behind, callers)
    said = [c for _, group in callers.values() for c in group[-2:]]
    alone, facts = _alone(case, behind, said), {"dependency": fields.name(service), "dependent": first.short}
    if alone:
        facts["remedy"] = (
            "Have clients spread their calls: a headless Service (clusterIP: None) and round_robin in the client, or a "
            "mesh. A maximum connection age at the server helps, too."
        )
    return Finding(
        cause=Cause.DEPENDENCY_SLOW,
        object=behind.target if behind is not None else target_of(service),
        confidence=84 if alone else 42 if doubtful else 54 + (8 if len(callers) > 1 else 0),
        summary=f"Service {fields.name(service)} is ready, but does not answer {', '.join(callers)} in time"
        + (f": all calls go to one pod ({alone}), since gRPC keeps one connection" if alone else ""),
        evidence=(*(citing.of_log(c.log, c.line) for c in said[:4]), *endpoints.cited(case, service)[:1]),
        facts=facts,
        about=frozenset({*callers, reference(service), *([behind.ref] if behind is not None else [])}),
        depends_on=frozenset({behind.ref} if behind is not None else ()),
    )
