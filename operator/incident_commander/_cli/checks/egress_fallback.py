"""Infer a pod's destinations from its settings, for NetworkPolicies that users wrote."""

import re
from functools import partial

from incident_commander._cli.checks.facts import Unread
from incident_commander._cli.checks.inputs import read
from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander.api import kinds

_VALUE_BY_VARIABLE = {
    "INCIDENT_COMMANDER_PROMETHEUS_URL": "prometheusPorts",
    "INCIDENT_COMMANDER_ALERTMANAGER_URL": "extraEgress",
    "INCIDENT_COMMANDER_CONSOLE_OIDC_ISSUER": "extraEgress",
    "INCIDENT_COMMANDER_JAEGER_URL": "extraEgress",
    "INCIDENT_COMMANDER_TEMPO_URL": "extraEgress",
    "OTEL_EXPORTER_OTLP_ENDPOINT": "extraEgress",
    "HTTP_PROXY": "extraEgress",
    "HTTPS_PROXY": "extraEgress",
}
_VALUE_BY_CONFIG_MAP = {
    "language-models": "languageModelPorts",
    "audit-sinks": "auditPorts",
    "notification-destinations": "notificationPorts",
    "memory-store": "extraEgress",
}
"""The sources of URLs, and the chart value below ``networkPolicies`` that opens a port for each."""
_DEFAULT_PORTS = {"http": 80, "https": 443, "postgres": 5432, "postgresql": 5432}
_SERVICE_URL = re.compile(
    rf"({'|'.join(_DEFAULT_PORTS)})://(?:[^\s/@]*@)?([-a-z0-9]+)(?:\.([-a-z0-9]+)(?:\.svc[-a-z0-9.]*)?)?"
    r"(?::([0-9]{1,5}))?(?![-\w.:])"
)


async def infer_services(cluster: Cluster, namespace: str, template: Object) -> list[tuple[str, str, int, str]]:
    """Return the name, namespace, port and chart value of each URL that may name a Service."""
    return [
        (name, service_namespace, int(port or _DEFAULT_PORTS[scheme]), value)
        for text, value in await _read_settings(cluster, namespace, template)
        for scheme, name, service_namespace, port in _SERVICE_URL.findall(text)
    ]


async def _read_settings(cluster: Cluster, namespace: str, template: Object) -> list[tuple[str, str]]:
    """Return a pod template's settings that may contain URLs, each with its chart value."""
    settings = [
        (fields.text(variable, "value"), value)
        for container in fields.items(template, "spec", "containers")
        for variable in fields.items(container, "env")
        if (value := _VALUE_BY_VARIABLE.get(fields.text(variable, "name").upper()))
    ]
    for volume in fields.items(template, "spec", "volumes"):
        for source in fields.items(volume, "projected", "sources"):
            name = fields.text(source, "configMap", "name")
            if value := _VALUE_BY_CONFIG_MAP.get(name):
                stored = await read(partial(cluster.get, kinds.CONFIG_MAP, namespace, name))
                if not isinstance(stored, Unread):
                    settings += [(text, value) for text in fields.strings(stored, "data").values()]
    return settings
