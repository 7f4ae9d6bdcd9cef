"""Ingresses that contradict themselves or each other: paths that are rewritten with parts they lack, or given twice.

https://kubernetes.github.io/ingress-nginx/examples/rewrite/
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import timedelta

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields
from incident_commander.evidence.authors import last_edit
from incident_commander.evidence.evidence import reference
from incident_commander.ports import Object

_TARGET, _CANARY = "nginx.ingress.kubernetes.io/rewrite-target", "nginx.ingress.kubernetes.io/canary"
_PART = re.compile(r"\$(\d)")
_NEW = timedelta(days=3)
_FELT, _OLD = 78, 42
"""Lately made; what has been so for long, people live with."""


def contradictory(case: Case) -> Iterator[Finding]:
    """One finding for each Ingress."""
    taken: dict[tuple[str, str, str], tuple[Object, str]] = {}
    for ingress in sorted(
        case.evidence.of(kinds.INGRESS), key=lambda one: fields.text(one, "metadata", "creationTimestamp")
    ):
        marks = fields.strings(ingress, "metadata", "annotations")
        parts = {int(part) for part in _PART.findall(marks.get(_TARGET, ""))}
        for n, rule in enumerate(fields.items(ingress, "spec", "rules")):
            for m, path in enumerate(fields.items(rule, "http", "paths")):
                written, host = fields.text(path, "path"), fields.text(rule, "host")
                where = f"spec.rules[{n}].http.paths[{m}]"
                if parts and max(parts) > written.count("("):
                    yield _rewritten(case, ingress, where, written, max(parts))
                    break
                to = fields.text(path, "backend", "service", "name")
                place = fields.text(ingress, "spec", "ingressClassName"), host, written
                other = taken.setdefault(place, (ingress, to))
                if other[0] is not ingress and other[1] != to and marks.get(_CANARY) != "true" and host:
                    yield _twice(case, ingress, where, host + written, other[0])


def _sure(case: Case, ingress: Object) -> int:
    edit = last_edit(ingress)
    latest = edit.at if edit is not None else fields.created(ingress)
    return _FELT if latest is None or case.now - latest <= _NEW else _OLD


def _rewritten(case: Case, ingress: Object, where: str, written: str, part: int) -> Finding:
    name = fields.name(ingress)
    return of_object(
        Cause.GATEWAY_MISROUTED,
        ingress,
        confidence=_sure(case, ingress),
        summary=f"Ingress {name} rewrites {written} with ${part}, which the path does not have: every request "
        "arrives as /",
        evidence=(citing.of_object(ingress, where), citing.of_object(ingress, "metadata.annotations")),
        facts={
            "route": written,
            "remedy": Remedy(
                f"Write the path of Ingress {name} with its parts, as "
                f"{written.rstrip('/')}(/|$)(.*) for /$2, with pathType "
                "ImplementationSpecific; or take rewrite-target away.",
                target=f"Ingress/{name}",
            ),
        },
    )


def _twice(case: Case, ingress: Object, where: str, what: str, older: Object) -> Finding:
    name = fields.name(ingress)
    return of_object(
        Cause.GATEWAY_MISROUTED,
        ingress,
        confidence=_sure(case, ingress),
        summary=f"{what} stands in Ingress {name} and in the older {reference(older)}, with another Service: the "
        "older one counts",
        evidence=(citing.of_object(ingress, where), citing.of_object(older, "spec.rules")),
        facts={"route": what, "remedy": f"Take {what} out of one of the two: Ingress {name}, or {reference(older)}."},
    )
