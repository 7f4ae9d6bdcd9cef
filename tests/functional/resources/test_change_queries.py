"""A user with permissions in one namespace reads its timeline, under the shipped RBAC and admission policies."""

import asyncio
import json
from datetime import UTC, datetime
from functools import partial

import pytest
from typer.testing import CliRunner

from incident_commander._cli.apps import full_app
from incident_commander._cli.options import ConnectionOptions
from incident_commander._cli.work.changes import read_confirmed_change
from incident_commander._cli.work.failure import CommandError
from incident_commander._cli.work.session import CommandContext, Session, connect
from incident_commander._fixes.journal.watched import WRITERS
from incident_commander.api import kinds
from incident_commander.api.change_query import CHANGE_QUERY
from incident_commander.api.names import OPERATOR_NAMESPACE
from tests.controlplane import ApiError
from tests.functional.installed import MERGE_PATCH, Installed
from tests.functional.resources.incidents import deployment
from tests.functional.resources.test_journal_of_changes import kept
from tests.unit.processes.console.rest import harness

pytestmark = pytest.mark.apiserver


async def test_tenant_reads_only_what_they_may_list(installed_cluster: Installed, installed_namespace: str) -> None:
    plane, namespace = installed_cluster.plane, installed_namespace

    def create(kind, name, where=namespace, /, **body):
        plane.request("POST", kind.path(where), {"metadata": {"name": name}, **body})

    create(kinds.SERVICE_ACCOUNT, "tenant")
    create(kinds.ROLE, "apps", rules=[{"apiGroups": ["apps"], "resources": ["deployments"], "verbs": ["list"]}])
    for kind, role in (
        ("Role", "apps"),
        ("ClusterRole", "incident-changes-viewer"),
        ("ClusterRole", "incident-approver"),
    ):
        create(
            kinds.ROLE_BINDING,
            role,
            roleRef={"kind": kind, "name": role},
            subjects=[{"kind": "ServiceAccount", "name": "tenant"}],
        )
    spec = deployment()["spec"]
    spec["template"]["spec"]["containers"][0]["env"] = [{"name": "PAY", "value": f"http://{namespace}.default:80"}]
    create(kinds.DEPLOYMENT, "web", spec=spec)
    kubeconfig = str(plane.kubeconfig_for(f"{namespace}/tenant"))
    options = ConnectionOptions(kubeconfig=kubeconfig, namespace=namespace)
    connection = await connect(options)
    ctx = CommandContext(Session(), connection, options)

    async def run(*arguments, verb="changes"):
        command = [verb, "--kubeconfig", kubeconfig, *arguments]
        return await asyncio.to_thread(CliRunner().invoke, full_app(), command, obj=Session())

    async with kept(installed_cluster, *WRITERS):
        create(kinds.CONFIG_MAP, "private", data={"a": "private"})
        for name in (namespace, f"private-{namespace}"):
            create(kinds.SERVICE, name, "default", spec={"selector": {"app": "private"}, "ports": [{"port": 80}]})
        plane.request(
            "PATCH", kinds.NAMESPACE.path(None, namespace), {"metadata": {"labels": {"a": "private"}}}, MERGE_PATCH
        )
        plane.request("DELETE", kinds.DEPLOYMENT.path(namespace, "web"))
        create(kinds.DEPLOYMENT, "web", spec=spec | {"replicas": 7})
        for _ in range(30):
            result = await run("-n", namespace, "-o", "json")
            assert result.exit_code == 0, result.output
            changes = {c["kind"]: c for c in reversed(json.loads(result.stdout)["changes"]) if c["revertCommand"]}
            if {"Deployment", "Namespace", "Service"} <= changes.keys() and changes["Deployment"]["recreated"]:
                break
            await asyncio.sleep(1)  # Each journal records a kind on its own schedule.
        assert "private" not in result.output
        assert changes["Service"]["unavailable"] == changes["Namespace"]["unavailable"] == "Withheld"
        change, _ = await read_confirmed_change(ctx, changes["Deployment"]["id"], OPERATOR_NAMESPACE)
        assert [(d.path, d.after) for d in change.differences] == [("spec.replicas", 7)]
        with pytest.raises(CommandError, match="shown only to users who can read"):
            await read_confirmed_change(ctx, changes["Namespace"]["id"], OPERATOR_NAMESPACE)
        assert "incident-changes-viewer" in (await run("-n", "default")).output
        assert "changes-reader" in (await run("-A")).output

        target = kinds.DEPLOYMENT.body(namespace=namespace, name="web")
        create(kinds.INCIDENT, "down", **kinds.INCIDENT.body(spec={"severity": "Critical", "targetRef": target}))
        shown = (await run("down", "-n", namespace, verb="show")).output
        assert ("replicas" in shown, "private" in shown) == (True, False), shown

        console = harness.connect(harness.Identity(connection.cluster), partial(datetime.now, UTC))
        page = await harness.fetch(console, f"/api/v1/namespaces/{namespace}/changes")
        assert change.revert_command in [item["revertCommand"] for item in page["items"]]
        assert "private" not in str(page)
        assert (await console.get("/api/v1/namespaces/default/changes")).status_code == 403
    await connection.close()

    # The administrator needs no running agent, and finds the change by the ID that the tenant saw.
    admin = await connect(ConnectionOptions(kubeconfig=str(plane.kubeconfig)))
    ctx = CommandContext(Session(), admin, options)
    shared, _ = await read_confirmed_change(ctx, changes["Namespace"]["id"], OPERATOR_NAMESPACE)
    await admin.close()
    assert [d.after for d in shared.differences] == ["private"]
    plane.request("DELETE", kinds.DEPLOYMENT.path(namespace, "web"))
    create(kinds.DEPLOYMENT, "web", spec=change.before.content["spec"])


def test_admission_binds_the_requester_and_each_response(
    installed_cluster: Installed, installed_namespace: str
) -> None:
    rule = {"apiGroups": [CHANGE_QUERY.group], "resources": ["*"], "verbs": ["*"]}
    everything = {"metadata": {"name": installed_namespace}, "rules": [rule]}
    installed_cluster.plane.request("POST", kinds.CLUSTER_ROLE.path(None), everything)
    installed_cluster.allow("ann", installed_namespace, installed_namespace)
    ann, path = installed_cluster.user("ann"), CHANGE_QUERY.path(installed_namespace)

    def create(**requester):
        spec = {"requester": {"username": "ann", **requester}, "since": "2026-01-01T00:00:00Z", "publicKey": "1" * 64}
        body = CHANGE_QUERY.body(metadata={"name": "q"}, spec=spec, status={"detection": {"versions": "x"}})
        return ann.request("POST", path, body)

    for claim in ({"username": "bob"}, {"groups": ["system:masters"]}, {"uid": "1"}, {"extra": {"scope": ["all"]}}):
        with pytest.raises(ApiError, match="your own identity"):
            create(**claim)
    assert not create().get("status")
    with pytest.raises(ApiError, match="cannot be changed"):
        ann.request("PATCH", f"{path}/q", {"spec": {"publicKey": "2" * 64}}, MERGE_PATCH)
    agents = {role.value: installed_cluster.service_account(f"agent-{role.value}") for role in WRITERS}
    for role, owner in agents.items():
        response = ("PATCH", f"{path}/q/status", {"status": {role: {"versions": "x"}}}, MERGE_PATCH)
        for client in {ann, *agents.values()} - {owner}:
            with pytest.raises(ApiError, match=f"only the {role} agent"):
                client.request(*response)
        owner.request(*response)
    agents["detection"].request("DELETE", f"{path}/q")
