"""Broken rollouts, each with its own namespace, policy and Incident."""

import asyncio
from dataclasses import dataclass

from e2e.harness.api import Json, deployment, incidents
from e2e.harness.cluster import MARK
from e2e.harness.manifests import ROOT, read
from e2e.harness.waiting import Failure, NotYet, wait_for
from e2e.lifecycle.context import Context
from incident_commander.api.names import API_VERSION, LABEL_MANAGED


@dataclass(frozen=True)
class Outage:
    """A rollout of deployment/web that refers to a missing ConfigMap. ``node`` pins its pods."""

    namespace: str
    mode: str = "Auto"
    window_seconds: int = 20
    node: str = ""

    @property
    def missing_config_map(self) -> str:
        """The name that the broken revision refers to."""
        return f"{self.namespace}-settings"

    async def create_namespace(self, context: Context) -> None:
        """Create the namespace with the opt-in label."""
        metadata = {"name": self.namespace, "labels": {LABEL_MANAGED: "true", **MARK}}
        await context.api.apply([{"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}])

    async def start(self, context: Context) -> None:
        """Deploy the workload, break it and trigger an Incident."""
        await self.deploy(context)
        await self.break_rollout(context)
        # Give the kubelet and controllers time to report the failure.
        await asyncio.sleep(10)
        await context.run_cli("trigger", "deployment/web", "-n", self.namespace, "--reason", "it does not start")

    async def deploy(self, context: Context) -> None:
        """Create the namespace, the policy and the healthy workload."""
        await self.create_namespace(context)
        variables = {"NAMESPACE": self.namespace, "IMAGE": context.workload_image}
        (workload,) = read(ROOT / "e2e" / "workloads" / "web.yaml", variables)
        # The previous version stores env values in its plans; the current one withholds them.
        workload["spec"]["template"]["spec"]["containers"][0]["env"] = [{"name": "GREETING", "value": "hello there"}]
        if self.node:
            workload["spec"]["template"]["spec"]["nodeSelector"] = {"kubernetes.io/hostname": self.node}
        policy = self._build_policy()
        await context.api.apply([policy, workload])
        stored = await context.api.get(f"/apis/{API_VERSION}/remediationpolicies/{self.namespace}")
        if "releaseGraceSeconds" in stored["spec"]:  # The previous version's CRD may lack the field.
            policy["spec"]["releaseGraceSeconds"] = 0
            await context.api.apply([policy])
        path = deployment(self.namespace, "web")

        async def poll() -> None:
            if (available := (await context.api.get(path)).get("status", {}).get("availableReplicas", 0)) != 2:
                raise NotYet(f"{available} of 2 available")

        await wait_for(f"{self.namespace}/web to be available", poll, seconds=90, say=context.log)

    async def break_rollout(self, context: Context) -> None:
        """Roll out the revision that cannot start."""
        container = {"name": "web", "envFrom": [{"configMapRef": {"name": self.missing_config_map}}]}
        patch = {"spec": {"template": {"spec": {"containers": [container]}}}}
        await context.api.merge(deployment(self.namespace, "web"), patch)

    async def read_incident(self, context: Context) -> Json:
        """Return the namespace's only Incident."""
        items = await context.api.items(incidents(self.namespace))
        if len(items) != 1:
            raise Failure(f"expected one Incident in namespace {self.namespace}, found {len(items)}")
        return items[0]

    async def run_cli(self, context: Context, *arguments: str) -> str:
        """Run a CLI command on the Incident and return its output."""
        name = (await self.read_incident(context))["metadata"]["name"]
        return await context.run_cli(*arguments, name, "-n", self.namespace)

    async def wait_for_phase(self, context: Context, phase: str) -> Json:
        """Return the Incident once it is in the phase. Escalation fails immediately."""

        async def poll() -> Json:
            incident = await self.read_incident(context)
            status = incident.get("status", {})
            if status.get("phase") == phase:
                return incident
            error = Failure if status.get("phase") in ("Escalated", "Closed") else NotYet
            raise error(f"{self.namespace} is {status.get('phase')}: {status.get('message')}")

        return await wait_for(f"phase {phase}", poll, seconds=180 + self.window_seconds, say=context.log)

    async def check_remediated(self, context: Context) -> Json:
        """Check that a single write fixes the workload, and return the finished Incident."""
        incident = await self.wait_for_phase(context, "Resolved")
        generation = (await context.api.get(deployment(self.namespace, "web")))["metadata"]["generation"]
        result = (incident["status"]["outcome"], generation)
        # Generations: created, broken, fixed.
        context.check(result == ("Remediated", 3), f"{self.namespace} is Remediated with one write", result)
        return incident

    def _build_policy(self) -> Json:
        spec = {
            "mode": self.mode,
            "match": {"namespaces": [self.namespace]},
            "actions": ["RollbackRollout"],
            "limits": {"maxConcurrent": 20, "maxPerHour": 100},
            "verification": {"windowSeconds": self.window_seconds, "settleSeconds": 10, "pollSeconds": 5},
            "approval": {"expiresAfterSeconds": 3600},
        }
        metadata = {"name": self.namespace, "labels": MARK}
        return {"apiVersion": API_VERSION, "kind": "RemediationPolicy", "metadata": metadata, "spec": spec}


# Opened by the previous version, and named for their state at the upgrade.
FINISHED = Outage("e2e-finished")
AWAITING = Outage("e2e-awaiting", mode="Approve")
VERIFYING = Outage("e2e-verifying", window_seconds=180)
UPGRADED = (FINISHED, AWAITING, VERIFYING)
