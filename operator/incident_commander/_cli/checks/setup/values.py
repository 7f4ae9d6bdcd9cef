"""Derive chart values and the ``helm install`` command from a discovered stack. Pure."""

import re
import shlex
from collections.abc import Mapping
from dataclasses import dataclass, field
from ipaddress import ip_network
from typing import Any

from incident_commander._cli.checks.destinations import DESTINATION_ADVICE
from incident_commander._cli.checks.finding import Finding, skipped, warn
from incident_commander._cli.checks.network_policies import find_blocking_policy
from incident_commander._cli.checks.setup.discovery import GRAFANA_KIND, VM_AGENT_KIND, VM_ALERT_KIND, Stack
from incident_commander._cli.checks.setup.endpoints import Endpoint, list_containers, runs_binary
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.image_tags import split_image
from incident_commander._facts.kube.selectors import matches_expression, matches_selector
from incident_commander.api import kinds
from incident_commander.api.presets import Preset, set_path

_NAME_LABEL = "app.kubernetes.io/name"
_PLATFORM_LABELS = ("kubernetes.io/os", "kubernetes.io/arch")
_CHART_LABELS = {
    **{f"app.kubernetes.io/{key}": "incident-commander" for key in ("name", "instance", "part-of")},
    "app.kubernetes.io/managed-by": "Helm",
}
_LABEL_KEY = re.compile(r"([a-z0-9][-a-z0-9.]*/)?[A-Za-z0-9][-\w.]{0,62}", re.ASCII)


@dataclass(slots=True)
class Setup:
    """How to install the chart. ``components`` describes each product that was found."""

    namespace: str
    values: dict[str, Any] = field(default_factory=dict)
    components: dict[str, str] = field(default_factory=dict)
    findings: list[Finding] = field(default_factory=list)
    preset: Preset | None = None

    def set_value(self, path: str, value: object) -> None:
        """Set a chart value by its dotted path."""
        set_path(self.values, path, value)

    def format_command(self, values_file: str, kubeconfig: str | None, context: str | None) -> str:
        """Return the command that installs the chart in the examined cluster."""
        words = ["helm", "install", "incident-commander", "charts/incident-commander", "-n", self.namespace]
        words += ["--create-namespace", "--wait", "-f", values_file]
        words += ["--kubeconfig", kubeconfig] if kubeconfig else []
        words += ["--kube-context", context] if context else []
        words += [] if "image" in self.values else ["--set", "image.repository=REGISTRY/incident-commander"]
        return shlex.join(words)


def build_setup(stack: Stack, namespace: Object, image: str = "", preset: Preset | None = None) -> Setup:
    """Return the values for installing into ``namespace``. Remediation also needs a policy."""
    setup = Setup(fields.name(namespace), findings=[*stack.findings], preset=preset)
    if image:
        repository, tag = split_image(image)
        parts = {"repository": repository, "tag": tag, "digest": image.partition("@")[2]}
        setup.set_value("image", {key: value for key, value in parts.items() if value})
    if stack.cluster_labels:
        setup.set_value("clusterLabels", stack.cluster_labels)
    if stack.prometheus is not None:
        setup.set_value("prometheus.url", stack.prometheus.url)
        _add_server(setup, stack, stack.prometheus, "prometheus", namespace)
        _add_monitors(setup, stack, namespace)
    else:
        message = "found no Prometheus, so only failing pods are detected: no release analysis and no forecasts"
        setup.findings.append(warn("Discovery", message, "pass --prometheus-url with a URL that pods can reach"))
    if stack.alertmanager is not None:
        setup.set_value("alertPolling.url", stack.alertmanager.url)
        setup.set_value("notifications.alertmanagerUrl", stack.alertmanager.url)
        _add_server(setup, stack, stack.alertmanager, "alertmanager", namespace)
    else:
        advice = "pass --alertmanager-url with a URL that pods can reach, or use the webhook (docs/alertmanager.md)"
        message = "found no Alertmanager, so these values receive no alerts and honour no silences"
        setup.findings.append(warn("Discovery", message, advice))
    _restrict_egress(setup, stack)
    _add_grafana(setup, stack)
    _add_gitops(setup, stack)
    _choose_platform(setup, stack)
    if preset is not None:
        _add_preset(setup, preset)
    return setup


