"""Idle timeouts, redirect loops and TLS port mismatches that only the ingress access log reveals.

The log format is ingress-nginx's: https://kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/log-format/
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.topology.ingresses import get_upstreams
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_ACCESS_LINE = re.compile(
    r'(?P<client>[\da-f.:]{3,45}) - \S{1,80} \[[^\]]{1,40}\] "(?P<request>[A-Z]{3,8} \S{1,1000}) [^"]{0,10}" '
    r'(?P<status>\d{3}) \d+ "[^"]*" "[^"]*" \d+ (?P<took>\d+\.\d{3}) \[(?P<to>[\w.-]{0,200})\]'
)
_DEFAULT_TIMEOUT_SECONDS, _TOLERANCE_SECONDS = 60.0, 0.2
"""The default proxy-read-timeout of nginx, and the tolerance for matching a request duration to it."""
_MIN_REQUESTS, _MIN_REDIRECTS = 3, 8
_CONFIDENCE = 84
_TLS_TERMINATION = re.compile(r"ssl-cert|tls-ports|ssl-ports|tls-protocol|app-protocols|certificate", re.IGNORECASE)
"""Annotations that make a cloud load balancer terminate TLS."""


_AccessEntries = list[tuple[re.Match[str], str]]


def find_access_log_faults(case: Case, gateway: Workload) -> Iterator[Finding]:
    """Yield the findings of the first gateway access log that has any."""
    for indexed_log in case.listen_to(gateway):
        entries = [
            (m, line) for line in indexed_log.log.lines if '" ' in line and (m := _ACCESS_LINE.search(line)) is not None
        ]
        findings = [finding for finding in _check_log(case, gateway, indexed_log.log, entries) if finding]
        if findings:
            yield from findings
            return


def _check_log(case: Case, gateway: Workload, log: Log, entries: _AccessEntries) -> Iterator[Finding | None]:
    yield _find_idle_timeout(case, log, entries)
    yield _find_redirect_loop(case, gateway, log, entries)
    yield _find_http_on_tls_port(case, gateway, log, entries)


def _find_http_on_tls_port(case: Case, gateway: Workload, log: Log, entries: _AccessEntries) -> Finding | None:
    """Detect a load balancer that terminates TLS and forwards plain HTTP to the HTTPS port.

    In that case nginx returns 400 without contacting an upstream.
    """
    refused = [line for m, line in entries if m["status"] == "400" and not m["to"]]
    if len(refused) < _MIN_REQUESTS or 2 * len(refused) < len(entries):
        return None
    for service in case.services(gateway.namespace):
        ports = fields.items(service, "spec", "ports")
        port = next((p for p in ports if p.get("port") == 443 and p.get("targetPort") in ("https", 443, 8443)), None)
        if (
            port is None
            or not _TLS_TERMINATION.search(" ".join(_list_annotation_keys(service)))
            or not case.is_behind(gateway, service)
        ):
            continue
        name = fields.name(service)
        return build_object_finding(
            Cause.GATEWAY_MISROUTED,
            service,
            confidence=_CONFIDENCE,
            summary=(
                f"{gateway.ref} returns 400 for plain HTTP on its HTTPS port: the load balancer of Service {name} "
                "terminates TLS"
            ),
            evidence=[citing.cite_log(log, refused[-1]), citing.cite_object(service, "metadata.annotations")],
            facts={
                "remedy": Remedy(
                    f"Point port 443 of Service {name} at the controller's HTTP port (targetPort: http), or enable "
                    "TLS passthrough on the load balancer.",
                    target=f"Service/{name}",
                ),
                "avoid": "restarting the backend: requests never reach it",
            },
            affected=(gateway,),
        )
    return None


def _find_idle_timeout(case: Case, log: Log, entries: _AccessEntries) -> Finding | None:
    """Detect WebSocket connections that are closed at the default read timeout."""
    upgraded = [(m, line) for m, line in entries if m["status"] == "101"]
    timed_out = [
        (m, line) for m, line in upgraded if 0 <= float(m["took"]) - _DEFAULT_TIMEOUT_SECONDS < _TOLERANCE_SECONDS
    ]
    ingress = get_upstreams(case).get(timed_out[-1][0]["to"]) if timed_out else None
    if ingress is None or len(timed_out) < _MIN_REQUESTS or 2 * len(timed_out) < len(upgraded):
        return None
    return build_object_finding(
        Cause.RESOURCE_LIMIT_REACHED,
        ingress,
        confidence=_CONFIDENCE,
        summary=(
            f"connections through Ingress {fields.name(ingress)} are closed after 60 s of inactivity (the default "
            "proxy-read-timeout)"
        ),
        evidence=[citing.cite_log(log, line) for _, line in timed_out[-3:]],
        facts={
            "resource": "idleTime",
            "remedy": Remedy(
                f"Raise annotation nginx.ingress.kubernetes.io/proxy-read-timeout on Ingress {fields.name(ingress)} "
                "(to 3600, for example), or have the application send a ping every 30 s.",
                target=f"Ingress/{fields.name(ingress)}",
            ),
            "avoid": "restarting the backend: the ingress controller closes the connections",
        },
    )


def _find_redirect_loop(case: Case, gateway: Workload, log: Log, entries: _AccessEntries) -> Finding | None:
    """Detect a redirect loop in which the ingress controller treats HTTPS requests as plain HTTP."""
    redirects = Counter((m["client"], m["request"]) for m, _ in entries if m["status"] in ("301", "307", "308"))
    (client_request, count), *_ = redirects.most_common(1) or [(("", ""), 0)]
    last = next(((m, line) for m, line in reversed(entries) if (m["client"], m["request"]) == client_request), None)
    ingress = get_upstreams(case).get(last[0]["to"]) if last is not None and count >= _MIN_REDIRECTS else None
    if (
        last is None
        or ingress is None
        or any(m["request"] == client_request[1] and m["status"] < "300" for m, _ in entries)
    ):
        return None
    config_maps = [c for c in case.evidence.list_objects(kinds.CONFIG_MAP) if fields.namespace(c) == gateway.namespace]
    if any(fields.strings(c, "data").get("use-forwarded-headers") == "true" for c in config_maps):
        return None
    tls_services = [
        s for s in case.services(gateway.namespace) if _TLS_TERMINATION.search(" ".join(_list_annotation_keys(s)))
    ]
    name = (
        fields.name(next((c for c in config_maps if "controller" in fields.name(c)), None))
        or "ingress-nginx-controller"
    )
    return build_object_finding(
        Cause.GATEWAY_MISROUTED,
        ingress,
        confidence=_CONFIDENCE if tls_services else _CONFIDENCE - 12,
        summary=(
            f"{gateway.ref} redirects HTTPS requests for Ingress {fields.name(ingress)} to HTTPS in a loop: the load "
            "balancer terminates TLS, and its X-Forwarded-Proto header is not trusted"
        ),
        evidence=[
            citing.cite_log(log, last[1]),
            *(citing.cite_object(s, "metadata.annotations") for s in tls_services[:1]),
        ],
        facts={
            "remedy": Remedy(
                f'Set use-forwarded-headers: "true" in ConfigMap {name}, or annotate a single Ingress with '
                'nginx.ingress.kubernetes.io/ssl-redirect: "false".',
                target=f"ConfigMap/{name}",
            ),
            "avoid": "restarting the backend: requests never reach it",
        },
    )


def _list_annotation_keys(service: Object) -> list[str]:
    return [*fields.strings(service, "metadata", "annotations")]
