"""What clients of an entrance suffer though every request is answered: its access log shows it.

The format is that of ingress-nginx: https://kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/log-format/
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.topology.ingresses import upstreams
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields
from incident_commander.evidence.evidence import Log
from incident_commander.ports import Object

_LINE = re.compile(
    r'(?P<client>[\da-f.:]{3,45}) - \S{1,80} \[[^\]]{1,40}\] "(?P<request>[A-Z]{3,8} \S{1,1000}) [^"]{0,10}" '
    r'(?P<status>\d{3}) \d+ "[^"]*" "[^"]*" \d+ (?P<took>\d+\.\d{3}) \[(?P<to>[\w.-]{0,200})\]'
)
_DEFAULT, _SLACK = 60.0, 0.2
"""Seconds for which nginx lets a connection be silent, unless proxy-read-timeout says otherwise."""
_OFTEN, _AGAIN = 3, 8
_SURE = 84
_BEFORE = re.compile(r"ssl-cert|tls-ports|ssl-ports|tls-protocol|app-protocols|certificate", re.IGNORECASE)
"""Annotations by which a cloud's load balancer ends TLS itself."""


_Seen = list[tuple[re.Match[str], str]]


def suffered(case: Case, gateway: Workload) -> Iterator[Finding]:
    """Connections that end when nobody spoke for a minute, and browsers that are sent round in a circle."""
    for listened in case.listen_to(gateway):
        seen = [(m, line) for line in listened.log.lines if '" ' in line and (m := _LINE.search(line)) is not None]
        found = [one for one in _of_log(case, gateway, listened.log, seen) if one]
        if found:
            yield from found
            return


def _of_log(case: Case, gateway: Workload, log: Log, seen: _Seen) -> Iterator[Finding | None]:
    yield _idle(case, log, seen)
    yield _circle(case, gateway, log, seen)
    yield _plain(case, gateway, log, seen)


def _plain(case: Case, gateway: Workload, log: Log, seen: _Seen) -> Finding | None:
    """A load balancer ends TLS, and its plain requests go to the port for TLS: nginx answers 400 and asks nobody."""
    refused = [line for m, line in seen if m["status"] == "400" and not m["to"]]
    if len(refused) < _OFTEN or 2 * len(refused) < len(seen):
        return None
    for service in case.services(gateway.namespace):
        ports = fields.items(service, "spec", "ports")
        port = next((p for p in ports if p.get("port") == 443 and p.get("targetPort") in ("https", 443, 8443)), None)
        if port is None or not _BEFORE.search(" ".join(_notes(service))) or not case.is_behind(gateway, service):
            continue
        name = fields.name(service)
        return of_object(
            Cause.GATEWAY_MISROUTED,
            service,
            confidence=_SURE,
            summary=f"{gateway.ref} answers 400 to plain HTTP at its HTTPS port: the load balancer of Service {name} "
            "ends TLS itself",
            evidence=[citing.of_log(log, refused[-1]), citing.of_object(service, "metadata.annotations")],
            facts={
                "remedy": Remedy(
                    f"Lead port 443 of Service {name} to the controller's port for HTTP "
                    "(targetPort: http), or have the load balancer pass TLS through.",
                    target=f"Service/{name}",
                ),
                "avoid": "a restart of what is behind it: it is never asked",
            },
            about=(gateway,),
        )
    return None


def _idle(case: Case, log: Log, seen: _Seen) -> Finding | None:
    """WebSockets that all end after the same minute."""
    switched = [(m, line) for m, line in seen if m["status"] == "101"]
    ended = [(m, line) for m, line in switched if 0 <= float(m["took"]) - _DEFAULT < _SLACK]
    ingress = upstreams(case).get(ended[-1][0]["to"]) if ended else None
    if ingress is None or len(ended) < _OFTEN or 2 * len(ended) < len(switched):
        return None
    return of_object(
        Cause.RESOURCE_LIMIT_REACHED,
        ingress,
        confidence=_SURE,
        summary=f"connections through Ingress {fields.name(ingress)} on which nobody speaks for 60 s are closed "
        "(proxy-read-timeout, which nobody set)",
        evidence=[citing.of_log(log, line) for _, line in ended[-3:]],
        facts={
            "resource": "idleTime",
            "remedy": Remedy(
                "Raise annotation nginx.ingress.kubernetes.io/proxy-read-timeout of "
                f"Ingress {fields.name(ingress)} (3600), or have the program send a ping "
                "each half minute.",
                target=f"Ingress/{fields.name(ingress)}",
            ),
            "avoid": "a restart of what is behind it: it closes nothing",
        },
    )


def _circle(case: Case, gateway: Workload, log: Log, seen: _Seen) -> Finding | None:
    """One client is sent to the same page again and again: it comes by HTTPS, and the entrance does not know."""
    sent = Counter((m["client"], m["request"]) for m, _ in seen if m["status"] in ("301", "307", "308"))
    (who, often), *_ = sent.most_common(1) or [(("", ""), 0)]
    last = next(((m, line) for m, line in reversed(seen) if (m["client"], m["request"]) == who), None)
    ingress = upstreams(case).get(last[0]["to"]) if last is not None and often >= _AGAIN else None
    if last is None or ingress is None or any(m["request"] == who[1] and m["status"] < "300" for m, _ in seen):
        return None
    settings = [c for c in case.evidence.of(kinds.CONFIG_MAP) if fields.namespace(c) == gateway.namespace]
    if any(fields.strings(c, "data").get("use-forwarded-headers") == "true" for c in settings):
        return None
    ending = [s for s in case.services(gateway.namespace) if _BEFORE.search(" ".join(_notes(s)))]
    name = (
        fields.name(next((c for c in settings if "controller" in fields.name(c)), None)) or "ingress-nginx-controller"
    )
    return of_object(
        Cause.GATEWAY_MISROUTED,
        ingress,
        confidence=_SURE if ending else _SURE - 12,
        summary=f"{gateway.ref} redirects requests for Ingress {fields.name(ingress)} to HTTPS that came by HTTPS: the "
        "load balancer in front ends TLS, and its header X-Forwarded-Proto is not trusted",
        evidence=[citing.of_log(log, last[1]), *(citing.of_object(s, "metadata.annotations") for s in ending[:1])],
        facts={
            "remedy": Remedy(
                f'Set use-forwarded-headers: "true" in ConfigMap {name}, or for one Ingress '
                'the annotation nginx.ingress.kubernetes.io/ssl-redirect: "false".',
                target=f"ConfigMap/{name}",
            ),
            "avoid": "a restart of what is behind it: it is never asked",
        },
    )


def _notes(service: Object) -> list[str]:
    return [*fields.strings(service, "metadata", "annotations")]
