"""Collect doctor's data with bounded concurrency. Failed reads become ``Unread``."""

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Any

from incident_commander._adapters.kubernetes.identity import whoami
from incident_commander._adapters.kubernetes.service_proxy import ServiceClient
from incident_commander._cli.checks import audit, console, destinations, egress, log_store, models, needs
from incident_commander._cli.checks.egress_peers import probe_egress_peers
from incident_commander._cli.checks.facts import Facts, Permission, Token, Unread
from incident_commander._cli.checks.inputs import DoctorOptions, find_env_value, read
from incident_commander._cli.checks.pauses import list_paused
from incident_commander._cli.checks.polling import read_polling_metrics
from incident_commander._cli.checks.sizing import count_pods
from incident_commander._core.ports import Cluster, Object
from incident_commander._fixes.guards.gather import breaker_record
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.schemas import get_schemas
from incident_commander.errors import ClusterError

_MAX_CONCURRENT_REQUESTS = 8
_GATEWAY_CERTIFICATE = "INCIDENT_COMMANDER_GATEWAY_TLS_CERT_FILE"
_FEATURES = (
    kinds.INCIDENT,
    kinds.REMEDIATION_POLICY,
    kinds.NOTIFICATION_POLICY,
    kinds.RUNBOOK,
    kinds.AGENT,
    kinds.VALIDATING_ADMISSION_POLICY_BINDING,
)
_KINDS_TO_LIST = (
    (kinds.CUSTOM_RESOURCE_DEFINITION, False),
    (kinds.NAMESPACE, False),
    (kinds.DEPLOYMENT, True),
    (kinds.LEASE, True),
    (kinds.VALIDATING_ADMISSION_POLICY_BINDING, False),
    (kinds.AGENT, False),
    (kinds.RUNBOOK, False),
    (kinds.REMEDIATION_POLICY, False),
    (kinds.NOTIFICATION_POLICY, False),
)
"""The kinds to list, and whether to list only in the operator's namespace."""


async def gather_cluster_facts(
    cluster: Cluster, web: ServiceClient, now: Callable[[], datetime], wanted: DoctorOptions
) -> Facts:
    """Collect the input of all checks except those of Prometheus and Alertmanager."""
    user, server_time = await _identify_caller(cluster)
    facts = Facts(now(), wanted.namespace, user, server_time, packaged_schemas=get_schemas())
    slots = asyncio.Semaphore(_MAX_CONCURRENT_REQUESTS)

    async def list_kind(kind: Kind, namespace: str | None = None) -> Sequence[Object] | Unread:
        async with slots:
            return await read(lambda: cluster.list(kind, namespace))

    offered = {kind.resource: await cluster.offers(kind) for kind in _FEATURES}
    offered["pods/resize"] = await cluster.offers(kinds.POD, "resize")
    facts = replace(facts, offered=offered)
    served_kinds = [kind for kind, _ in _KINDS_TO_LIST if offered.get(kind.resource, True)]
    namespaced_kinds = {kind for kind, namespaced in _KINDS_TO_LIST if namespaced}
    lists = await asyncio.gather(
        *(list_kind(kind, wanted.namespace if kind in namespaced_kinds else None) for kind in served_kinds)
    )
    facts = replace(facts, objects={kind.resource: objects for kind, objects in zip(served_kinds, lists, strict=True)})
    installed = facts.installed
    permissions = needs.list_installer_permissions(wanted.namespace)
    if installed:
        permissions = needs.list_operator_permissions(wanted.namespace) + needs.list_forbidden_permissions(
            wanted.namespace
        )
        permissions += console.list_expected_permissions(facts)
    permissions += needs.setup_hook_permissions(wanted.namespace)
    reviews = await asyncio.gather(*(_review_access(cluster, slots, right) for right in permissions))
    facts = replace(
        facts,
        permissions=dict(zip(permissions, reviews, strict=True)),
        paused=await read(lambda: list_paused(cluster)),
        breaker=await read(lambda: breaker_record(cluster, wanted.namespace)) if installed else {},
    )
    if wanted.token is not None:
        token = wanted.token
        facts = replace(facts, token=await read(lambda: _review_token(cluster, token)))
    if installed:
        service = await read(lambda: cluster.get(kinds.SERVICE, wanted.namespace, "gateway"))
        gateway = wanted.gateway_url or gateway_url(wanted.namespace, facts.list_objects(kinds.DEPLOYMENT), service)
        facts = replace(
            facts,
            gateway=await read(lambda: web.get(f"{gateway.rstrip('/')}/readyz")),
            polling_metrics=await read_polling_metrics(web, facts, gateway),
            destinations=await read(lambda: destinations.read_destination_names(cluster, wanted.namespace)),
            language_models=await models.check_models(cluster, web, facts.list_objects(kinds.DEPLOYMENT), facts),
            sinks=await read(lambda: audit.read_sinks(cluster, wanted.namespace, facts.now)),
            blocked_ports=await read(lambda: egress.find_blocked_ports(cluster, facts)),
            egress_peers=await probe_egress_peers(cluster, facts),
            pod_count=await read(lambda: count_pods(cluster)),
            console=await console.probe_console(cluster, web, facts),
        )
    return replace(facts, log_store=await log_store.probe_log_store(cluster, facts))