def _add_preset(setup: Setup, preset: Preset) -> None:
    """Add the preset, and warn about what it needs."""
    setup.set_value("preset", preset.value)
    if preset.can_write:
        message = "the values have no notification destination, so requests for approval would expire unseen"
        setup.findings.append(warn("Preset", message, DESTINATION_ADVICE))
    if preset is Preset.AUTO and "alertPolling" in setup.values:
        advice = "switch to the webhook before you apply a policy in mode Auto (docs/alertmanager.md)"
        setup.findings.append(warn("Preset", "the values poll Alertmanager", advice))


def _choose_platform(setup: Setup, stack: Stack) -> None:
    """Name the platform to build the image for, and keep the pods off nodes that cannot run that image."""
    platforms, candidates = set(), []
    for node in stack.objects[kinds.NODE]:
        system, architecture = (fields.text(node, "metadata", "labels", key) for key in _PLATFORM_LABELS)
        if system and architecture:
            platforms.add(f"{system}/{architecture}")
        if system == "linux" and architecture:
            is_tainted = any(t.get("effect") != "PreferNoSchedule" for t in fields.items(node, "spec", "taints"))
            candidates.append((is_tainted, architecture))
    if not candidates:
        return
    _, architecture = min(candidates)
    setup.components["Nodes"] = f"{', '.join(sorted(platforms))}; build the image with PLATFORM=linux/{architecture}"
    if len(platforms) > 1:
        setup.set_value("nodeSelector", dict(zip(_PLATFORM_LABELS, ("linux", architecture), strict=True)))
        message = f"the nodes have several platforms, so the values select linux/{architecture}"
        setup.findings.append(warn("Discovery", message, "if your image is for another platform, change nodeSelector"))


def _add_server(setup: Setup, stack: Stack, endpoint: Endpoint, name: str, namespace: Object) -> None:
    """Record a server, and open the NetworkPolicies at both ends."""
    setup.components[endpoint.product.name] = endpoint.url
    if endpoint.pod_port and f":{endpoint.pod_port}/" not in f"{endpoint.url}/":
        setup.set_value(f"networkPolicies.{name}Ports", [endpoint.pod_port])
    policies = [p for p in stack.objects[kinds.NETWORK_POLICY] if fields.namespace(p) == endpoint.namespace]
    pod = {"metadata": {"labels": endpoint.pod_labels}}
    if endpoint.pod_labels and find_blocking_policy(policies, pod, _CHART_LABELS, namespace):
        # A wider selector would isolate pods that no policy selects yet.
        labels = fields.strings(endpoint.workload, "spec", "selector", "matchLabels") or endpoint.pod_labels
        ingress = {"namespace": endpoint.namespace, "podLabels": _replace_default(_NAME_LABEL, labels)}
        setup.set_value(f"networkPolicies.{name}Ingress", ingress)
    if endpoint.service and endpoint.url.startswith("https:"):
        advice = "add its CA and any token to the values (charts/incident-commander/README.md)"
        setup.findings.append(warn("Discovery", f"{endpoint.url} uses TLS", advice))


