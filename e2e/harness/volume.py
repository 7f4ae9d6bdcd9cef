"""A loop-mounted volume for the local cluster that can fill up and grow.

The file system is real. The suite simulates the CSI external-resizer by watching the claim and updating its status.
"""

import asyncio
import contextlib
from collections.abc import AsyncIterator
from pathlib import Path

from e2e.cluster.parts import layout
from e2e.harness.api import Api
from e2e.harness.commands import run
from e2e.harness.waiting import Teller, meanwhile
from tests.controlplane import debian

FILL = "fallocate -l $(($(stat -f -c '%a*%S' /data) - 20971520)) /data/archive && stat -c %s /data/archive"
"""A script that fills /data up to the last 20 MiB and prints the bytes allocated."""
_POLL_SECONDS = 1
_GIB = 1024**3


def place(namespace: str) -> Path:
    """Return the mount point of a scenario's volume. The backing file is next to it."""
    return layout.STATE / "volumes" / namespace


@contextlib.asynccontextmanager
async def mounted(namespace: str, gibibytes: int) -> AsyncIterator[None]:
    """Mount an empty file system for the duration of the context."""
    folder = place(namespace)
    disk = folder.with_suffix(".disk")
    folder.mkdir(parents=True)
    with disk.open("wb") as file:
        file.truncate(gibibytes * _GIB)
    await asyncio.to_thread(debian.install, ["xfsprogs"])
    # Growing ext4 needs CAP_SYS_RESOURCE, which sandboxed machines lack.
    await run("mkfs.xfs", "-q", str(disk))
    await run("mount", "-o", "loop", str(disk), str(folder))
    try:
        yield
    finally:
        # The pod may still have it open; its loop device goes with the last user.
        await run("umount", "--lazy", str(folder), check=False)
        disk.unlink(missing_ok=True)


@contextlib.asynccontextmanager
async def simulated_resizer(api: Api, namespace: str, claim: str, say: Teller) -> AsyncIterator[None]:
    """Grow the file system whenever the claim asks for more than it has, until the end of the block."""
    async with meanwhile(_resize(api, namespace, claim, say)):
        yield


async def _resize(api: Api, namespace: str, claim: str, say: Teller) -> None:
    path = f"/api/v1/namespaces/{namespace}/persistentvolumeclaims/{claim}"
    while True:
        await asyncio.sleep(_POLL_SECONDS)
        found = await api.find(path)
        if found is None:
            continue
        wanted = found["spec"]["resources"]["requests"]["storage"]
        has = found.get("status", {}).get("capacity", {}).get("storage", wanted)
        if wanted != has:
            await _grow(place(namespace), int(wanted.removesuffix("Gi")))
            capacity = {"capacity": {"storage": wanted}}
            await api.merge(f"/api/v1/persistentvolumes/{found['spec']['volumeName']}", {"spec": capacity})
            await api.merge(f"{path}/status", {"status": capacity})
            say(f"the simulated resizer has grown claim {claim} from {has} to {wanted}")


async def _grow(folder: Path, gibibytes: int) -> None:
    disk = folder.with_suffix(".disk")
    await run("truncate", f"--size={gibibytes * _GIB}", str(disk))
    device = (await run("findmnt", "--noheadings", "--output=SOURCE", str(folder))).out.strip()
    await run("losetup", "--set-capacity", device)
    await run("xfs_growfs", str(folder))
