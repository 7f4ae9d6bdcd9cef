"""Calls whose address is in an image, a Secret or a route. They only extend the path of a measured symptom. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator

from incident_commander.api import kinds
from incident_commander.evidence import citing
from incident_commander.evidence._promql_syntax import Matcher
from incident_commander.evidence._symptoms.reader import SYMPTOM_QUERY
from incident_commander.evidence._symptoms.tenancy import Tenant
from incident_commander.evidence.evidence import Evidence, reference
from incident_commander.evidence.graph import Edge, Relation
from incident_commander.evidence.kube import fields
from incident_commander.evidence.kube.topology import LONG_RUNNING_KINDS
from incident_commander.ports import Object, Query

_CLIENT_SETTING = re.compile(r"(\w+?)_(?:URL|URI|DSN|HOST|ADDR\w*|ENDPOINT|PASSWORD|TOKEN|(?:[A-Z]+_)?TIMEOUT\w*)")


def iter_implied_calls(evidence: Evidence) -> Iterator[Edge]:
    """Yield calls to each Service for which a workload has a client setting, or counts requests as a proxy."""
    if not any(symptom.step for symptom in evidence.symptoms):
        return
    services = {(fields.namespace(s), fields.name(s)): reference(s) for s in evidence.list_objects(kinds.SERVICE)}
    for workload in (obj for kind in LONG_RUNNING_KINDS for obj in evidence.list_objects(kind)):
        for n, container in enumerate(fields.items(workload, "spec", "template", "spec", "containers")):
            for m, variable in enumerate(fields.items(container, "env")):
                setting = _CLIENT_SETTING.fullmatch(fields.text(variable, "name"))
                key = (fields.namespace(workload), setting[1].lower().replace("_", "-") if setting else "")
                # A literal address speaks for itself, and may point elsewhere.
                if key in services and not re.search(r"[a-z][.:]", fields.text(variable, "value")):
                    cited = citing.cite_object(workload, f"spec.template.spec.containers[{n}].env[{m}].name")
                    yield Edge(reference(workload), Relation.CALLS, services[key], cited)
        yield from _iter_proxied(evidence, workload, services)


def _iter_proxied(evidence: Evidence, proxy: Object, services: dict[tuple[str, str], str]) -> Iterator[Edge]:
    for symptom in (symptom for symptom in evidence.symptoms if symptom.labels.get("pod") == fields.name(proxy)):
        backends = [Matcher(label, "=", value) for label, value in symptom.labels.items() if "namespace" not in label]
        for (namespace, name), service in services.items():
            if namespace == fields.namespace(proxy) and any(map(Tenant(namespace, frozenset({name})).owns, backends)):
                cited = citing.cite_metric(Query(SYMPTOM_QUERY, symptom.promql), symptom.describe())
                yield Edge(reference(proxy), Relation.CALLS, service, cited)
