"""Check the gateway, Prometheus and Alertmanager."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from incident_commander._cli.checks import detection, egress, inhibition, routes, series
from incident_commander._cli.checks.facts import Facts, Queries, Unread
from incident_commander._cli.checks.finding import Finding, fail, ok, skipped, unknown, warn
from incident_commander._cli.checks.inputs import advise_on_unreachable, find_polled_url
from incident_commander._cli.checks.network_policies import find_blocking_policy
from incident_commander._cli.checks.polling import check_polling
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander.api import kinds

ALERTS_PATH = "/api/v1/alerts"


def check_gateway(facts: Facts) -> Iterator[Finding]:
    """Check that the gateway is ready to receive alerts."""
    if facts.gateway is None:
        return
    if isinstance(facts.gateway, Unread):
        yield fail(
            "Gateway", facts.gateway.message, "check the gateway Service, or pass --gateway-url http://HOST:PORT"
        )
    elif facts.gateway.status != 200:
        body = facts.gateway.body[:200].decode("utf-8", "replace").strip()
        yield fail(
            "Gateway",
            f"is not ready ({facts.gateway.status}): {body}",
            f"kubectl logs deployment/gateway -n {facts.namespace}",
        )
    else:
        yield ok("Gateway", f"is ready, reached {facts.gateway.route}")


def check_token(facts: Facts) -> Iterator[Finding]:
    """Check that Alertmanager's token is valid and can create Incidents."""
    if facts.token is None:
        if facts.installed and not find_polled_url(facts):
            yield skipped("Alert token", "not checked", "pass --token-file FILE with the token that Alertmanager sends")
        return
    if isinstance(facts.token, Unread):
        yield unknown(
            "Alert token",
            facts.token.message,
            "request `create` permission on tokenreviews, or ClusterRole system:auth-delegator",
        )
    elif not facts.token.user:
        yield fail("Alert token", "the API server rejects the token", "create a valid token: docs/alertmanager.md")
    elif not facts.token.all_namespaces:
        yield warn(
            "Alert token",
            f"{facts.token.user} may not create Incidents in all namespaces",
            "bind it to ClusterRole incident-reporter, or alerts from other namespaces are rejected",
        )
    else:
        yield ok("Alert token", f"{facts.token.user} can create Incidents in all namespaces")


def check_prometheus(facts: Facts) -> Iterator[Finding]:
    """Check that Prometheus is reachable and has the metrics needed for diagnosis and verification."""
    if facts.prometheus is None:
        yield warn(
            "Prometheus",
            "not configured: diagnosis and verification run without metrics or alert states",
            "pass --prometheus-url, or set chart value prometheus.url "
            "(the operator's INCIDENT_COMMANDER_PROMETHEUS_URL)",
        )
        return
    yield from _check_network_policies(facts)
    reachable = facts.metrics.get("reachable")
    if isinstance(reachable, Unread):
        yield _judge_unreachable(facts.prometheus, facts.queries, reachable)
        return
    yield ok("Prometheus", f"{facts.prometheus} is reachable")
    for source, advice in (
        ("kube-state-metrics", "install kube-state-metrics and scrape it with honor_labels: true"),
        ("cAdvisor", "scrape the kubelet's /metrics/cadvisor for memory and CPU usage"),
    ):
        series_count = facts.metrics.get(source)
        if isinstance(series_count, Unread):
            yield unknown(source, series_count.message, "retry when Prometheus responds")
        elif not series_count and facts.cluster_labels:
            labels = ", ".join(f"{name}={value}" for name, value in facts.cluster_labels.items())
            label_advice = (
                "correct clusterLabels, or set prometheus.shared=false if Prometheus monitors only this cluster"
            )
            yield fail(
                source,
                f"Prometheus has no series from this source with {labels}",
                f"{label_advice}; otherwise {advice}",
            )
        elif not series_count:
            yield fail(source, "Prometheus has no series from this source", advice)
        else:
            yield ok(source, f"{series_count:.0f} series")
    operator_metrics = facts.metrics.get("own metrics")
    if facts.installed and not isinstance(operator_metrics, Unread) and not operator_metrics:
        yield warn(
            "Own metrics",
            "Prometheus does not scrape Incident Commander",
            "for its dashboards and alerts, scrape port 8081 of its Pods or set metrics.serviceMonitor.enabled=true; "
            "kube-prometheus-stack also needs metrics.serviceMonitor.additionalLabels.release=ITS_RELEASE_NAME, "
            "and the VictoriaMetrics operator metrics.serviceMonitor.kind=VMServiceScrape",
        )


