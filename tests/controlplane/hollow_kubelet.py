"""A hollow node: binds Pods and writes the status that a kubelet would. No container ever runs. Simulation.

What a Pod's container does is read from its image: a tag ``missing`` cannot be pulled, a tag ``crash`` keeps
crashing, a tag ``oom`` is OOM-killed, anything else runs and is ready. The key ``IMAGE_TAG`` of a Secret in
``envFrom`` replaces the tag.
Conditions, reasons and messages are those of a real kubelet.
Where a real scheduler places the Pods (`binds=False`), it plays the kubelets of whatever nodes there are.
"""

import base64
import http.client
import threading
import time
from contextlib import ExitStack, suppress
from datetime import UTC, datetime
from types import TracebackType
from typing import Any, Self

from tests.controlplane.empty_logs import serve_empty_logs
from tests.controlplane.server import ApiError, ControlPlane

NODE = "hollow-node"
_RESTARTED = (ApiError, OSError, http.client.HTTPException)
"""What is raised when the API server goes away before, between or within answers."""
_MERGE = "application/merge-patch+json"
_HEARTBEAT_SECONDS = 10.0


class HollowKubelet:
    """Polls Pods in a thread of its own; use it as a context manager.

    ``only_unbound`` makes a poll cheap among thousands of Pods. Its Pods then need a grace period of 0 to be deleted.
    """

    def __init__(
        self,
        control_plane: ControlPlane,
        *,
        period_seconds: float = 0.2,
        binds: bool = True,
        only_unbound: bool = False,
    ) -> None:
        self._pods_path = "/api/v1/pods?fieldSelector=spec.nodeName=" if only_unbound else "/api/v1/pods"
        self._api = control_plane
        self._binds = binds
        self._period = period_seconds
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, name="hollow-kubelet", daemon=True)
        self._done: set[str] = set()
        self._beaten = 0.0
        self._servers = ExitStack()

    def __enter__(self) -> Self:
        if self._binds:
            self._register()
        self._thread.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        self._stop.set()
        self._thread.join()
        self._servers.close()

    def _register(self) -> None:
        capacity = {"cpu": "64", "memory": "256Gi", "pods": "1000"}
        try:
            self._api.request(
                "POST", "/api/v1/nodes", {"metadata": {"name": NODE, "labels": {"kubernetes.io/os": "linux"}}}
            )
        except ApiError as error:
            if error.reason != "AlreadyExists":
                raise
        endpoint = {
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": self._servers.enter_context(serve_empty_logs())}},
        }
        self._beat({"capacity": capacity, "allocatable": capacity, **endpoint})
        self._api.request("PATCH", f"/api/v1/nodes/{NODE}", {"spec": {"taints": []}}, _MERGE)

    def _beat(self, status: dict[str, Any]) -> None:
        """Without heartbeats the node controller calls the node lost after 50 s, and its Pods not ready."""
        ready = {"type": "Ready", "status": "True", "reason": "KubeletReady", "lastHeartbeatTime": _now()}
        body = {"status": {**status, "conditions": [ready]}}
        self._api.request("PATCH", f"/api/v1/nodes/{NODE}/status", body, _MERGE)
        self._beaten = time.monotonic()

    def _run(self) -> None:
        while not self._stop.wait(self._period):
            try:
                if self._binds and time.monotonic() - self._beaten > _HEARTBEAT_SECONDS:
                    self._beat({})
                pods = self._api.request("GET", self._pods_path)["items"]
            except _RESTARTED:
                continue  # the next poll finds it again
            for pod in pods:
                try:
                    self._look_after(pod)
                except _RESTARTED:
                    continue

    def _look_after(self, pod: dict[str, Any]) -> None:
        meta = pod["metadata"]
        path = f"/api/v1/namespaces/{meta['namespace']}/pods/{meta['name']}"
        if meta.get("deletionTimestamp"):
            self._api.request("DELETE", path, {"gracePeriodSeconds": 0})
            return
        if meta["uid"] in self._done:
            return
        if not pod["spec"].get("nodeName"):
            if not self._binds:
                return
            binding = {"metadata": {"name": meta["name"]}, "target": {"kind": "Node", "name": NODE}}
            self._api.request("POST", f"{path}/binding", binding)
        self._api.request("PATCH", f"{path}/status", {"status": pod_status(pod, self._read_tag(pod))}, _MERGE)
        self._done.add(meta["uid"])

    def _read_tag(self, pod: dict[str, Any]) -> str:
        sources = (source for container in pod["spec"]["containers"] for source in container.get("envFrom", ()))
        for name in (source["secretRef"]["name"] for source in sources if "secretRef" in source):
            with suppress(ApiError):
                secret = self._api.request("GET", f"/api/v1/namespaces/{pod['metadata']['namespace']}/secrets/{name}")
                if tag := secret.get("data", {}).get("IMAGE_TAG"):
                    return base64.b64decode(tag).decode()
        return ""


def pod_status(pod: dict[str, Any], tag: str = "") -> dict[str, Any]:
    """``tag``: as if the images of its containers had this one."""
    containers = [_container(c, tag) for c in pod["spec"]["containers"]]
    ready = all(c["ready"] for c in containers)
    condition = {"lastTransitionTime": _now()}
    not_ready = {} if ready else {"reason": "ContainersNotReady", "message": "containers with unready status"}
    return {
        "phase": "Running" if all("waiting" not in c["state"] or c["restartCount"] for c in containers) else "Pending",
        "startTime": _now(),
        "podIP": "10.0.0.1",
        "conditions": [
            {"type": "PodScheduled", "status": "True", **condition},
            {"type": "Initialized", "status": "True", **condition},
            {"type": "ContainersReady", "status": str(ready), **condition, **not_ready},
            {"type": "Ready", "status": str(ready), **condition, **not_ready},
        ],
        "containerStatuses": containers,
    }


def _container(container: dict[str, Any], tag: str) -> dict[str, Any]:
    image = container["image"]
    tag = tag or image.rpartition(":")[2]
    status: dict[str, Any] = {"name": container["name"], "image": image, "imageID": "", "restartCount": 0}
    if tag == "missing":
        message = (
            f'Back-off pulling image "{image}": ErrImagePull: rpc error: code = NotFound desc = failed to pull and '
            f'unpack image "{image}": failed to resolve reference "{image}": {image}: not found'
        )
        waiting = {"reason": "ImagePullBackOff", "message": message}
        return status | {"ready": False, "started": False, "state": {"waiting": waiting}}
    if tag in ("crash", "oom"):
        code, reason = (1, "Error") if tag == "crash" else (137, "OOMKilled")
        ended = {"exitCode": code, "reason": reason, "startedAt": _now(), "finishedAt": _now()}
        waiting = {
            "reason": "CrashLoopBackOff",
            "message": f"back-off 40s restarting failed container={container['name']}",
        }
        crashed = {"restartCount": 4, "state": {"waiting": waiting}, "lastState": {"terminated": ended}}
        return status | {"ready": False, "started": False} | crashed
    return status | {"ready": True, "started": True, "state": {"running": {"startedAt": _now()}}}


def _now() -> str:
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
