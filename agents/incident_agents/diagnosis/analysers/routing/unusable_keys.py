"""The Secret of an Ingress exists, and its controller cannot use it.

It says why once, as it reads the Secret; from then on only that it has no certificate.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from incident_agents.diagnosis.absence import lacks
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields
from incident_commander.evidence.logs import Level
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.logs.levels import level_of
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.evidence.logs.transcript import LATELY, Listened
from incident_commander.ports import Object

_UNUSABLE = phrases("KeyUnusable")
_NAME = re.compile(r"(?<![\w./-])[a-z0-9][a-z0-9-]{0,62}/[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?")
_BESIDE = (0, -1, 1, -2, 2)
"""Lines that may name the Secret, the likeliest first."""
_LAST = 20
"""Times that the same was said."""
_SURE = 82
_HEADLINE = 200
_REMEDY = Remedy(
    "Create Secret {name} again, with a certificate and the key that belongs to it, both as PEM; "
    "in tls.crt its own certificate comes first, then the chain.",
    target="Secret/{name}",
    creates_target=True,
)


def unusable_keys(case: Case) -> Iterator[Finding]:
    """One finding for each Secret that is complained of until now."""
    used = {
        f"{fields.namespace(ingress)}/{name}": ingress
        for ingress in case.evidence.of(kinds.INGRESS)
        for tls in fields.items(ingress, "spec", "tls")
        if (name := fields.text(tls, "secretName"))
        and not lacks(case.evidence, kinds.SECRET, fields.namespace(ingress), name)
    }
    for workload in case.workloads if used else ():
        for listened in case.listen_to(workload):
            lines = listened.log.lines
            for place in (place for remark in listened.heard(_UNUSABLE) for place in remark.places[-_LAST:]):
                beside = (lines[place + by] for by in _BESIDE if 0 <= place + by < len(lines))
                secret = next((name for line in beside for name in _NAME.findall(line)), "")
                if secret in used and (still := _complaint(listened, secret)):
                    yield _finding(case, workload, used.pop(secret), secret, listened, (lines[place], still))


def _complaint(listened: Listened, secret: str) -> str:
    """The last thing that is said of it, if that is one, and not long ago."""
    lines = listened.log.lines
    last = max(n for n, line in enumerate(lines) if secret in line and secret in _NAME.findall(line))
    warns = level_of(lines[last].encode("utf-8", "replace")) >= Level.WARN
    return lines[last] if warns and listened.recency(last) >= LATELY else ""


def _finding(
    case: Case, controller: Workload, ingress: Object, secret: str, listened: Listened, said: tuple[str, str]
) -> Finding:
    place, _, name = secret.partition("/")
    return of_object(
        Cause.TLS_CERTIFICATE_INVALID,
        case.find(kinds.SECRET, place, name) or ingress,
        confidence=_SURE,
        summary=f"{controller.ref} cannot use Secret {name} of Ingress {fields.name(ingress)}: "
        f"{gist(said[0], _HEADLINE)}",
        evidence=[citing.of_log(listened.log, line) for line in dict.fromkeys(said)],
        facts={"remedy": _REMEDY.format(name=name)},
        about=(ingress, controller),
    )
