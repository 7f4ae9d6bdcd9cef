"""Makes the fixture of a disk that is too slow for what is written: a volume with a quota, as clouds have them.

``python -m e2e.captures.disks``, as root on Linux with cgroups v1, ``e2e/cluster/binaries prometheus``
and Debian's redis-server and prometheus-node-exporter. The machine's own disk has next to nothing to do.
"""

import contextlib
import os
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

from e2e.captures.recorded_cluster import Cluster
from e2e.captures.recorded_programs import disk, measure_nodes, record_alone, run, settled
from tests.realnode.node import NAME

_QUOTA = 128 * 1024
"""Bytes per second."""
_GROUP = Path("/sys/fs/cgroup/blkio/incident-commander-node")
_BEFORE, _AFTER = 100, 150


def disk_busy(cluster: Cluster) -> None:
    """An import writes more into a cache than the cache's volume takes."""
    folder = disk(cluster, "carts")
    with _quota(cluster, folder) as device:
        only = ["--collector.diskstats.device-exclude=", f"--collector.diskstats.device-include={device}"]
        measure_nodes(cluster, "--collector.diskstats", *only)
        volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "carts"}}]
        keeping = ["redis-server", "--dir", "/data", "--appendonly", "yes", "--save", "", "--protected-mode", "no"]
        run(
            cluster,
            "cache",
            keeping,
            port=6379,
            image="docker.io/library/redis:7.0.15",
            pod={"volumes": volumes},
            volumeMounts=[{"name": "data", "mountPath": "/data"}],
            readinessProbe={"tcpSocket": {"port": 6379}, "periodSeconds": 2},
        )
        cluster.rolled_out("cache", 1)
        where = [{"name": "REDIS_HOST", "value": "cache"}]
        run(cluster, "shop", ["python3", "/app/carts.py"], port=0, env=where)
        settled(cluster, "shop", seconds=_BEFORE)
        run(cluster, "import", ["python3", "/app/carts.py", "--size", "4000", "--pause", "0.01"], port=0, env=where)
        settled(cluster, "import", seconds=_AFTER)


DISKS: dict[str, tuple[Callable[[Cluster], None], str]] = {"disk-busy": (disk_busy, "DiskSaturated")}
"""By name of the fixture, how it is made and the cause that it has."""


@contextlib.contextmanager
def _quota(cluster: Cluster, folder: Path) -> Iterator[str]:
    """The folder is a disk of its own, which takes only so much from containers. Gives the name of its device."""
    image = cluster.plane.folder / "disk"
    with image.open("wb") as file:
        file.truncate(256 * 1024 * 1024)
    # Without a journal, whoever waits for the disk writes himself: it is his quota that counts.
    subprocess.run(["mkfs.ext4", "-q", "-O", "^has_journal", str(image)], check=True)
    attach = ["losetup", "--find", "--show", "--direct-io=on", str(image)]
    device = subprocess.run(attach, capture_output=True, text=True, check=True).stdout.strip()
    subprocess.run(["mount", device, str(folder)], check=True)
    subprocess.run(["losetup", "--detach", device], check=True)  # as soon as nobody uses it any more
    _GROUP.mkdir()
    (_GROUP / "blkio.throttle.write_bps_device").write_text(f"{_behind(image)} {_QUOTA}")
    (_GROUP / "cgroup.procs").write_text((cluster.plane.folder / NAME / "runtime.pid").read_text())
    try:
        yield Path(device).name
    finally:
        for process in (_GROUP / "cgroup.procs").read_text().split():
            with contextlib.suppress(OSError):
                (_GROUP.parent / "cgroup.procs").write_text(process)
        _GROUP.rmdir()


def _behind(file: Path) -> str:
    """The numbers of the disk that a file is on."""
    numbers = file.stat().st_dev
    device = Path(f"/sys/dev/block/{os.major(numbers)}:{os.minor(numbers)}").resolve()
    disk = device.parent if (device / "partition").exists() else device
    return (disk / "dev").read_text().strip()


if __name__ == "__main__":
    sys.exit(record_alone({name: made for name, (made, _) in DISKS.items()}, measured=True))
