"""Infer a pod's destinations from its settings, for NetworkPolicies that users wrote."""

import re
from functools import partial

from incident_commander._cli.checks.facts import Endpoint, Unread
from incident_commander._cli.checks.inputs import read
from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander.api import kinds

_PROMETHEUS_VARIABLE = "INCIDENT_COMMANDER_PROMETHEUS_URL"
_VARIABLES = (
    _PROMETHEUS_VARIABLE,
    "INCIDENT_COMMANDER_ALERTMANAGER_URL",
    "INCIDENT_COMMANDER_CONSOLE_OIDC_ISSUER",
    "INCIDENT_COMMANDER_JAEGER_URL",
    "INCIDENT_COMMANDER_TEMPO_URL",
    "OTEL_EXPORTER_OTLP_ENDPOINT",
    "HTTP_PROXY",
    "HTTPS_PROXY",
)
_CONFIG_MAPS = ("language-models", "audit-sinks", "notification-destinations", "memory-store")
_DEFAULT_PORTS = {"http": 80, "https": 443, "postgres": 5432, "postgresql": 5432}
_SERVICE_URL = re.compile(
    rf"({'|'.join(_DEFAULT_PORTS)})://(?:[^\s/@]*@)?([-a-z0-9]+)(?:\.([-a-z0-9]+)(?:\.svc[-a-z0-9.]*)?)?"
    r"(?::([0-9]{1,5}))?(?![-\w.:])"
)


async def infer_services(cluster: Cluster, namespace: str, template: Object) -> list[Endpoint]:
    """Return each URL in a pod template's settings that may name a Service."""
    return [
        Endpoint(name, service_namespace, int(port or _DEFAULT_PORTS[scheme]), source == _PROMETHEUS_VARIABLE)
        for source, text in await _read_settings(cluster, namespace, template)
        for scheme, name, service_namespace, port in _SERVICE_URL.findall(text)
    ]


async def _read_settings(cluster: Cluster, namespace: str, template: Object) -> list[tuple[str, str]]:
    """Return the name and text of each variable and ConfigMap that may contain URLs."""
    settings = [
        (name, fields.text(variable, "value"))
        for container in fields.items(template, "spec", "containers")
        for variable in fields.items(container, "env")
        if (name := fields.text(variable, "name").upper()) in _VARIABLES
    ]
    for volume in fields.items(template, "spec", "volumes"):
        for source in fields.items(volume, "projected", "sources"):
            if (name := fields.text(source, "configMap", "name")) in _CONFIG_MAPS:
                stored = await read(partial(cluster.get, kinds.CONFIG_MAP, namespace, name))
                if not isinstance(stored, Unread):
                    settings += [(name, text) for text in fields.strings(stored, "data").values()]
    return settings