def _judge_unreachable(url: str, queries: Queries | Unread | None, error: Unread) -> Finding:
    """Judge a Prometheus that doctor cannot reach by whether the operator's queries succeed."""
    forward = advise_on_unreachable(
        error,
        "--prometheus-url",
        "to check its metrics, use a port-forward: kubectl port-forward -n NAMESPACE service/NAME "
        "9090, --prometheus-url http://localhost:9090",
    )
    if queries is None or isinstance(queries, Unread) or queries == Queries(0, 0):
        return unknown(
            "Prometheus", f"unreachable from here, and no query results from the operator yet: {error.message}", forward
        )
    if not queries.succeeded:
        return fail(
            "Prometheus",
            f"all {queries.failed} of the operator's queries to {url} failed",
            "check the log of deployment/coordinator for a URL, token, certificate or NetworkPolicy problem",
        )
    total = queries.succeeded + queries.failed
    return skipped(
        "Prometheus",
        f"unreachable from here, but {queries.succeeded} of the operator's {total} queries succeeded",
        forward,
    )


def _check_network_policies(facts: Facts) -> Iterator[Finding]:
    """Warn if a NetworkPolicy blocks the operator from Prometheus, as kube-prometheus does by default."""
    if facts.prometheus_network is None or (isinstance(facts.queries, Queries) and facts.queries.succeeded):
        return
    caller = {"app.kubernetes.io/name": "incident-commander", "app.kubernetes.io/component": "coordinator"}
    if policy := find_blocking_policy(
        facts.prometheus_network.policies, facts.prometheus_network.pod, caller, facts.get_operator_namespace()
    ):
        prometheus_namespace = fields.namespace(facts.prometheus_network.pod)
        yield warn(
            "Network",
            f"NetworkPolicy {prometheus_namespace}/{policy} blocks the operator's pods from reaching Prometheus",
            f"allow them: pass --set networkPolicies.prometheusIngress.namespace={prometheus_namespace} to helm "
            "install or upgrade",
        )


def check_alertmanager(facts: Facts) -> Iterator[Finding]:
    """Check that Alertmanager routes alerts to the gateway without diverting them from other receivers."""
    if facts.alertmanager is None:
        yield skipped(
            "Alertmanager",
            "not checked: no --alertmanager-url, and no Prometheus to discover it from"
            if facts.prometheus is None
            else f"not found: {facts.prometheus} has no active Alertmanager (/api/v1/alertmanagers)",
            "pass --alertmanager-url http://NAME.NAMESPACE.svc:9093, or set alerting.alertmanagers in Prometheus",
        )
        return
    if isinstance(facts.alertmanager, Unread):
        yield (skipped if find_polled_url(facts) else unknown)(
            "Alertmanager",
            f"cannot read the routes ({facts.alertmanager_found}): {facts.alertmanager.message}",
            advise_on_unreachable(
                facts.alertmanager,
                "--alertmanager-url",
                "pass its Service URL, which is proxied through the API server: "
                "--alertmanager-url http://NAME.NAMESPACE.svc:9093. Or use a port-forward: "
                "kubectl port-forward -n NAMESPACE service/NAME 9093, --alertmanager-url http://localhost:9093",
            ),
        )
        return
    receivers = dict(_find_gateway_receivers(facts.alertmanager))
    if not receivers and find_polled_url(facts):
        yield ok("Alertmanager", "is polled, so it needs no route")
        return
    if not receivers:
        yield fail(
            "Alertmanager",
            f"no receiver sends to a URL that ends in {ALERTS_PATH}",
            "set the chart value alertPolling.url, or add the receiver and route from docs/alertmanager.md",
        )
        return
    yield from _check_receiver_tokens(receivers, facts.alertmanager_pods)
    yield from _check_route(facts.alertmanager, receivers)