def _restrict_egress(setup: Setup, stack: Stack) -> None:
    """Limit the API server's rule, unless it runs outside the nodes: a managed control plane changes its addresses."""
    service, endpoints = (
        next((o for o in stack.objects[kind] if (fields.namespace(o), fields.name(o)) == ("default", "kubernetes")), {})
        for kind in (kinds.SERVICE, kinds.ENDPOINT_SLICE)
    )
    addresses = {a for entry in fields.items(endpoints, "endpoints") for a in fields.get_strings(entry, "addresses")}
    if not addresses:
        return
    ports = {443, *(port["port"] for port in fields.items(endpoints, "ports"))}
    setup.set_value("networkPolicies.apiServerPorts", sorted(ports))
    nodes = {a.get("address") for node in stack.objects[kinds.NODE] for a in fields.items(node, "status", "addresses")}
    if "cilium-operator" in map(fields.name, stack.workloads):
        setup.set_value("networkPolicies.cilium", True)
    elif addresses <= nodes:
        addresses.update(fields.get_strings(service, "spec", "clusterIPs"))
        peers = [{"ipBlock": {"cidr": str(ip_network(address))}} for address in sorted(addresses)]
        setup.set_value("networkPolicies.apiServerTo", peers)
        advice = "if those nodes can be replaced, put their subnets in networkPolicies.apiServerTo"
        setup.findings.append(warn("Egress", "the values allow only the API server's current addresses", advice))
    else:
        message = "the API server's addresses may change, so its ports stay open to every host"
        advice = "put the control plane's subnets in networkPolicies.apiServerTo (docs/reference/network-policies.md)"
        setup.findings.append(warn("Egress", message, advice))


def _replace_default(default_key: str, labels: Mapping[str, str]) -> dict[str, str | None]:
    """Return labels that replace the chart's default. Helm merges maps, and removes a key that is null."""
    return {default_key: None, **labels}


def _add_monitors(setup: Setup, stack: Stack, namespace: Object) -> None:
    """Enable the scrape and rule resources that the Prometheus or VictoriaMetrics operator would select."""
    ignored: dict[str, list[str]] = {}

    def enable(path: str, resources: list[Object], prefix: str, **values: str) -> None:
        results = [_match_selectors(resource, prefix, namespace) for resource in resources]
        if (labels := next((labels for labels, field_path in results if not field_path), None)) is not None:
            setup.set_value(path, {"enabled": True, **values, **({"additionalLabels": labels} if labels else {})})
        elif resources:
            name = f"{resources[0].get('kind')} {fields.namespace(resources[0])}/{fields.name(resources[0])}"
            ignored.setdefault(name, []).append(results[0][1])

    resource, store = stack.find_prometheus_resource(), stack.prometheus
    # An agent may also write to a store outside the cluster.
    is_agent_used = store and (store.product.name == "VictoriaMetrics" or not (resource or store.service))
    if stack.objects[VM_AGENT_KIND] and is_agent_used:
        enable("metrics.serviceMonitor", stack.objects[VM_AGENT_KIND], "serviceScrape", kind="VMServiceScrape")
        enable("prometheusRule", stack.objects[VM_ALERT_KIND], "rule", kind="VMRule")
    elif resource:
        enable("metrics.serviceMonitor", [resource], "serviceMonitor")
        enable("prometheusRule", [resource], "rule")
    for name, selectors in ignored.items():
        message = f"{name} would ignore the chart's scrape targets or rules in namespace {setup.namespace}"
        setup.findings.append(skipped("Own metrics", message, f"optional: widen its {' and '.join(selectors)}"))
    if "metrics" not in setup.values:
        setup.set_value("metrics.scrapeAnnotations", True)
    if stack.lacks_alert_rules:
        message = "Prometheus has no alerting rules, so only the detector can open an Incident"
        advice = "load charts/incident-commander/rules/workloads.yaml into Prometheus"
        if "prometheusRule" in setup.values:
            setup.set_value("prometheusRule.workloads.enabled", True)
            advice = "the values add the chart's workload alerts, which also reach your Alertmanager receivers"
        setup.findings.append(warn("Alert rules", message, advice))


def _match_selectors(resource: Object, prefix: str, namespace: Object) -> tuple[dict[str, str], str]:
    """Return the labels by which a server selects the chart's object, and the field that prevents it, if any."""
    selector, scope = (fields.value(resource, "spec", f"{prefix}{part}Selector") for part in ("", "Namespace"))
    if selector is None and resource.get("kind") in (VM_AGENT_KIND.kind, VM_ALERT_KIND.kind):
        # Unlike Prometheus, these select every object if only the namespaces are given.
        scope = {} if scope is None and fields.value(resource, "spec", "selectAllByDefault") else scope
        selector = None if scope is None else {}
    if (labels := _satisfy_selector(selector)) is None:
        return {}, f"spec.{prefix}Selector"
    is_own = scope is None and fields.namespace(resource) == fields.name(namespace)
    is_selected = is_own or matches_selector(fields.strings(namespace, "metadata", "labels"), scope)
    return labels, "" if is_selected else f"spec.{prefix}NamespaceSelector"


