"""The investigator process with the chart's permissions, real tokens and real access reviews."""

import asyncio
import json
import os
from contextlib import AsyncExitStack

import httpx
import pytest
import yaml

from incident_commander._adapters.clock import SystemClock
from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._core.ports.investigator import Asker
from incident_commander._processes.coordinator.fix_proposals.investigator import name_investigator
from incident_commander._processes.runtime.investigator import AUDIENCE
from incident_commander._processes.runtime.investigator_client import connect_investigator
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FIX_PROPOSAL
from incident_commander.api.incident import Incident
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.errors import NotAnswered
from incident_commander.settings import PREFIX, Settings
from tests.chart.test_console import render
from tests.chart.test_fix_proposals import build_fix, explain_denial
from tests.chart.test_on_api_server import COMMAND
from tests.controlplane import ControlPlane
from tests.functional.installed import MERGE_PATCH, Installed, install
from tests.ports import free_port
from tests.unit.agents.investigation.test_commands import models  # noqa: F401

pytestmark = pytest.mark.apiserver
PROPOSING = "investigator.proposeFixes=true"
MODEL = "languageModels.models.aws.type=bedrock,languageModels.models.aws.region=eu-west-1"


@pytest.fixture
def cluster(control_plane_assets):
    with ControlPlane(control_plane_assets) as plane:
        install(plane)
        installed, manifests = Installed(plane), render("investigator.enabled=true", MODEL, PROPOSING)
        chosen = [
            m
            for name, m in manifests.items()
            if any(p in name for p in ("investigator", "console", "own-objects", "fix-proposals"))
        ]
        applied = installed.kubectl(
            "apply", "--server-side", "--force-conflicts", "-f", "-", stdin=yaml.dump_all(chosen)
        )
        assert applied.returncode == 0, applied.stderr
        yield installed
        installed.close()


async def start_investigator(stack, plane, models_file):
    address = f"127.0.0.1:{free_port()}"
    options = f"--kubeconfig={plane.kubeconfig_for(f'{OPERATOR_NAMESPACE}/investigator')}", f"--health-bind={address}"
    env = {**os.environ, f"{PREFIX}LANGUAGE_MODELS_FILE": str(models_file)}
    process = await asyncio.create_subprocess_exec(COMMAND, "investigator", *options, env=env)
    stack.push_async_callback(process.wait)
    stack.callback(process.terminate)
    async with httpx.AsyncClient(transport=httpx.AsyncHTTPTransport(retries=8)) as client:
        (await client.get(f"http://{address}/readyz")).raise_for_status()
    return f"http://{address}"


async def ask_on_workstation(stack, kubeconfig, models_option):
    """Start `console --models`, log in with its link, and return the last line of an answer."""
    options = "--port=0", f"--kubeconfig={kubeconfig}", models_option
    env = {**os.environ, f"{PREFIX}CONSOLE_NAMESPACES": "default"}
    process = await asyncio.create_subprocess_exec(
        COMMAND, "console", *options, env=env, stdout=asyncio.subprocess.PIPE
    )
    stack.push_async_callback(process.wait)
    stack.callback(process.terminate)
    url, secret = (await process.stdout.readline()).decode().split()[-1].split("/#secret=")
    async with httpx.AsyncClient(base_url=f"{url}/api/v1", headers={"Origin": url}, timeout=120) as client:
        cookies = (await client.post("/session", json={"token": secret})).raise_for_status().cookies
        client.headers["Cookie"] = "; ".join(f"{name}={value}" for name, value in cookies.items())
        assert (await client.get("/incidents/default/web/investigation")).json()["enabled"]
        response = await client.post("/incidents/default/web/ask", json={"question": "Why?"})
    return json.loads(response.text.splitlines()[-1])


@pytest.mark.usefixtures("models")
async def test_the_console_asks_for_a_user_and_the_answer_can_be_stored(cluster, tmp_path):
    plane, token = cluster.plane, tmp_path / "console-token"
    body = kinds.INCIDENT.body(metadata={"name": "web"}, spec={"description": "slow"})
    incident = Incident.model_validate(plane.request("POST", kinds.INCIDENT.path("default"), body))
    cluster.allow("ann", "incident-commander-investigator", "default")

    def issue_token(*audiences):
        path = kinds.SERVICE_ACCOUNT.path(OPERATOR_NAMESPACE, "console", "token")
        token.write_text(plane.request("POST", path, {"spec": {"audiences": audiences}})["status"]["token"])

    async with AsyncExitStack() as stack:
        url = await start_investigator(stack, plane, tmp_path / "models.yaml")
        console = await KubernetesCluster.connect(str(plane.kubeconfig_for(f"{OPERATOR_NAMESPACE}/console")))
        stack.push_async_callback(console.close)
        client = connect_investigator(
            Settings(investigator_url=url, investigator_token_file=token), console, SystemClock()
        )
        issue_token()
        with pytest.raises(NotAnswered, match="401"):
            await client.ask(incident, "Why?", Asker("ann"), print)
        issue_token(AUDIENCE)
        with pytest.raises(NotAnswered, match="bob cannot get incidents"):
            await client.ask(incident, "Why?", Asker("bob"), print)
        answer = (await client.ask(incident, "Why?", Asker("ann"), print)).investigation.to_json()
        kubeconfig = plane.kubeconfig_for(f"{OPERATOR_NAMESPACE}/investigator")
        local = await ask_on_workstation(stack, kubeconfig, f"--models={tmp_path}/models.yaml")
    assert local["transcript"]["investigation"]["steps"] == answer["steps"]
    answer["transcript"] = json.dumps(local["transcript"])
    assert [step["tool"] for step in answer["steps"]] == ["list_symptoms", "summarise_logs"]
    path, patch = kinds.INCIDENT.path("default", "web", "status"), {"status": {"investigation": answer}}
    stored = cluster.service_account("coordinator").request("PATCH", path, patch, MERGE_PATCH)
    assert stored["status"]["investigation"] == answer

    submit = cluster.service_account("investigator"), "POST", FIX_PROPOSAL.path("default")
    assert "spec.author must be" in explain_denial(*submit, build_fix("ann"))
    assert not explain_denial(*submit, build_fix(name_investigator(OPERATOR_NAMESPACE), ["ConfigMap/web"]))
