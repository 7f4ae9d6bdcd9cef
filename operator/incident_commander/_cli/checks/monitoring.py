"""Collect the state of Prometheus and Alertmanager, directly and from the operator's metrics."""

import asyncio
import re
from collections.abc import Mapping
from dataclasses import replace
from functools import partial
from typing import Any
from urllib.parse import quote, urlsplit

import yaml

from incident_commander._adapters.kubernetes.service_proxy import ServiceClient
from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander._adapters.prometheus.answers import explain_partial_response
from incident_commander._cli.checks import series
from incident_commander._cli.checks.facts import Facts, PrometheusNetwork, Queries, Unread
from incident_commander._cli.checks.inputs import DoctorOptions, find_env_value, find_polled_url, read
from incident_commander._cli.checks.login import cluster_labels, read_prometheus_access
from incident_commander._cli.checks.prometheus import get_json
from incident_commander._core.ports import Cluster
from incident_commander._facts.kube import fields
from incident_commander._facts.promql.selectors import inject_label_matchers
from incident_commander.api import kinds
from incident_commander.errors import IncidentCommanderError

QUESTIONS: Mapping[str, str] = {
    "reachable": "vector(1)",
    "kube-state-metrics": "count(kube_pod_info)",
    "cAdvisor": 'count(container_memory_working_set_bytes{container!=""})',
    "scanner errors": "max(incident_commander_scanner_errors)",
    "own metrics": 'count(count by (__name__) ({__name__=~"incident_commander_.+"}))',
    **series.QUERIES,
}
"""PromQL queries that each return at most one sample."""
_URL = "INCIDENT_COMMANDER_PROMETHEUS_URL"
_CLIENT_SELECTOR = (
    "app.kubernetes.io/name=incident-commander,app.kubernetes.io/component notin (executor,gateway,setup,test)"
)
"""Selects the operator's pods that query Prometheus."""
_ALERTMANAGER_SELECTOR = "app.kubernetes.io/name=alertmanager"
_QUERIES = re.compile(
    rb'^incident_commander_prometheus_query_duration_seconds_count\{[^}]*result="(Answered|Failed)"[^}]*\} (\S+)$', re.M
)


async def add_monitoring_facts(facts: Facts, cluster: Cluster, web: ServiceClient, wanted: DoctorOptions) -> Facts:
    """Return ``facts`` with the Prometheus and Alertmanager data added."""
    deployments = facts.list_objects(kinds.DEPLOYMENT)
    configured = (find_env_value(deployments, _URL) or "").rstrip("/")
    url = (wanted.prometheus_url or configured).rstrip("/") or None
    if url is not None:
        is_operator_url = url == configured
        login = await choose_prometheus_access(cluster, facts, wanted, url)
        labels = facts.cluster_labels or cluster_labels(deployments)
        results: dict[str, float | Unread | None] = {}
        for name, query in QUESTIONS.items():
            results[name] = await read(partial(_query_scalar, web, url, inject_label_matchers(query, labels), login))
            if isinstance(results["reachable"], Unread):
                break
        facts = replace(
            facts,
            prometheus=url,
            metrics=results,
            cluster_labels=labels,
            prometheus_network=await _read_network_policies(cluster, url),
        )
        if is_operator_url:
            facts = replace(facts, queries=await read(partial(_count_operator_queries, cluster, web, wanted.namespace)))
    alertmanager_url: str | Unread | None = wanted.alertmanager_url
    source = "from --alertmanager-url"
    if alertmanager_url is None and (polled := find_polled_url(facts)):
        alertmanager_url, source = polled, "from alertPolling.url"
    # Amazon Managed Prometheus does not serve the discovery API.
    if alertmanager_url is None and url is not None and not (login and login.sigv4_region):
        source = "discovered from Prometheus"
        alertmanager_url = await read(partial(_discover_alertmanager, web, url, login))
    if isinstance(alertmanager_url, Unread):
        source = "discovery through Prometheus (/api/v1/alertmanagers)"
        return replace(facts, alertmanager=alertmanager_url, alertmanager_found=source)
    if alertmanager_url is not None:
        base_url = alertmanager_url.rstrip("/")
        pods = await read(partial(cluster.list, kinds.POD, labels=_ALERTMANAGER_SELECTOR))
        facts = replace(
            facts,
            alertmanager=await read(partial(_read_alertmanager_config, web, base_url)),
            alertmanager_found=f"{base_url}, {source}",
            alertmanager_pods=() if isinstance(pods, Unread) else pods,
        )
        if not isinstance(facts.alertmanager, Unread):
            names = await read(partial(_list_alerts_without_expression, web, base_url))
            facts = replace(facts, alerts_without_expression=names)
    return facts