def _satisfy_selector(selector: Object | None) -> dict[str, str] | None:
    """Return the labels that the chart's objects need to match a selector, or None if they cannot match."""
    labels = fields.strings(selector, "matchLabels") | _CHART_LABELS
    for expression in fields.items(selector, "matchExpressions"):
        if not matches_expression(expression, labels):
            labels.setdefault(fields.text(expression, "key"), fields.text(expression, "values", 0) or "true")
    added = {key: value for key, value in labels.items() if key not in _CHART_LABELS}
    return added if matches_selector(labels, selector) else None


def _add_grafana(setup: Setup, stack: Stack) -> None:
    home = stack.prometheus.namespace if stack.prometheus else ""
    servers = [
        w for w in stack.workloads if any(runs_binary(c, "grafana(-oss|-enterprise)?") for c in list_containers(w))
    ]
    for grafana in sorted([*servers, *stack.objects[GRAFANA_KIND]], key=lambda obj: fields.namespace(obj) != home):
        name, labels = (
            f"{fields.namespace(grafana)}/{fields.name(grafana)}",
            fields.strings(grafana, "metadata", "labels"),
        )
        values = _read_sidecar(grafana, setup.namespace)
        if grafana.get("kind") == GRAFANA_KIND.kind and labels:
            stable = {key: value for key, value in labels.items() if not key.endswith(("/version", "/chart"))}
            values = {"grafanaOperator": {"enabled": True, "matchLabels": _replace_default("dashboards", stable)}}
        if values:
            setup.set_value("grafanaDashboard", {"enabled": True, **values})
            setup.components["Grafana"] = name
            return
        setup.components.setdefault("Grafana", f"{name}; import charts/incident-commander/dashboards/ yourself")


def _read_sidecar(grafana: Object, namespace: str) -> dict[str, Any]:
    """Return the values that match the settings of Grafana's dashboard sidecar (kiwigrid/k8s-sidecar), if any."""
    for container in list_containers(grafana):
        env = {fields.text(entry, "name"): fields.text(entry, "value") for entry in fields.items(container, "env")}
        is_for_dashboards = "dashboard" in f"{container.get('name')} {env.get('FOLDER')}"
        if not is_for_dashboards or not _LABEL_KEY.fullmatch(env.get("LABEL", "")) or env.get("RESOURCE") == "secret":
            continue
        values: dict[str, Any] = {"label": {"key": env["LABEL"], "value": env.get("LABEL_VALUE") or "1"}}
        watched = re.findall(r"ALL|[a-z0-9][-a-z0-9]*", env.get("NAMESPACE", "")) or [fields.namespace(grafana)]
        if not {"ALL", namespace} & set(watched):
            values["namespace"] = fields.namespace(grafana) if fields.namespace(grafana) in watched else watched[0]
        if _LABEL_KEY.fullmatch(env.get("FOLDER_ANNOTATION", "")):
            values["folder"] = {"annotation": env["FOLDER_ANNOTATION"]}
        return values
    return {}


def _add_gitops(setup: Setup, stack: Stack) -> None:
    for workload in stack.workloads:
        namespace = fields.namespace(workload)
        description = f"in {namespace}; for fixes as pull requests, see docs/gitops.md"
        for container in list_containers(workload):
            words = fields.get_strings(container, "command") + fields.get_strings(container, "args")
            if "Argo CD" not in setup.components and any(w.endswith("argocd-application-controller") for w in words):
                setup.components["Argo CD"] = description
                setup.set_value("gitOps.argoNamespace", namespace)
            elif runs_binary(container, "source-controller"):
                setup.components["Flux"] = description
