"""Find the network file servers behind pod volumes."""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import list_claims
from incident_commander._facts.logs.addresses import Address
from incident_commander.api import kinds


def find_server(case: Case, pod: Object, volume: Object) -> str:
    """Return the file server address of a pod's inline or PVC volume, or an empty string."""
    claim = fields.text(volume, "persistentVolumeClaim", "claimName")
    pvc = case.find(kinds.PERSISTENT_VOLUME_CLAIM, fields.namespace(pod), claim) if claim else None
    bound = case.find(kinds.PERSISTENT_VOLUME, "", fields.text(pvc, "spec", "volumeName")) if pvc else None
    return fields.text(volume, "nfs", "server") or server_of_volume(bound)


def server_of_volume(bound: Object | None) -> str:
    """Return the NFS or CSI server address of a PersistentVolume, or an empty string."""
    return fields.text(bound, "spec", "nfs", "server") or fields.text(
        bound, "spec", "csi", "volumeAttributes", "server"
    )


def file_servers(case: Case, workload: Workload) -> Iterator[Object]:
    """Yield the Services that the workload's volumes are mounted from."""
    for pod in workload.active_pods[:1]:
        for volume in fields.items(pod, "spec", "volumes"):
            if server := find_server(case, pod, volume):
                service = case.service_at(Address(server, None), workload.namespace)
                if service is not None:
                    yield service


_SHARES = re.compile(
    r"azure-?file|file\.csi\.azure|\befs\b|\bnfs|\bsmb\b|\bcifs\b|filestore|cephfs|glusterfs", re.IGNORECASE
)
"""Drivers and provisioners of network file systems."""


def network_share(case: Case, pod: Object) -> str:
    """Return the driver of a network file system that the pod mounts, if any. File locks are unreliable there."""
    for claim in list_claims(pod):
        pvc = case.find(kinds.PERSISTENT_VOLUME_CLAIM, fields.namespace(pod), claim)
        bound = case.find(kinds.PERSISTENT_VOLUME, "", fields.text(pvc, "spec", "volumeName"))
        storage_class = case.find(kinds.STORAGE_CLASS, "", fields.text(pvc, "spec", "storageClassName"))
        names = fields.text(bound, "spec", "csi", "driver"), fields.text(storage_class, "provisioner")
        driver = next((name for name in names if _SHARES.search(name)), "")
        if driver or fields.mapping(bound, "spec", "nfs"):
            return driver or "NFS"
    return ""
