"""Inconsistent Ingresses: a rewrite that uses a missing capture group, or a path that is defined twice.

https://kubernetes.github.io/ingress-nginx/examples/rewrite/
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import last_edit
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_REWRITE_TARGET, _CANARY = "nginx.ingress.kubernetes.io/rewrite-target", "nginx.ingress.kubernetes.io/canary"
_GROUP_REFERENCE = re.compile(r"\$(\d)")
_MAX_RECENT_AGE = timedelta(days=3)
_RECENT_CONFIDENCE, _OLD_CONFIDENCE = 78, 42
"""Confidence for a recently changed Ingress, and for an old one that is evidently tolerated."""


def find_inconsistent_ingresses(case: Case) -> Iterator[Finding]:
    """Yield a finding per invalid rewrite or duplicate path."""
    first_claims: dict[tuple[str, str, str], tuple[Object, str]] = {}
    for ingress in sorted(
        case.evidence.list_objects(kinds.INGRESS), key=lambda obj: fields.text(obj, "metadata", "creationTimestamp")
    ):
        annotation_map = fields.strings(ingress, "metadata", "annotations")
        groups = {int(group) for group in _GROUP_REFERENCE.findall(annotation_map.get(_REWRITE_TARGET, ""))}
        for n, rule in enumerate(fields.items(ingress, "spec", "rules")):
            for m, path in enumerate(fields.items(rule, "http", "paths")):
                url_path, host = fields.text(path, "path"), fields.text(rule, "host")
                field_path = f"spec.rules[{n}].http.paths[{m}]"
                if groups and max(groups) > url_path.count("("):
                    yield _report_missing_group(case, ingress, field_path, url_path, max(groups))
                    break
                service = fields.text(path, "backend", "service", "name")
                key = fields.text(ingress, "spec", "ingressClassName"), host, url_path
                other = first_claims.setdefault(key, (ingress, service))
                if other[0] is not ingress and other[1] != service and annotation_map.get(_CANARY) != "true" and host:
                    yield _report_duplicate_path(case, ingress, field_path, host + url_path, other[0])


def _rate_confidence(case: Case, ingress: Object) -> int:
    edit = last_edit(ingress)
    latest = edit.at if edit is not None else fields.created(ingress)
    return _RECENT_CONFIDENCE if latest is None or case.now - latest <= _MAX_RECENT_AGE else _OLD_CONFIDENCE


def _report_missing_group(case: Case, ingress: Object, field_path: str, url_path: str, group: int) -> Finding:
    """Build the finding for an Ingress rewrite that uses a capture group its path lacks."""
    name = fields.name(ingress)
    return build_object_finding(
        Cause.GATEWAY_MISROUTED,
        ingress,
        confidence=_rate_confidence(case, ingress),
        summary=(
            f"Ingress {name} rewrites {url_path} with ${group}, but the path has no such capture group: every "
            "request arrives as /"
        ),
        evidence=(citing.cite_object(ingress, field_path), citing.cite_object(ingress, "metadata.annotations")),
        facts={
            "route": url_path,
            "remedy": Remedy(
                f"Add capture groups to the path of Ingress {name}, such as {url_path.rstrip('/')}(/|$)(.*) for /$2, "
                "with pathType ImplementationSpecific. Or remove rewrite-target.",
                target=f"Ingress/{name}",
            ),
        },
    )


def _report_duplicate_path(case: Case, ingress: Object, field_path: str, url: str, older: Object) -> Finding:
    """Build the finding for an Ingress path that an older Ingress already routes."""
    name = fields.name(ingress)
    return build_object_finding(
        Cause.GATEWAY_MISROUTED,
        ingress,
        confidence=_rate_confidence(case, ingress),
        summary=(
            f"Ingress {name} and the older {reference(older)} route {url} to different Services: the older one takes "
            "precedence"
        ),
        evidence=(citing.cite_object(ingress, field_path), citing.cite_object(older, "spec.rules")),
        facts={"route": url, "remedy": f"Remove {url} from either Ingress {name} or {reference(older)}."},
    )