async def choose_prometheus_access(
    cluster: Cluster, facts: Facts, wanted: DoctorOptions, url: str
) -> PrometheusAccess | None:
    """Return the caller's credentials, or else the operator's if it uses this URL."""
    deployments = facts.list_objects(kinds.DEPLOYMENT)
    if wanted.access or url != (find_env_value(deployments, _URL) or "").rstrip("/"):
        return wanted.access
    return await read_prometheus_access(cluster, deployments, wanted.namespace, secret=url.startswith("https:"))


async def _query_scalar(web: ServiceClient, base: str, query: str, login: PrometheusAccess | None) -> float | None:
    response = await get_json(web, f"{base}/api/v1/query?query={quote(query)}", login)
    if not isinstance(response, dict) or response.get("status") != "success":
        raise IncidentCommanderError(f"{base} is not Prometheus or rejected the query: {str(response)[:200]}")
    if gap := explain_partial_response(response):
        raise IncidentCommanderError(f"partial response: {gap}")
    result = (response.get("data") or {}).get("result") or []
    return float(result[0]["value"][1]) if result else None


async def _count_operator_queries(cluster: Cluster, web: ServiceClient, namespace: str) -> Queries:
    """Count the operator's successful and failed queries. Its network access may differ from doctor's."""
    pods = await cluster.list(kinds.POD, namespace, labels=_CLIENT_SELECTOR)
    urls = [f"http://{fields.name(pod)}.{namespace}.pod:8081/metrics" for pod in pods]
    pages = await asyncio.gather(*(read(partial(web.get, url)) for url in urls))
    seen = [match for page in pages if not isinstance(page, Unread) for match in _QUERIES.findall(page.body)]
    counts = {
        result: sum(float(count) for name, count in seen if name == result) for result in (b"Answered", b"Failed")
    }
    return Queries(int(counts[b"Answered"]), int(counts[b"Failed"]))


async def _read_network_policies(cluster: Cluster, url: str) -> PrometheusNetwork | None:
    """Return a Prometheus pod and its namespace's NetworkPolicies, if the URL points to a Service."""
    name, namespace, *rest = [*(urlsplit(url).hostname or "").split("."), ""]
    if not namespace or rest[0] not in ("", "svc"):
        return None
    service = await read(partial(cluster.get, kinds.SERVICE, namespace, name))
    selector = {} if isinstance(service, Unread) else fields.strings(service, "spec", "selector")
    if not selector:
        return None
    labels = ",".join(f"{key}={value}" for key, value in selector.items())
    pods = await read(partial(cluster.list, kinds.POD, namespace, labels=labels))
    policies = await read(partial(cluster.list, kinds.NETWORK_POLICY, namespace))
    if isinstance(pods, Unread) or isinstance(policies, Unread) or not pods:
        return None
    return PrometheusNetwork(pods[0], policies)


async def _discover_alertmanager(web: ServiceClient, prometheus: str, login: PrometheusAccess | None) -> str | None:
    """Return the URL of the first active Alertmanager that Prometheus reports."""
    response = await get_json(web, f"{prometheus}/api/v1/alertmanagers", login)
    active = fields.items(response, "data", "activeAlertmanagers")
    urls = [str(alertmanager.get("url", "")).partition("/api/")[0] for alertmanager in active]
    return next((url for url in urls if url), None)


async def _list_alerts_without_expression(web: ServiceClient, base: str) -> list[str]:
    alerts = fields.items(await get_json(web, f"{base}/api/v2/alerts"))
    return sorted(
        {fields.text(a, "labels", "alertname") for a in alerts if "&alert_id=" in fields.text(a, "generatorURL")}
    )


async def _read_alertmanager_config(web: ServiceClient, base: str) -> Mapping[str, Any]:
    status = await get_json(web, f"{base}/api/v2/status")
    original = fields.text(status, "config", "original")
    try:
        config = yaml.load(original, Loader=yaml.CSafeLoader)
    except yaml.YAMLError:
        config = None
    if not isinstance(config, dict):
        raise IncidentCommanderError(f"{base} returned no valid Alertmanager configuration")
    return config
