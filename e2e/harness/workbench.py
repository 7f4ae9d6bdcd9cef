"""Creates, changes and reads a scenario's Kubernetes objects."""

import json
import tempfile
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path

import yaml

from e2e.harness.api import Api, Json, deployment
from e2e.harness.commands import run
from e2e.harness.manifests import read
from e2e.harness.scenario import Scenario
from e2e.harness.waiting import NotYet, SetupTimeout, Teller, WaitTimeout, wait_for

READY_SECONDS = 150
_AGED_SECONDS = 50
"""The diagnosis treats younger containers as still starting."""
_BOOKKEEPING = ("deployment.kubernetes.io/revision", "kubectl.kubernetes.io/last-applied-configuration")
"""Annotations that Kubernetes itself keeps on a Deployment."""


@dataclass(frozen=True)
class Snapshot:
    """The user-managed fields of a Deployment."""

    uid: str
    generation: int
    wanted: str
    """spec, labels and annotations as canonical JSON text."""
    writers: frozenset[str]
    """Field managers."""


@dataclass
class Workbench:
    """A scenario's access to the cluster. Every wait has a deadline and logs its progress."""

    scenario: Scenario
    api: Api
    variables: Mapping[str, str]
    say: Teller
    in_setup: bool = field(default=True, init=False)
    """True until the scenario injects a fault, looks for an Incident or asserts something."""

    @property
    def namespace(self) -> str:
        """The scenario's namespace."""
        return self.variables["NAMESPACE"]

    async def kubectl(self, *arguments: str) -> None:
        """Run kubectl as the administrator in the scenario's namespace."""
        await run("kubectl", "--namespace", self.namespace, *arguments)

    # Set-up

    async def add(self, file: str) -> None:
        """Apply another file of the scenario's folder."""
        await self.api.apply(read(self.scenario.folder / file, self.variables))

    async def available(self, name: str) -> None:
        """Wait until a Deployment's rollout is complete and available."""

        async def ask() -> None:
            found = await self.api.get(deployment(self.namespace, name))
            spec, status = found["spec"], found.get("status", {})
            counts = [status.get(key, 0) for key in ("replicas", "updatedReplicas", "availableReplicas")]
            if status.get("observedGeneration") != found["metadata"]["generation"] or set(counts) != {spec["replicas"]}:
                raise NotYet(f"{counts[2]} of {spec['replicas']} available, {counts[1]} updated")

        await self._wait_for_start(f"deployment/{name} to be available", ask, READY_SECONDS)

    async def aged(self, name: str) -> None:
        """Wait until the containers of a Deployment's pods have run for long enough to be no longer starting."""

        async def ask() -> None:
            starts = [s["state"]["running"]["startedAt"] for p in await self.pods(name) for s in _containers(p)]
            age = (datetime.now(UTC) - max(datetime.fromisoformat(at) for at in starts)).total_seconds()
            if age < _AGED_SECONDS:
                raise NotYet(f"the youngest is {age:.0f} s old")

        await self._wait_for_start(f"the pods of {name} to be older", ask, READY_SECONDS + _AGED_SECONDS)

    async def ready(self, path: str) -> None:
        """Wait until the object of that path, a Node or a Pod, has the condition Ready."""

        async def ask() -> None:
            conditions = (await self.api.get(path)).get("status", {}).get("conditions") or []
            ready = next((c["status"] for c in conditions if c["type"] == "Ready"), "not reported")
            if ready != "True":
                raise NotYet(f"Ready is {ready}")

        await self._wait_for_start(f"{path.rsplit('/', 1)[1]} to be Ready", ask, READY_SECONDS)

    async def _wait_for_start(self, what: str, poll: Callable[[], Awaitable[None]], seconds: float) -> None:
        """Wait for a workload or node. After set-up the same wait is an assertion that it recovered."""
        try:
            await wait_for(what, poll, seconds=seconds, say=self.say)
        except WaitTimeout as timeout:
            if self.in_setup:
                raise SetupTimeout(f"set-up timed out: {timeout}") from timeout
            raise

    # Fault injection

    async def roll_out(self, name: str, **container: object) -> None:
        """Roll out a change to the Deployment's only container."""
        merge = {"spec": {"template": {"spec": {"containers": [{"name": name, **container}]}}}}
        await self.api.merge(deployment(self.namespace, name), merge)
        self.broken(f"rolled out {json.dumps(container)}")

    async def change(self, path: str, merge: Json) -> None:
        """Inject a fault by patching the object at an API path."""
        await self.api.merge(path, merge)
        self.broken(f"{path.rsplit('/', 1)[1]}: {json.dumps(merge)}")

    async def create(self, file: str) -> None:
        """Inject a fault by applying a file from the scenario's directory."""
        await self.api.apply(read(self.scenario.folder / file, self.variables))
        self.broken(f"applied {file}")

    async def execute(self, name: str, script: str) -> str:
        """Run a script in a Deployment's container, or in ``pod/NAME``, and return its output."""
        where = name if "/" in name else f"deployment/{name}"
        ran = await run("kubectl", "--namespace", self.namespace, "exec", where, "--", "sh", "-c", script)
        self.broken(f"in {name}: {script}")
        return ran.out.strip()

    async def run_cron_job(self, cron_job: str, *names: str) -> None:
        """Run a CronJob now, as its schedule would, once for each name, and wait until those Jobs have failed."""
        path = f"/apis/batch/v1/namespaces/{self.namespace}"
        origin = await self.api.get(f"{path}/cronjobs/{cron_job}")
        owner = {"apiVersion": "batch/v1", "kind": "CronJob", "name": cron_job, "uid": origin["metadata"]["uid"]}
        meta = {
            "namespace": self.namespace,
            "ownerReferences": [{**owner, "controller": True, "blockOwnerDeletion": True}],
        }
        spec = origin["spec"]["jobTemplate"]["spec"]
        await self.api.apply(
            [{"apiVersion": "batch/v1", "kind": "Job", "metadata": {**meta, "name": n}, "spec": spec} for n in names]
        )

        async def failed() -> None:
            jobs = [await self.api.get(f"{path}/jobs/{name}") for name in names]
            if running := [job["metadata"]["name"] for job in jobs if not job["status"].get("failed")]:
                raise NotYet(f"{', '.join(running)} runs")

        await wait_for(f"Jobs of {cron_job} to fail", failed, seconds=READY_SECONDS, say=self.say)
        self.broken(f"{', '.join(names)} of cronjob/{cron_job} failed")

    async def delete(self, name: str) -> None:
        """Delete a Deployment."""
        await self.api.delete(deployment(self.namespace, name))
        self.say(f"deleted deployment/{name}")

    async def settle(self, path: str, merge: Json) -> None:
        """Patch a Deployment during set-up and wait for its rollout."""
        await self.api.merge(path, merge)
        await self.available(path.rsplit("/", 1)[1])

    def broken(self, how: str) -> None:
        """Log the injected fault and end the set-up phase."""
        self.in_setup = False
        self.say(how)

    async def kustomize(self, path: str, patches: str) -> None:
        """Apply Kustomize patches to a Deployment, as a GitOps controller would."""
        found = await self.api.get(path)
        kept = ("name", "namespace", "labels", "annotations")
        meta = {key: value for key, value in found["metadata"].items() if key in kept}
        base = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": meta, "spec": found["spec"]}
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "base.yaml").write_text(yaml.safe_dump(base))
            kustomization = {"resources": ["base.yaml"], **yaml.safe_load(patches)}
            Path(folder, "kustomization.yaml").write_text(yaml.safe_dump(kustomization))
            made = (await run("kubectl", "kustomize", folder)).out
        await run("kubectl", "replace", "--filename=-", stdin=made)
        self.say(f"applied the patches to {meta['name']}")

    # Queries

    async def snapshot(self, name: str) -> Snapshot:
        """Take a snapshot of a Deployment."""
        found = await self.api.get(deployment(self.namespace, name))
        meta = found["metadata"]
        annotations = {k: v for k, v in (meta.get("annotations") or {}).items() if k not in _BOOKKEEPING}
        wanted = {"spec": found["spec"], "labels": meta.get("labels") or {}, "annotations": annotations}
        writers = frozenset(entry.get("manager", "") for entry in meta.get("managedFields") or [])
        return Snapshot(meta["uid"], meta["generation"], json.dumps(wanted, sort_keys=True), writers)

    async def pods(self, app: str) -> list[Json]:
        """List the non-terminating pods labelled app=NAME, sorted by name."""
        found = await self.api.items(f"/api/v1/namespaces/{self.namespace}/pods", labelSelector=f"app={app}")
        living = [pod for pod in found if "deletionTimestamp" not in pod["metadata"]]
        return sorted(living, key=lambda pod: str(pod["metadata"]["name"]))

    async def endpoints(self, service: str) -> set[str]:
        """Return the names of a Service's ready pods."""
        slices = await self.api.items(
            f"/apis/discovery.k8s.io/v1/namespaces/{self.namespace}/endpointslices",
            labelSelector=f"kubernetes.io/service-name={service}",
        )
        found = [endpoint for part in slices for endpoint in part.get("endpoints") or []]
        return {e["targetRef"]["name"] for e in found if e.get("conditions", {}).get("ready")}

    async def cordoned(self, path: str) -> bool:
        """Return True if the node is cordoned."""
        return bool((await self.api.get(path))["spec"].get("unschedulable"))


def _containers(pod: Json) -> list[Json]:
    return [s for s in pod["status"].get("containerStatuses", []) if "running" in s.get("state", {})]
