"""Persistent volumes: provisioning, online expansion, disk usage and the kubelet's volume metrics."""

from collections import defaultdict
from collections.abc import Iterator

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander.api.kinds import PERSISTENT_VOLUME_CLAIM, STORAGE_CLASS
from incident_rehearsal._simulator.objects import dig, kube_time, name_of, namespace_of, uid_of
from incident_rehearsal._simulator.prometheus.tsdb import Scraped
from incident_rehearsal._simulator.world import World

_INTERVAL_SECONDS, _FILLING_SECONDS = 15.0, 3600.0


class Volumes:
    """Adds a storage driver to a world. It serves every claim whose StorageClass exists."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._store = world.api.store
        self.used_bytes: defaultdict[str, float] = defaultdict(float)
        """Disk usage by the claim's UID."""
        world.prometheus.exporters["volumes"] = self._scrape
        world.clock.every(_INTERVAL_SECONDS, self._advance)

    def _advance(self) -> None:
        """Simulate one interval: bind and expand claims, add the containers' writes, and fail those that do not fit."""
        for claim in self._store.scan(PERSISTENT_VOLUME_CLAIM):
            self._provision(claim)
        for pod, container in self._world.kubelet.running():
            container.is_disk_full = container.is_disk_filling = False
            for path, claim in self._iter_mounts(pod, container.spec):
                rate = container.behaviour.written_bytes_per_second
                needed = self.used_bytes[uid_of(claim)] + rate * _INTERVAL_SECONDS
                container.is_disk_filling |= needed + rate * _FILLING_SECONDS > _get_capacity(claim)
                self.used_bytes[uid_of(claim)] = min(needed, _get_capacity(claim))
                if needed > _get_capacity(claim):
                    container.is_disk_full = True
                    now = kube_time(self._world.clock.now())
                    container.write_log(
                        f"{now} ERROR write {path}/segment.log: no space left on device",
                        lasts_seconds=_INTERVAL_SECONDS,
                    )

    def _provision(self, claim: Object) -> None:
        """Bind a claim at its requested size, or resize a bound one if its StorageClass allows expansion."""
        storage_class = self._store.get(STORAGE_CLASS, None, fields.text(claim, "spec", "storageClassName"))
        requested, capacity = dig(claim, "spec", "resources", "requests"), dig(claim, "status", "capacity")
        if storage_class and requested != capacity and (not capacity or storage_class.get("allowVolumeExpansion")):
            self._world.api.change_status(PERSISTENT_VOLUME_CLAIM, claim, {"phase": "Bound", "capacity": requested})

    def _iter_mounts(self, pod: Object, container: Object) -> Iterator[tuple[str, Object]]:
        """Yield the mount path and claim of each of the container's persistent volumes."""
        paths = {mount["name"]: mount["mountPath"] for mount in container.get("volumeMounts") or []}
        for volume in pod["spec"].get("volumes") or []:
            name = fields.text(volume, "persistentVolumeClaim", "claimName")
            if volume["name"] in paths and (claim := self._store.get(PERSISTENT_VOLUME_CLAIM, namespace_of(pod), name)):
                yield paths[volume["name"]], claim

    def _scrape(self) -> Iterator[Scraped]:
        for claim in self._store.scan(PERSISTENT_VOLUME_CLAIM):
            if capacity := _get_capacity(claim):
                labels = {"namespace": namespace_of(claim) or "", "persistentvolumeclaim": name_of(claim)}
                yield "kubelet_volume_stats_capacity_bytes", labels, capacity
                yield "kubelet_volume_stats_available_bytes", labels, capacity - self.used_bytes[uid_of(claim)]
                yield "kubelet_volume_stats_used_bytes", labels, self.used_bytes[uid_of(claim)]


def _get_capacity(claim: Object) -> float:
    return float(fields.quantity(claim, "status", "capacity", "storage") or 0)
