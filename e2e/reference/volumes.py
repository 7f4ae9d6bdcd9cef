"""Provisions a host directory for each claim of the StorageClass `reference`."""

import asyncio

from e2e.cluster.parts.layout import STATE
from e2e.harness.api import Api, Json
from e2e.harness.cluster import MARK

_CLASS: Json = {
    "apiVersion": "storage.k8s.io/v1",
    "kind": "StorageClass",
    "metadata": {"name": "reference", "labels": MARK},
    "provisioner": "incidentcommander.io/host-directory",
}


async def provision(api: Api) -> None:
    """Bind pending claims until cancelled."""
    await api.apply([_CLASS])
    while True:
        for claim in await api.items("/api/v1/persistentvolumeclaims"):
            if claim["spec"].get("storageClassName") == "reference" and not claim["spec"].get("volumeName"):
                await api.apply([_create_volume(claim)])
        await asyncio.sleep(4)


def _create_volume(claim: Json) -> Json:
    name = f"pvc-{claim['metadata']['uid']}"
    folder = STATE / "volumes" / name
    folder.mkdir(parents=True, exist_ok=True)
    folder.chmod(0o777)
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": name, "labels": MARK},
        "spec": {
            "storageClassName": "reference",
            "accessModes": claim["spec"]["accessModes"],
            "capacity": claim["spec"]["resources"]["requests"],
            "claimRef": {key: claim["metadata"][key] for key in ("namespace", "name", "uid")},
            "hostPath": {"path": str(folder)},
        },
    }
