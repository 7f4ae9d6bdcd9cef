"""The source and the HelmRelease of a file in deploy/flux/, on the cluster."""

import time

from e2e.flux.sources import Source
from e2e.gitops.flux import is_ready
from e2e.harness import chart
from e2e.harness.api import Json, path_of
from e2e.harness.manifests import read
from e2e.harness.waiting import Failure, NotYet, wait_for
from e2e.lifecycle.context import Context
from incident_commander._facts.kube import fields

_TIMEOUT_SECONDS = 420
"""Longer than Flux's own timeout of five minutes, so that a failure has Flux's message."""


class FluxRelease:
    """The shipped objects. Only their URLs and the image differ from the file."""

    def __init__(self, context: Context, source: Source) -> None:
        self._api, self._log = context.api, context.log
        self._source, self._release = read(source.manifest)
        self._namespace = self._release["metadata"]["namespace"]
        self._source["spec"]["url"] = source.url
        repository, _, tag = chart.IMAGE.rpartition(":")
        self._release["spec"]["values"]["image"] = {"repository": repository, "tag": tag}
        self._release["spec"]["values"]["prometheus"]["url"] = chart.PROMETHEUS

    async def create(self) -> None:
        """Apply the objects, and Flux's namespace."""
        namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self._namespace}}
        await self._api.apply([namespace, self._source, self._release])

    async def fetch_source(self) -> None:
        """Fetch the source before its interval ends, like `flux reconcile source`."""
        await self._request_reconcile(self._source)

    async def enable_drift_correction(self) -> None:
        """Set the mode as the install guide describes."""
        self._release["spec"]["driftDetection"]["mode"] = "enabled"
        await self._api.apply([self._release])

    async def reconcile(self) -> Json:
        """Reconcile the HelmRelease, like `flux reconcile helmrelease`, and return its status."""
        request = await self._request_reconcile(self._release)
        return await self._wait_until_ready("a reconciliation", "lastHandledReconcileAt", request)

    async def wait_for_version(self, version: str) -> Json:
        """Return the HelmRelease's status once the chart version is deployed. A failed attempt fails immediately."""
        return await self._wait_until_ready(f"chart {version}", "lastAttemptedRevision", version)

    async def list_drift_events(self) -> list[str]:
        """Return the message of each DriftDetected event."""
        uid = (await self._api.get(path_of(self._release)))["metadata"]["uid"]
        selector = f"involvedObject.uid={uid},reason=DriftDetected"
        events = await self._api.items(f"/api/v1/namespaces/{self._namespace}/events", fieldSelector=selector)
        return [event["message"] for event in events]

    async def delete(self) -> None:
        """Delete the objects in the file's order, and wait for their finalizers and those of any HelmChart."""
        paths = [path_of(self._source), path_of(self._release)]
        for path in paths:
            await self._api.delete(path)

        async def poll() -> None:
            remaining = [obj for path in paths if (obj := await self._api.find(path))]
            remaining += await self._api.items(f"/apis/{self._source['apiVersion']}/helmcharts")
            if remaining:
                raise NotYet("; ".join(map(_describe, remaining)))

        await wait_for("Flux to uninstall the chart", poll, seconds=_TIMEOUT_SECONDS, say=self._log)

    async def _request_reconcile(self, obj: Json) -> str:
        request = str(time.time())
        obj["metadata"]["annotations"] = {"reconcile.fluxcd.io/requestedAt": request}
        await self._api.apply([obj])
        return request

    async def _wait_until_ready(self, description: str, status_field: str, expected: str) -> Json:
        async def poll() -> Json:
            live = await self._api.get(path_of(self._release))
            status: Json = live.get("status", {})
            if status.get("failures"):
                raise Failure(_describe(live))
            if not is_ready(live) or status.get(status_field) != expected:
                raise NotYet(f"{_describe(live)}; {_describe(await self._api.get(path_of(self._source)))}")
            return status

        return await wait_for(description, poll, seconds=_TIMEOUT_SECONDS, say=self._log)


def _describe(obj: Json) -> str:
    messages = [c["message"] for c in fields.items(obj, "status", "conditions") if c["type"] == "Ready"]
    return f"{obj['kind']}: {messages[0] if messages else 'no status'}"
