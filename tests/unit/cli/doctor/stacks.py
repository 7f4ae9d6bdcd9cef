"""Model-written monitoring stacks, shaped like those of the common charts and operators."""

import json
from urllib.parse import unquote

from incident_commander._adapters.kubernetes.http_answer import ServiceResponse
from incident_commander._cli.checks.facts import Facts
from incident_commander._cli.checks.inputs import DoctorOptions
from incident_commander._cli.checks.setup.discovery import discover_stack
from incident_commander._cli.checks.setup.values import build_setup
from incident_commander.errors import Forbidden

NAME = "app.kubernetes.io/name"


def build(kind, name, spec, namespace="monitoring", **metadata):
    return {"kind": kind, "metadata": {"name": name, "namespace": namespace, **metadata}, "spec": spec}


def service(name, selector, port, target, namespace="monitoring", **spec):
    ports = [{"name": "reloader-web", "port": 8080}, {"name": "http", "port": port, "targetPort": target}]
    return build("Service", name, {"selector": selector, "ports": ports, **spec}, namespace)


def server(name, image, *args, port=9090, pod_port=None, labels=None, namespace="monitoring", sidecars=()):
    labels = labels or {"app": name}
    main = {
        "name": "main",
        "image": image,
        "args": list(args),
        "ports": [{"name": "web", "containerPort": pod_port or port}],
    }
    reloader = {"name": "reloader", "image": "prometheus-operator/prometheus-config-reloader:v0.80.0"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [reloader, *sidecars, main]}}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    return [build("StatefulSet", name, spec, namespace), service(name, labels, port, "web", namespace)]


def grafana(**env):
    sidecars = [
        {"name": f"grafana-sc-{name}", "env": [{"name": key, "value": value} for key, value in variables.items()]}
        for name, variables in (("datasources", {"LABEL": "grafana_datasource"}), ("dashboard", env))
    ]
    return server("grafana", "grafana/grafana:12.0.0", port=80, sidecars=sidecars)


def operator_stack(**spec):
    selector = {"matchLabels": {"release": "obs"}}
    defaults = {"serviceMonitorSelector": selector, "ruleSelector": selector}
    defaults |= {"serviceMonitorNamespaceSelector": {}, "ruleNamespaceSelector": {}}
    labels = {NAME: "prometheus", "operator.prometheus.io/name": "obs"}
    flags = "--web.external-url=https://example.com/prometheus", "--web.route-prefix=/"
    return [
        build("Prometheus", "obs", defaults | spec),
        *server("obs-kube-prometheus-stack-prometheus", "prometheus/prometheus:v3.5.0", *flags, labels=labels),
        *server("obs-alertmanager", "prometheus/alertmanager:v0.28.1", port=9093, labels={NAME: "alertmanager"}),
        *server("obs-operator", "prometheus-operator/prometheus-operator:v0.80.0"),
        service("prometheus-operated", {NAME: "prometheus"}, 9090, "web", clusterIP="None"),
        service("alertmanager-operated", {NAME: "alertmanager"}, 9093, "web", clusterIP="None"),
    ]


class Objects:
    def __init__(self, objects, forbidden=()):
        self.objects, self.forbidden = objects, forbidden

    async def offers(self, kind):
        return True

    async def list(self, kind, namespace=None):
        if kind.kind in self.forbidden or (self.forbidden and namespace is None):
            raise Forbidden(kind.plural)
        return [o for o in self.objects if o["kind"] == kind.kind and namespace in (None, o["metadata"]["namespace"])]


class Servers:
    """Returns the label sets of the first key that occurs in the URL, or one series."""

    def __init__(self, rules=({"name": "Down", "query": "up == 0", "type": "alerting"},), **series):
        self.rules, self.series, self.credentials = rules, series, []

    async def get(self, url, access=None):
        self.credentials.append(access)
        rows = next((rows for part, rows in self.series.items() if part in unquote(url)), [{}])
        result = [{"metric": row, "value": [0, "1"]} for row in rows]
        data = {"resultType": "vector", "result": result, "groups": [{"rules": self.rules}]}
        body = {"status": "success", "data": data, "config": {"original": "route: {}"}}
        return ServiceResponse(200, json.dumps(body).encode(), "directly")


async def discover(objects, web=None, forbidden=(), image="", preset=None, **options):
    stack = await discover_stack(Objects(objects, forbidden), web or Servers(), DoctorOptions(**options))
    return build_setup(stack, Facts(None, "incident-commander", "jane").get_operator_namespace(), image, preset)
