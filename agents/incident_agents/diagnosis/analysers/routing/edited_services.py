"""A Service listens or leads elsewhere since an edit, and its callers are not well: told without anybody's log."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from incident_agents.diagnosis.case import Case, once
from incident_agents.diagnosis.symptoms.presumed_callers import presumed_callers
from incident_agents.diagnosis.topology.callers import asked_port
from incident_agents.diagnosis.topology.calls import calls
from incident_agents.diagnosis.topology.configuration import ports_given, scripted
from incident_agents.diagnosis.topology.stores import behind_service, ports_of
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.evidence import fields
from incident_commander.evidence.authors import last_alteration
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.trim import applied
from incident_commander.evidence.versions import versions_of
from incident_commander.ports import Object


def led_away(case: Case, service: Object, port: dict[str, Any], offered: Collection[int | str]) -> list[Workload]:
    """Who calls a port and suffers now, where it led to one that the pods declare before an edit."""
    then = (p for before in _before(case, service) for p in fields.items(before, "spec", "ports"))
    led = {p.get("targetPort", p.get("port")) for p in then if p.get("port") == port.get("port")}
    behind = behind_service(case, service)
    if behind is None or not led & {*offered}:
        return []
    known = [caller for caller in case.workloads if behind.ref in calls(case)[caller.ref] and case.sick_of(caller)]
    return known or cut_off(case, service)


def cut_off(case: Case, service: Object) -> list[Workload]:
    """Who is presumed to call it, by the time of its last edit."""
    edit = last_alteration(service)
    return presumed_callers(case, fields.namespace(service), edit.at if edit is not None else None)


@once
def left_at_port(case: Case, service: Object) -> list[tuple[Workload, int]]:
    """Who suffers, and was given a port that it offered before an edit; nobody where another has moved on with it."""
    then = {
        fields.integer(p, "port") for before in _before(case, service) for p in fields.items(before, "spec", "ports")
    }
    now = {*ports_of(service)}
    given = _asked(case, service) if then - now else []
    if any(port in now - then for _, port in given):
        return []
    left = ((caller, port) for caller, port in given if port in then - now and case.sick_of(caller))
    # A release may bring an old address back.
    return [(caller, port) for caller, port in left if not caller.recent_release]


def _asked(case: Case, service: Object) -> list[tuple[Workload, int]]:
    """Who calls it at which port, by settings, scripts and complaints."""
    named = ((w, one) for w in case.workloads for one in scripted(case, w) if one.host.startswith(fields.name(service)))
    written = [(w, one.port) for w, one in named if case.service_at(one, w.namespace) is service]
    heard = [(w, asked_port(said)) for w, said in case.complaints_about.get(reference(service), ())]
    return [(w, port) for w, port in (*ports_given(case, service), *written, *heard) if port is not None]


def _before(case: Case, service: Object) -> list[Object]:
    """What was applied, and what the journal of changes remembers: kubectl apply may be what changed it."""
    known = versions_of(case.evidence.versions, kinds.SERVICE, fields.namespace(service), fields.name(service))
    return [applied(service), *(version.content or {} for version in known[1:2])]
