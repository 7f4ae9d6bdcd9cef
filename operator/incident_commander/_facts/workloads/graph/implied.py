"""Calls whose address is in an image, a Secret or a route. They only extend the path of a measured symptom."""

import re
from collections.abc import Iterator, Sequence
from functools import partial

from incident_commander._core.ports import Object, Query
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.symptoms.reader import SYMPTOM_QUERY
from incident_commander._facts.metrics.symptoms.symptom import Symptom
from incident_commander._facts.metrics.symptoms.tenancy import Tenant
from incident_commander._facts.promql.syntax import Matcher
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.graph.edges import Edge, EdgeSource
from incident_commander._facts.workloads.graph.inventory import Inventory
from incident_commander.api.statement import Citation

_CLIENT_SETTING = re.compile(r"(\w+?)_(?:URL|URI|DSN|HOST|ADDR\w*|ENDPOINT|PASSWORD|TOKEN|(?:[A-Z]+_)?TIMEOUT\w*)")


def find_implied_calls(inventory: Inventory, symptoms: Sequence[Symptom]) -> Iterator[Edge]:
    """Yield calls to each Service for which a workload has a client setting, or counts requests as a proxy."""
    for workload in inventory.topology.workloads if any(symptom.step for symptom in symptoms) else ():
        yield from _find_client_settings(inventory, workload)
        yield from _find_proxied_calls(inventory, workload, symptoms)


def _find_client_settings(inventory: Inventory, workload: Object) -> Iterator[Edge]:
    for n, container in enumerate(fields.items(workload, "spec", "template", "spec", "containers")):
        for m, variable in enumerate(fields.items(container, "env")):
            setting = _CLIENT_SETTING.fullmatch(fields.text(variable, "name"))
            key = (fields.namespace(workload), setting[1].lower().replace("_", "-") if setting else "")
            # A literal address speaks for itself, and may point elsewhere.
            if (service := inventory.services.get(key)) and not re.search(r"[a-z][.:]", fields.text(variable, "value")):
                cite = partial(citing.cite_object, workload, f"spec.template.spec.containers[{n}].env[{m}].name")
                yield from inventory.iter_calls(
                    reference(workload), service, EdgeSource.SETTINGS, cite, is_implied=True
                )


def _find_proxied_calls(inventory: Inventory, proxy: Object, symptoms: Sequence[Symptom]) -> Iterator[Edge]:
    for symptom in (symptom for symptom in symptoms if symptom.labels.get("pod") == fields.name(proxy)):
        backends = [Matcher(label, "=", value) for label, value in symptom.labels.items() if "namespace" not in label]
        for (namespace, name), service in inventory.services.items():
            if namespace == fields.namespace(proxy) and any(map(Tenant(namespace, frozenset({name})).owns, backends)):
                cite = partial(_cite_symptom, symptom)
                yield from inventory.iter_calls(reference(proxy), service, EdgeSource.METRICS, cite, is_implied=True)


def _cite_symptom(symptom: Symptom) -> Citation:
    return citing.cite_metric(Query(SYMPTOM_QUERY, symptom.promql), symptom.describe())
