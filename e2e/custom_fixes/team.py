"""A team that runs an application and offers one of the example fixes for it."""

import asyncio
import shlex
from dataclasses import dataclass

import yaml

from e2e.harness.api import Json
from e2e.harness.cluster import MARK
from e2e.harness.manifests import ROOT, read
from e2e.harness.operator import PROGRAMS
from e2e.harness.waiting import Failure, NotYet, wait_for
from e2e.reference.application import Application
from incident_commander._fixes.planning.custom_fixes import pin_runbook
from incident_commander.api.runbook import Runbook

EXAMPLES = ROOT / "deploy" / "custom-fixes"
TIMEOUT_SECONDS = 600
_OFFER = "incidentcommander.io/offer"


def read_example(name: str) -> dict[str, Json]:
    """Return an example's manifests by kind."""
    return {document["kind"]: document for document in read(EXAMPLES / f"{name}.yaml")}


@dataclass(frozen=True)
class Team:
    """One scenario's application and example. Hold ``executor_lock`` while the shared executor is stopped."""

    app: Application
    example: str
    executor_lock: asyncio.Lock

    async def offer_fix(self, *, auto: bool, **parameters: Json) -> None:
        """Apply the example and a policy in mode Auto, which names the Runbook only if ``auto`` is set."""
        api, namespace = self.app.stack.api, self.app.namespace
        account, template, runbook, _ = read_example(self.example).values()
        account["metadata"]["namespace"] = template["metadata"]["namespace"] = namespace
        runbook["metadata"]["labels"] = MARK
        # The local cluster has no registry. This image has Debian's psql and Python.
        (container,) = template["spec"]["jobTemplate"]["spec"]["template"]["spec"]["containers"]
        container["image"] = "docker.io/local/reference-web:1"
        if parameters:
            offer = yaml.safe_load(template["metadata"]["annotations"][_OFFER])
            offer["parameters"] |= parameters
            template["metadata"]["annotations"][_OFFER] = yaml.safe_dump(offer)
        policy = {
            "apiVersion": runbook["apiVersion"],
            "kind": "RemediationPolicy",
            "metadata": {"name": namespace, "labels": MARK},
            "spec": {
                "mode": "Auto",
                "match": {"namespaces": [namespace]},
                "actions": ["RunJob"],
                "autoRunbooks": [pin_runbook(Runbook.model_validate(runbook))] if auto else [],
                "limits": {"maxConcurrent": 8},
            },
        }
        await api.apply([account, template, runbook, policy])
        await self.kubectl("create", "role", "fix-logs", "--verb=get", "--resource=pods/log")
        await self.kubectl(
            "create", "rolebinding", "fix-logs", "--role=fix-logs", "--serviceaccount=incident-commander:executor"
        )

    async def kubectl(self, *arguments: str) -> str:
        """Run kubectl, with the `incident` plugin, in the team's namespace."""
        script = f"PATH={shlex.quote(str(PROGRAMS))}:$PATH kubectl {shlex.join(arguments)}"
        return (await self.app.run_script(script)).out.strip()

    async def list_jobs(self) -> list[Json]:
        return await self.app.stack.api.items(f"/apis/batch/v1/namespaces/{self.app.namespace}/jobs")

    async def wait_for_incident(self, state: str) -> Json:
        """Wait until the Incident for the example's alert has this phase or outcome. Another outcome fails."""
        (alert,) = read_example(self.example)["Runbook"]["spec"]["match"]["alerts"]

        async def check() -> Json:
            for incident in await self.app.list_incidents():
                if any(item["labels"]["alertname"] == alert for item in incident["spec"]["alerts"]):
                    status = incident.get("status", {})
                    if state in (status.get("phase"), status.get("outcome")):
                        return incident
                    if status.get("outcome"):
                        raise Failure(f"expected {state}, but the outcome is {status['outcome']}")
                    raise NotYet(status.get("phase"))
            raise NotYet("no Incident")

        say = self.app.stack.say.named(self.app.case.name)
        return await wait_for(state, check, seconds=TIMEOUT_SECONDS, say=say, every=10)

    async def approve(self, incident: Json) -> None:
        await self.kubectl("incident", "approve", incident["metadata"]["name"], "--yes")

    def expect(self, subject: str, actual: object, expected: object) -> None:
        """Log a passed check, or raise ``Failure``."""
        if actual != expected:
            raise Failure(f"{subject}: expected {expected!r}, found {actual!r}")
        self.app.stack.say(f"{self.app.case.name}: {subject}: {actual!r}")


def list_runs(incident: Json) -> list[Json]:
    """Return the Incident's records of the Jobs that it started."""
    attempts = incident["status"].get("execution", {}).get("attempts", [])
    return [run for attempt in attempts for step in attempt["steps"] for run in step.get("runs", [])]