async def _identify_caller(cluster: Cluster) -> tuple[str | Unread, datetime | None]:
    try:
        identity = await whoami(cluster)
    except ClusterError as error:
        if error.status == 0 or error.status >= 500:
            raise
        return Unread(str(error)), None
    return identity.username or Unread("the response has no user name"), identity.server_time


async def _review_access(cluster: Cluster, slots: asyncio.Semaphore, permission: Permission) -> bool | Unread:
    """Check a ServiceAccount's or the caller's RBAC permission. Return ``Unread`` if the review fails."""
    resource, _, subresource = permission.resource.partition("/")
    plural, _, group = resource.partition(".")
    attributes = {"verb": permission.verb, "group": group, "resource": plural, "subresource": subresource}
    if permission.namespace is not None:
        attributes["namespace"] = permission.namespace
    kind = kinds.SUBJECT_ACCESS_REVIEW if permission.user else kinds.SELF_SUBJECT_ACCESS_REVIEW
    spec: dict[str, Any] = {"resourceAttributes": attributes}
    if permission.user:
        _, _, namespace, _ = permission.user.split(":")
        groups = ["system:serviceaccounts", f"system:serviceaccounts:{namespace}", "system:authenticated"]
        spec |= {"user": permission.user, "groups": groups}
    async with slots:
        review = await read(lambda: cluster.create(kind, None, kind.body(spec=spec)))
    return review if isinstance(review, Unread) else (review.get("status") or {}).get("allowed") is True


async def _review_token(cluster: Cluster, token: str) -> Token:
    review = kinds.TOKEN_REVIEW.body(spec={"token": token})
    status = (await cluster.create(kinds.TOKEN_REVIEW, None, review)).get("status") or {}
    if status.get("authenticated") is not True:
        return Token("", all_namespaces=False)
    user = status.get("user") or {}
    attributes = {"verb": "create", "group": kinds.INCIDENT.group, "resource": kinds.INCIDENT.plural}
    spec = {"resourceAttributes": attributes, "user": user.get("username", "")}
    spec |= {key: user[key] for key in ("uid", "groups", "extra") if user.get(key)}
    access_review = await cluster.create(kinds.SUBJECT_ACCESS_REVIEW, None, kinds.SUBJECT_ACCESS_REVIEW.body(spec=spec))
    return Token(str(user.get("username", "")), (access_review.get("status") or {}).get("allowed") is True)


def gateway_url(namespace: str, deployments: Sequence[Object] | Unread, service: Object | Unread) -> str:
    """Return the URL of the gateway's Service, using HTTPS if the gateway has a certificate."""
    scheme = "https" if find_env_value(deployments, _GATEWAY_CERTIFICATE) else "http"
    ports = [] if isinstance(service, Unread) else (service.get("spec") or {}).get("ports") or []
    port = ports[0].get("port") if ports else None
    return f"{scheme}://gateway.{namespace}.svc:{port or 8080}"