def _check_route(config: Mapping[str, Any], receivers: Mapping[str, Mapping[str, Any]]) -> Iterator[Finding]:
    """Check that Alertmanager routes firing and resolved alerts to the gateway without bypassing on-call."""
    gateway_routes = routes.find_routes_to(receivers, config.get("route") or {})
    if not gateway_routes:
        receiver = next(iter(receivers))
        yield fail("Alertmanager", f"no route leads to receiver {receiver}", "add one: docs/alertmanager.md")
        return
    resolved = all(hook.get("send_resolved", True) for hook in receivers.values())
    if not resolved:
        yield warn(
            "Alertmanager", "send_resolved is false", "set it to true so that Incidents close when alerts resolve"
        )
    first = gateway_routes[0]
    receiver, bypassed = first.route["receiver"], routes.find_bypassed_receiver(first)
    if first.parent_receiver and not first.route.get("continue"):
        yield warn(
            "Alertmanager",
            f"the route to {receiver} has no `continue: true`",
            "add it, or matching alerts no longer page on-call",
        )
    elif bypassed in _list_active_receivers(config):
        yield warn(
            "Alertmanager",
            f"alerts that match the route to {receiver} no longer reach receiver {bypassed}, despite `continue: true`",
            f"add a final sibling route without matchers: `- receiver: {bypassed}` (docs/alertmanager.md)",
        )
    elif (interceptor := routes.find_intercepting_receiver(first, _list_active_receivers(config))) != "":
        yield warn(
            "Alertmanager",
            f"alerts that match the earlier route to receiver {interceptor} never reach {receiver}",
            f"put the route to {receiver} first, or add `continue: true` to the earlier route (docs/alertmanager.md)",
        )
    elif resolved:
        yield ok("Alertmanager", f"receiver {receiver} has a route, and other receivers are unaffected")


def _check_receiver_tokens(receivers: Mapping[str, Mapping[str, Any]], pods: Sequence[Object]) -> Iterator[Finding]:
    """Check that each gateway receiver sends a token and that its token file is mounted."""
    mounts = [
        m for pod in pods for c in fields.items(pod, "spec", "containers") for m in fields.items(c, "volumeMounts")
    ]
    folders = [fields.text(mount, "mountPath").rstrip("/") + "/" for mount in mounts]
    for name, hook in receivers.items():
        http = fields.mapping(hook, "http_config")
        file = fields.text(http, "authorization", "credentials_file") or fields.text(http, "bearer_token_file")
        if not http.keys() & {"authorization", "bearer_token", "bearer_token_file", "oauth2"}:
            problem = f"receiver {name} sends no token: the gateway refuses its alerts (401)"
        elif file and pods and not any(file.startswith(folder) for folder in folders):
            problem = f"receiver {name} reads its token from {file}, and nothing is mounted there"
        else:
            continue
        yield fail(
            "Alertmanager login",
            problem,
            "mount a token Secret and reference it in the receiver (docs/alertmanager.md)",
        )


def _list_active_receivers(config: Mapping[str, Any]) -> set[str]:
    """Return the receivers that have an integration. The others discard alerts on purpose."""
    receivers = config.get("receivers") or []
    return {
        str(receiver.get("name"))
        for receiver in receivers
        if any(receiver[k] for k in receiver if k.endswith("_configs"))
    }


def _find_gateway_receivers(config: Mapping[str, Any]) -> Iterator[tuple[str, Mapping[str, Any]]]:
    for receiver in config.get("receivers") or []:
        for hook in receiver.get("webhook_configs") or []:
            # Alertmanager masks URLs as "<secret>"; fall back to the receiver's name.
            url = str(hook.get("url") or hook.get("url_file") or "")
            name = str(receiver.get("name", ""))
            if url.rstrip("/").endswith(ALERTS_PATH) or ("<secret>" in url and "incident-commander" in name):
                yield name, hook


def check_scanner(facts: Facts) -> Iterator[Finding]:
    """Check that the scanner, if installed, completes its scans."""
    deployments, errors = facts.list_objects(kinds.DEPLOYMENT), facts.metrics.get("scanner errors")
    if isinstance(deployments, Unread) or "scanner" not in map(fields.name, deployments):
        return
    advice = f"check the logs: kubectl logs deployment/scanner -n {facts.namespace}"
    if errors is None or isinstance(errors, Unread):
        yield unknown("Scanner", "its metrics are unavailable", advice)
    elif errors:
        yield warn("Scanner", "the latest scan was incomplete, so predictions may be missing", advice)
    else:
        yield ok("Scanner", "the latest scan had no errors")


def check_alert_links(facts: Facts) -> Iterator[Finding]:
    """Warn if vmalert sends alerts whose link lacks their expression."""
    if (names := facts.alerts_without_expression) and not isinstance(names, Unread):
        yield warn(
            "Alert links",
            f"vmalert sends no expression with {', '.join(names[:3])}, so aggregated alerts get no target and "
            "verification can miss a failed scrape",
            "start vmalert with -external.alert.source='vmui/#/?g0.expr={{.Expr|queryEscape}}'",
        )


CHECKS = (
    check_gateway,
    check_polling,
    check_token,
    check_prometheus,
    series.check_series,
    egress.check_egress,
    check_scanner,
    detection.check_detector,
    check_alertmanager,
    check_alert_links,
    inhibition.check_inhibition,
)
