"""Runs one case in its own namespace: two generations of pods under load, and a responder."""

import asyncio
import json
import shutil
import time
from dataclasses import asdict, dataclass
from pathlib import Path

from e2e.cluster.parts import layout
from e2e.harness.api import Json
from e2e.harness.commands import Ran, run
from e2e.harness.people import grant
from e2e.harness.suite import build_namespace
from e2e.harness.waiting import Failure, NotYet, meanwhile, wait_for
from e2e.prevention.case import Case
from e2e.prevention.load import Client
from e2e.prevention.record import Record, find_offer
from e2e.prevention.stack import Stack
from e2e.reference.application import ERRORS, is_rolled_out, list_writes

_ROLLOUT_SECONDS, _ROLLOUT_POLL_SECONDS = 300, 3
_SERVICE_SYNC_SECONDS = 3
"""The time for kube-proxy to route to pods that have just become ready."""
_APPROVAL_RETRY_SECONDS = 10


@dataclass(frozen=True)
class Timing:
    """The seconds for which the first generation is Ready, and for which the second is watched."""

    history: float
    watch: float


class Trial:
    def __init__(self, stack: Stack, case: Case, namespace: str, folder: Path) -> None:
        self.case, self.namespace, self.record = case, namespace, Record(namespace)
        self.history_ended = asyncio.Event()
        """Set once the first generation's pods are gone, or the trial has failed."""
        self._stack, self._folder, self._say = stack, folder, stack.say.named(case.name)
        self._versions: dict[str, str] = {}
        self._offers: dict[str, str] = {}
        self._offered = asyncio.Event()
        folder.mkdir()

    async def run(self, timing: Timing) -> None:
        """Run both generations. An error is recorded, so that it does not affect the other cases."""
        try:
            client = await self._deploy()
            async with meanwhile(client.send_requests()), meanwhile(self._approve_offers()):
                await asyncio.sleep(timing.history)
                await self._start_second_generation(client)
                await asyncio.sleep(self.record.started_at + timing.watch - time.time())
        except ERRORS as error:
            self.record.error = str(error) or type(error).__name__
            self._say(f"ERROR: {self.record.error}")
        finally:
            self.record.ended_at = time.time()
            self.history_ended.set()

    async def _deploy(self) -> Client:
        api, load = self._stack.api, self.case.spec.load
        await api.apply([build_namespace(self.namespace)])
        if self._stack.people is not None:
            await grant(api, [self.namespace])
        await self._run_script('kubectl apply --namespace "$NAMESPACE" --filename manifests.yaml')
        await self._wait_for_rollout()
        self._say(f"the first generation is ready in {self.namespace}")
        await asyncio.sleep(_SERVICE_SYNC_SECONDS)
        service = await api.get(f"/api/v1/namespaces/{self.namespace}/services/app")
        return Client(f"http://{service['spec']['clusterIP']}{load.path}", load.per_second, self.record)

    async def _start_second_generation(self, client: Client) -> None:
        self.record.started_at = time.time()
        client.per_second = self.case.spec.load.next_per_second or client.per_second
        await self._run_script("bash -e next.sh")
        await self._wait_for_rollout()
        self.record.rolled_out_at = time.time()
        self.history_ended.set()
        self._say(f"the second generation took over in {time.time() - self.record.started_at:.0f} s")

    async def _run_script(self, script: str, *, check: bool = True) -> Ran:
        environment = {"NAMESPACE": self.namespace, "CASE": str(self.case.folder)}
        return await run("sh", "-ec", f'cd "$CASE"; {script}', env=environment, seconds=_ROLLOUT_SECONDS, check=check)

    async def _wait_for_rollout(self) -> None:
        api, namespace = self._stack.api, self.namespace

        async def check() -> None:
            for resource in ("deployments", "statefulsets"):
                for workload in await api.items(f"/apis/apps/v1/namespaces/{namespace}/{resource}"):
                    is_observed = workload["status"].get("observedGeneration") == workload["metadata"]["generation"]
                    if not is_observed or not is_rolled_out(workload):
                        raise NotYet(f"{resource}/{workload['metadata']['name']} is not ready")
            for pod in await api.items(f"/api/v1/namespaces/{namespace}/pods"):
                if "deletionTimestamp" in pod["metadata"]:
                    raise NotYet(f"{pod['metadata']['name']} is terminating")

        await wait_for("the rollout", check, seconds=_ROLLOUT_SECONDS, say=self._say, every=_ROLLOUT_POLL_SECONDS)

    def observe(self, pods: list[Json], incidents: list[Json]) -> None:
        """Record the namespace's current pods and Incidents, and pass the offers to the responder."""
        for pod in pods:
            if self._save_version("pods.jsonl", pod):
                self.record.add_pod(pod)
        for incident in incidents:
            if self._save_version("incidents.jsonl", incident):
                self.record.add_incident(incident)
        self._offers = {digest: item["metadata"]["name"] for item in incidents if (digest := find_offer(item))}
        if self._offers and not self.case.spec.healthy:
            self._offered.set()

    def _save_version(self, file: str, item: Json) -> bool:
        """Append the object to the file and return True, unless this version is already there."""
        uid, version = item["metadata"]["uid"], item["metadata"]["resourceVersion"]
        if self._versions.get(uid) == version:
            return False
        self._versions[uid] = version
        with (self._folder / file).open("a") as lines:
            print(json.dumps({"seenAt": time.time(), "object": item}), file=lines)
        return True

    async def _approve_offers(self) -> None:
        people, approvals = self._stack.people, self.record.approvals
        while people is not None:
            await self._offered.wait()
            self._offered.clear()
            for digest, name in self._offers.items():
                if approvals.get(digest) == "":
                    continue
                arguments = ("approve", name, "--namespace", self.namespace, "--digest", digest, "--yes")
                try:
                    await people.kubectl_incident(*arguments, kubeconfig=people.approver)
                except Failure as error:
                    approvals[digest] = str(error)
                    await asyncio.sleep(_APPROVAL_RETRY_SECONDS)
                else:
                    approvals[digest] = ""
                    self._say(f"approved {self.record.offers[digest]}")

    async def save(self) -> None:
        """Add the operator's writes to the record, and save it with the events and the remaining pods' logs."""
        record = self.record
        writes = await list_writes(self._stack.audit, [self.namespace], origin=0)
        record.writes = [(at, target) for at, target in writes if at <= record.ended_at]
        (self._folder / "record.json").write_text(json.dumps(asdict(record), indent=1))
        state = await self._run_script('kubectl get pods,events --namespace "$NAMESPACE"', check=False)
        (self._folder / "pods.txt").write_text(state.said)
        for logs in layout.POD_LOG_FOLDER.glob(f"{self.namespace}_*"):
            shutil.copytree(logs, self._folder / "logs" / logs.name)
