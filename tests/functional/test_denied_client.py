"""A real API server's denial of a client is distinguished from its denial of a change."""

import json
from contextlib import AsyncExitStack
from types import SimpleNamespace

import pytest

from incident_agents._voters.verification.agent import VerificationAgent
from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander.api import kinds
from incident_commander.api.gitops import Delivery
from incident_commander.api.plan import ActionName
from tests.controlplane import ApiError, ControlPlane
from tests.functional.cli.test_doctor_gitops import build_deployment
from tests.functional.installed import wait
from tests.unit.fixes.actions.workloads import plan

ONLY_ARGO = "request.userInfo.username == 'argocd'"
POLICIES = {
    "client": ONLY_ARGO,
    "content": "object.spec.template.spec.containers[0].resources.limits.memory == '128Mi'",
    "own.incidentcommander.io": ONLY_ARGO,
}


def create_guarded_deployment(plane, policy):
    name = policy.partition(".")[0]
    rule = {"apiGroups": ["apps"], "apiVersions": ["v1"], "operations": ["UPDATE"], "resources": ["deployments"]}
    constraints = {"resourceRules": [rule | {"resourceNames": [name]}]}
    for resource, spec in {
        "policies": {"matchConstraints": constraints, "validations": [{"expression": POLICIES[policy]}]},
        "policybindings": {"policyName": policy, "validationActions": ["Deny"]},
    }.items():
        path = f"/apis/admissionregistration.k8s.io/v1/validatingadmission{resource}"
        plane.request("POST", path, {"metadata": {"name": policy}, "spec": spec})
    live = plane.request("POST", kinds.DEPLOYMENT.path("shop"), build_deployment(name))

    def is_enforced():
        changed = json.loads(json.dumps(live).replace("128Mi", "1Gi"))
        del changed["metadata"]["resourceVersion"]  # the Deployment controller has written since
        try:
            return not plane.request("PUT", kinds.DEPLOYMENT.path("shop", name) + "?dryRun=All", changed)
        except ApiError as error:
            return "denied request" in str(error)

    wait("the policy is not enforced", is_enforced)
    return live


@pytest.mark.apiserver
async def test_only_a_valid_change_by_pull_request_passes_a_denial_of_the_client(control_plane_assets):
    async with AsyncExitStack() as stack:
        plane = stack.enter_context(ControlPlane(control_plane_assets))
        plane.request("POST", "/api/v1/namespaces", {"metadata": {"name": "shop"}})
        client, content, own = (
            plan(ActionName.SET_RESOURCES, create_guarded_deployment(plane, name), memory="256Mi") for name in POLICIES
        )
        negative = [op.model_copy(update={"value": op.value.replace("256Mi", "-1")}) for op in client.operations]
        cluster = await KubernetesCluster.connect(str(plane.kubeconfig))
        stack.push_async_callback(cluster.close)
        for step, delivery, outcome in (
            (client, Delivery.PULL_REQUEST, "ClientDenied"),
            (client, Delivery.MITIGATE, "Refused"),
            (client, None, "Refused"),
            (client.model_copy(update={"operations": negative}), Delivery.PULL_REQUEST, "Refused"),
            (content, Delivery.PULL_REQUEST, "Refused"),
            (own, Delivery.PULL_REQUEST, "Refused"),
        ):
            result = await VerificationAgent(cluster, None, None)._check_step(SimpleNamespace(delivery=delivery), step)
            assert result.outcome == outcome, result.message
