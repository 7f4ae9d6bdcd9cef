"""Check the account that a team has lent for Helm rollbacks."""

from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._core.ports import Cluster
from incident_commander._facts.kube import fields
from incident_commander._facts.workloads.deploy_account import format_username
from incident_commander.api import kinds
from incident_commander.api.delegation import HELM_RUNNER
from incident_commander.api.kinds import Kind
from incident_commander.errors import Forbidden

_REVIEW = Kind("authorization.k8s.io", "v1", "localsubjectaccessreviews", "LocalSubjectAccessReview", namespaced=True)
_NEEDED = (
    *((verb, kinds.SECRET) for verb in ("get", "list", "create", "update", "patch")),
    *(("list", kind) for kind in (kinds.POD, kinds.SERVICE, kinds.REPLICA_SET, kinds.CONTROLLER_REVISION)),
    *(("list", kind) for kind in (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.JOB, kinds.CRON_JOB)),
    *(("list", kind) for kind in (kinds.HORIZONTAL_POD_AUTOSCALER, kinds.POD_DISRUPTION_BUDGET)),
)
"""For Helm's history and for the guards. The release's own objects are checked before each rollback."""


async def describe_account(cluster: Cluster, facts: Facts, namespace: str, account: str) -> str:
    """Say how the namespace's Helm upgrades are rolled back, or what prevents that."""
    try:
        problem = await _find_problem(cluster, facts, namespace, account)
    except Forbidden:
        return f"ServiceAccount {account} is named, but only an administrator of {namespace} can check its permissions"
    return f"rollbacks would fail: {problem}" if problem else f"rolled back as ServiceAccount {account}"


async def _find_problem(cluster: Cluster, facts: Facts, namespace: str, account: str) -> str:
    deployments = facts.list_objects(kinds.DEPLOYMENT)
    if not isinstance(deployments, Unread):
        runner = next((obj for obj in deployments if fields.name(obj) == HELM_RUNNER), None)
        if not fields.integer(runner, "status", "readyReplicas"):
            return f"Deployment {HELM_RUNNER} is not ready" if runner else "set the chart value helmRunner.enabled"
    if not await _may(
        cluster, (facts.namespace, HELM_RUNNER), "impersonate", kinds.SERVICE_ACCOUNT, namespace, account
    ):
        command = f"incident-commander lend {account} -n {namespace} --operator-namespace {facts.namespace}"
        return f"run `{command} | kubectl apply -f -`"
    user = (namespace, account)
    denied = [f"{verb} {kind.plural}" for verb, kind in _NEEDED if not await _may(cluster, user, verb, kind, namespace)]
    return f"ServiceAccount {account} may not {', '.join(denied)}" if denied else ""


async def _may(cluster: Cluster, user: tuple[str, str], verb: str, kind: Kind, namespace: str, name: str = "") -> bool:
    attributes = {"verb": verb, "group": kind.group, "resource": kind.plural, "namespace": namespace, "name": name}
    groups = ["system:authenticated", "system:serviceaccounts", f"system:serviceaccounts:{user[0]}"]
    spec = {"user": format_username(*user), "groups": groups, "resourceAttributes": attributes}
    review = await cluster.create(_REVIEW, namespace, _REVIEW.body(metadata={"namespace": namespace}, spec=spec))
    return bool(fields.flag(review, "status", "allowed"))
