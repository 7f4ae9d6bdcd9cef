"""Clients and checks that the lifecycle steps share."""

import json
from dataclasses import dataclass
from pathlib import Path

from e2e.cluster.parts import layout
from e2e.harness import chart
from e2e.harness.api import INCIDENTS, Api, Json
from e2e.harness.commands import run
from e2e.harness.manifests import ROOT, read
from e2e.harness.operator import PROGRAMS
from e2e.harness.pages import Desk
from e2e.harness.waiting import Failure, NotYet, Teller, wait_for
from incident_commander._cli.work import guarded
from incident_commander.api.names import OPERATOR_NAMESPACE, ROLES

STATE = ROOT / "out" / "lifecycle"
"""Files that pass from one step to the next."""
AUDIT_LOG = STATE / "audit" / "events.jsonl"
SETTINGS = (
    "audit.sinks.archive.type=file",
    f"audit.sinks.archive.path=/var/lib/incident-commander/audit/{AUDIT_LOG.name}",
    "audit.volumeClaim=audit",
    # doctor reaches Services through the API server, which cannot proxy to Prometheus on the host.
    f"prometheus.url=http://{layout.NODE_ADDRESS}:{layout.PROMETHEUS_PORT}",
)


@dataclass(frozen=True)
class Context:
    """The argument of a step. ``docs`` runs the manual's command blocks."""

    api: Api
    workload_image: str
    docs: Desk
    log: Teller

    @property
    def checkout(self) -> Path:
        """The working directory of the documented commands."""
        return self.docs.private / "checkout"

    def check(self, holds: bool, claim: str, actual: object = "") -> None:
        """Log a passed check, or raise ``Failure``."""
        if not holds:
            raise Failure(f"check failed: {claim}; found: {actual}")
        self.log(f"✓ {claim}")

    async def run_cli(self, *arguments: str) -> str:
        """Run the current version's CLI and return its output."""
        return (await run(str(PROGRAMS / "incident-commander"), *arguments)).out

    async def run_helm(self, *arguments: str) -> str:
        """Run a Helm command on the release and return its output."""
        return await chart.helm(*arguments, chart.RELEASE, "--namespace", OPERATOR_NAMESPACE)

    async def load_image(self, name: str) -> None:
        """Load an image from buildah's storage into the node."""
        self.log(f"loading {name}")
        await run(str(layout.HERE / "load-image"), name, seconds=300)

    async def read_specs(self, resource: str) -> dict[str, Json]:
        """Return the specs of one of the operator's resources by name."""
        return {item["metadata"]["name"]: item["spec"] for item in await self.api.items(f"{INCIDENTS}/{resource}")}

    async def read_keys(self) -> dict[str, Json]:
        """Return the agents' ``private`` Secret data and ``public`` specs, each by role."""
        secrets = f"/api/v1/namespaces/{OPERATOR_NAMESPACE}/secrets"
        private = {role: (await self.api.get(f"{secrets}/agent-{role}-key"))["data"] for role in ROLES}
        return {"private": private, "public": await self.read_specs("agents")}

    async def create_audit_volume(self) -> None:
        """Create the claim that ``SETTINGS`` refers to."""
        AUDIT_LOG.parent.mkdir(parents=True, exist_ok=True)
        AUDIT_LOG.parent.chmod(0o777)  # fsGroup does not apply to hostPath volumes
        await self.api.apply(read(Path(__file__).with_name("audit-volume.yaml"), {"FOLDER": str(AUDIT_LOG.parent)}))

    async def wait_for_audit_record(self, incident: Json) -> None:
        """Wait until the audit log has the full record of a finished Incident."""

        async def poll() -> None:
            complete_lines = AUDIT_LOG.read_text().split("\n")[:-1] if AUDIT_LOG.exists() else []
            records = [event for event in map(json.loads, complete_lines) if event["type"].endswith(".Record")]
            uid, finished_at = incident["metadata"]["uid"], incident["status"]["finishedAt"]
            if not any(uid in event["id"] and event["time"] == finished_at for event in records):
                raise NotYet(f"{len(records)} other records")

        await wait_for("the Incident's audit record", poll, seconds=90, say=self.log)

    async def check_release(self) -> None:
        """Check that the release is healthy, contains no private key and leaves the hook no permissions."""
        output = await self.run_helm("test", "--logs")
        self.check("Phase:          Succeeded" in output, "helm test succeeds", output)
        text = await self.run_helm("get", "manifest") + await self.run_helm("get", "values", "--all")
        keys = {key for data in (await self.read_keys())["private"].values() for key in data.values()}
        self.check(len(keys) == 6, "six agents have a key each")
        self.check("PRIVATE" not in text and not any(key in text for key in keys), "the release holds no key")
        role = "/apis/rbac.authorization.k8s.io/v1/clusterroles/incident-commander-setup"
        account = f"/api/v1/namespaces/{OPERATOR_NAMESPACE}/serviceaccounts/setup"
        remaining = [path for path in (role, account) if await self.api.find(path)]
        self.check(not remaining, "the hook's identity and permissions are gone", remaining)
        policy = f"/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/{guarded.POLICY}"
        self.check(await self.api.find(policy) is not None, "the admission policy that restricts the hook remains")
