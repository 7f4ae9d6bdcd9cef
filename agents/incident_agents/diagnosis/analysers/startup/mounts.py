"""A pod has a node, but a volume of it cannot be attached or mounted there."""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import timedelta

from incident_agents.diagnosis.analysers.custom import tools
from incident_agents.diagnosis.analysers.startup.startup import waits_for_start
from incident_agents.diagnosis.case import Case, claim_of, grouped
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_object, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.known_errors import advice_about
from incident_agents.diagnosis.symptoms.platform_failures import Failure, recognised
from incident_agents.diagnosis.topology.controllers import responsible
from incident_agents.diagnosis.topology.file_servers import server_of, server_of_volume
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.addresses import Address
from incident_commander.evidence.lines import clean_line
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.evidence.owners import claims_of
from incident_commander.ports import Object

QUESTION = Question(
    topic="mounts and container set-up",
    causes={Cause.NODE_FAULTY, Cause.VOLUME_MOUNT_FAILED, Cause.VOLUME_PERMISSION_DENIED},
    needs=Needs(events=True),
)

_CONFIG = re.compile(r"(?:configmap|secret) \S+ not found|non-existent (?:config|secret) key", re.IGNORECASE)
_CACHE = re.compile(r"failed to sync (?:configmap|secret) cache")
_SUMMARY = re.compile(r"Unable to attach or mount volumes")
"""The kubelet's own sum of it: another event says why, if it is known."""
_LATE = timedelta(minutes=2)
"""The kubelet gives up an attempt after as long, and tries again."""
_VOLUME = re.compile(r'volume "(?P<volume>[^"]{1,253})"|volumes=\[(?P<list>[^\]\s]{1,253})')
_PREFIXES = re.compile(r'Output: |desc = |for volume "[^"]{1,253}" ?:? ')
"""What stands before the words of whoever failed."""
_DENIED = phrases("PermissionDenied", "Forbidden")

_OWNED = "VolumePermissionChangeInProgress"
_ALL_NODES = "the nodes"
"""Replaced by the node name in advice when only one node is affected."""
_FAILURES = (
    Failure(
        "MultiAttach",
        "it is still attached to another node",
        Remedy(
            explanation="A Deployment whose volume serves one node needs strategy Recreate:",
            action="its old pod waits for the new one. Else wait until the pod that has it has ended.",
        ),
    ),
    Failure(
        "VolumeDriverMissing",
        "its driver {driver} is not registered on {node}",
        # https://github.com/democratic-csi/democratic-csi/issues/15
        "See whether the DaemonSet of driver {driver} has a working pod on {node}. If so, give it the kubelet's real "
        "folder (--root-dir; on MicroK8s not /var/lib/kubelet), and restart it.",
    ),
    Failure(
        "SecretProviderMissing",
        "SecretProviderClass {provider} does not exist",
        Remedy(
            "Create SecretProviderClass {provider} in the namespace of the pod, or correct its name there.",
            target="SecretProviderClass/{provider}",
            creates_target=True,
        ),
    ),
    Failure(
        "SecretStoreRefused",
        "the secret store does not give out what is to be mounted",
        "Check in the store that the secret exists, and that the pod's ServiceAccount may read it.",
    ),
    Failure(
        "AttachmentsUsedUp",
        "{node} has as many volumes as its machine can take",
        "Cordon {node} and delete the pod: it finds another node. The driver's limit of volumes a node is too high.",
    ),
    Failure(
        "VolumeHeldElsewhere",
        "another machine still has it",
        "See which machine has the disk, and detach it there once nothing writes to it any more.",
    ),
    Failure(
        "OwnershipChanging",
        "the kubelet gives each of its files to the pod's fsGroup first, which takes long with so many",
        "Let it finish; then set fsGroupChangePolicy: OnRootMismatch in the pod's securityContext, which spares it the "
        "next time.",
    ),
    Failure(
        "VolumeDriverBusy",
        "its driver is still busy with an earlier attempt",
        "Wait some minutes; if it goes on, restart the driver's pod on {node}, and look at the storage behind it.",
    ),
    Failure(
        "DeviceBusy",
        "another program on {node} has taken the device, mostly multipathd",
        "See on {node} who has it (lsblk): if multipathd does, let it leave these devices alone (blacklist in "
        "/etc/multipath.conf), and restart it: systemctl restart multipathd",
    ),
    Failure(
        "ExportRefused",
        "the file server does not let {node} mount it",
        "Permit the address of {node} in the exports of the file server.",
    ),
    Failure(
        "ExportMissing",
        "the path that it names is not there, or is something else",
        "Create the path at the file server, or correct it in the volume.",
    ),
    Failure(
        "HostSocketMissing",
        "{node} has no socket {path}",
        "Name in hostPath a socket that {node} has, or start the program that makes this one. Nodes with another "
        "runtime have another socket (containerd: /run/containerd/containerd.sock, without Docker's API).",
    ),
    Failure(
        "HostPathMissing",
        "{path} is not on {node}, or is something else there",
        "Create {path} on {node}, or correct path and type of the hostPath volume, or keep the pod on nodes that have "
        "it.",
    ),
    Failure(
        "MountHelperMissing",
        "{node} has no client for its file system",
        f"Install the client on {_ALL_NODES}: nfs-common or nfs-utils, cifs-utils, or what the file system is.",
    ),
    Failure(
        "FileSystemDamaged",
        "its file system is damaged, and was not repaired by itself",
        "Scale the workload to zero, take a snapshot of the disk, and run fsck on it by hand.",
    ),
    Failure(
        "FileSystemStrange",
        "the disk does not hold the file system that is expected, or a damaged one",
        "Compare fsType of the volume with what is on the disk (blkid). Do not format it: it may hold data.",
    ),
    Failure(
        "VolumeGone",
        "the disk behind it does not exist any more",
        "Restore the disk from a snapshot. Only if its data is not needed, delete claim and volume for an empty one.",
    ),
    Failure(
        "Timeout",
        "{storage} does not answer in time",
        "Look at {storage}: can {node} reach it?",
    ),
    *(
        Failure(reason, "{node} does not reach its storage", "Check the network from {node} to the file server.")
        for reason in ("ConnectionRefused", "NetworkUnreachable", "DNSFailure")
    ),
    Failure(
        "StorageFull",
        "its storage has no room for it",
        "Make room there: delete volumes that nobody uses any more (what they were promised counts in full), add a "
        "disk, or ask for a smaller volume.",
    ),
)
"""In the order in which they decide, where a message tells of several."""


_OF_NODE = ("MountHelperMissing",)
"""What a node lacks: where others have it, they are no matter of the volume."""
_MAYBE_HELD = ("MultiAttach", "VolumeHeldElsewhere", "VolumeDriverBusy", "Timeout")
"""With these another node may still have the volume."""
_NOT_STARTED = "a search in the program: it has not even started"


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each workload, and one for each node that alone lacks what its volumes need."""
    done: set[str] = set()
    yield from _lacking(case)
    for workload, pod in case.sick:
        if workload.ref not in done and waits_for_start(pod) and (found := _finding(case, workload, pod)) is not None:
            done.add(workload.ref)
            yield found


def _lacking(case: Case) -> Iterator[Finding]:
    """Of a node that cannot mount what others can."""
    waiting = [(pod, e) for _, pod in case.sick if waits_for_start(pod) for e in case.events(pod, "FailedMount")]
    told = [(pod, e, recognised(fields.text(e, "message"), _FAILURES)) for pod, e in waiting]
    lacking = [(pod, event, f[0]) for pod, event, f in told if f is not None and f[0].reason in _OF_NODE]
    for name, said in grouped(lacking, lambda one: fields.text(one[0], "spec", "nodeName")).items():
        pod, event, failure = said[0]
        elsewhere = _mounting(case, pod, name)
        if not name or elsewhere is None or len({fields.text(p, "spec", "nodeName") for p, *_ in lacking}) > 1:
            continue
        node = case.find(kinds.NODE, "", name) or {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}}
        words = failure.words.format(node=f"node {name}")
        yield of_object(
            Cause.NODE_FAULTY,
            node,
            confidence=_LACKING,
            summary=(
                f"{words}, while node {fields.text(elsewhere, 'spec', 'nodeName')} mounts the same volume: "
                f"{clean_line(_PREFIXES.split(fields.text(event, 'message'))[-1])}"
            ),
            evidence=[*(citing.of_event(e) for _, e, _ in said[:3]), citing.of_object(elsewhere, "spec.nodeName")],
            facts={
                "node": name,
                "reason": failure.reason,
                "remedy": f"{failure.remedy.replace(_ALL_NODES, name)} Until then: kubectl cordon {name}",
            },
            about=[thing for p, *_ in said for thing in (p, case.workload_of(p))],
        )


_LACKING = 90


def _mounting(case: Case, pod: Object, node: str) -> Object | None:
    """A pod that runs on another node with one of its claims, or of its workload."""
    claims, own = {*claims_of(pod)}, case.workload_of(pod)
    running = (p for p in case.evidence.of(kinds.POD) if fields.namespace(p) == fields.namespace(pod) and pods.ready(p))
    others = (p for p in running if fields.text(p, "spec", "nodeName") not in ("", node))
    return next((p for p in others if claims & {*claims_of(p)} or (own and case.workload_of(p) is own)), None)


def _finding(case: Case, workload: Workload, pod: Object) -> Finding | None:
    events = case.events(pod, "FailedMount", "FailedAttachVolume", "FailedMapVolume", "VolumeResizeFailed", _OWNED)
    if any(_CONFIG.search(fields.text(e, "message")) for e in events):
        events = [e for e in events if not _SUMMARY.match(fields.text(e, "message"))]
    events = [e for e in events if not _CONFIG.search(said := fields.text(e, "message")) and not _CACHE.search(said)]
    events.sort(key=lambda e: _SUMMARY.match(fields.text(e, "message")) is not None)
    if not events:
        return None
    said = fields.text(events[0], "message")
    made = fields.created(pod)
    vague = _SUMMARY.match(said) is not None
    if vague and made is not None and case.now - made < _LATE:
        return None
    message, named = clean_line(said), _VOLUME.search(said)
    volume = (named["volume"] or named["list"] or "") if named is not None else ""
    claim = _claim(case, pod, volume)
    failure, told = recognised(said, _FAILURES) or (None, {})
    unknown = failure is None or failure.reason == "Timeout"
    in_cluster = _in_cluster(case, pod, volume, claim)
    storage = _storage(case, in_cluster) if unknown and volume else None
    if storage is not None:
        failure, said = storage[0], gist(storage[1].value)
    server = _server(case, pod, volume, in_cluster)
    serving = case.service_at(Address(server, None), fields.namespace(pod)) if server else None
    storage_named = f"file server {server}" if server else "its storage or its driver"
    storage_named += f" (Service {fields.name(serving)})" if serving is not None else ""
    host = fields.text(pod, "spec", "nodeName")
    known = {"node": f"node {host}" if host else "its node", "storage": storage_named, **told}
    advice = advice_about(message)
    by_cloud = tools.refused_by_cloud(pod, message) if failure is None or failure.reason == "Timeout" else {}
    denied = failure is None and not (by_cloud or advice) and _DENIED.search(said) is not None
    reason, words, remedy = fields.text(events[0], "reason"), message, ""
    if failure is not None:
        reason, remedy = failure.reason, failure.remedy.format_map(known)
        words = f"{failure.words.format_map(known)} ({clean_line(_PREFIXES.split(said)[-1])})"
    if by_cloud:
        remedy = f"It is the driver of the volume that fails. {by_cloud['remedy']}"
    remedy = advice.get("remedy", remedy)
    if reason == "MultiAttach" and (holder := _holder(case, pod, claim)) is not None:
        words, remedy = _held(case, workload, holder)
    elif reason == "MultiAttach" and (stale := _attached(case, pod, in_cluster)) is not None:
        node = fields.text(stale, "spec", "nodeName")
        words = f"it is still attached to node {node}, though no pod there uses it any more"
        remedy = (
            f"Release it: kubectl delete volumeattachment {fields.name(stale)}. Its driver then detaches it from"
            f" {node}; if that one is off or hangs, detach the volume at the storage too."
        )
    facts = {"volume": volume, "claim": claim, "reason": reason, "remedy": remedy}
    if "--force" not in remedy:
        lasting = bool(claim or server) or volume.startswith("pvc-") or reason in ("MultiAttach", "FailedAttachVolume")
        held = lasting and (failure is None or failure.reason in _MAYBE_HELD)
        facts["avoid"] = advice.get("avoid") or (Cause.VOLUME_MOUNT_FAILED.record.avoid if held else _NOT_STARTED)
    return of_workload(
        Cause.VOLUME_PERMISSION_DENIED if denied else Cause.VOLUME_MOUNT_FAILED,
        workload,
        [pod],
        confidence=64 if vague else 86,
        summary=f"volume {volume or '?'} of pod {fields.name(pod)} cannot be mounted: {words}",
        evidence=[*(citing.of_event(e) for e in events[:3]), *(storage[1:] if storage is not None else ())],
        facts={"claim": claim} if denied else facts,
        depends_on=[
            *([f"PersistentVolumeClaim/{fields.namespace(pod)}/{claim}"] if claim else []),
            serving,
            *(
                maker.ref
                for maker in responsible(case, told.get("driver", ""))
                if maker is not workload and case.sick_of(maker)
            ),
        ],
    )


def _in_cluster(case: Case, pod: Object, volume: str, claim: str) -> str:
    """The volume's name in the cluster, where the kubelet may use the one that it has in the pod."""
    asked = case.find(kinds.PERSISTENT_VOLUME_CLAIM, fields.namespace(pod), claim) if claim else None
    return fields.text(asked, "spec", "volumeName") or volume


def _storage(case: Case, name: str) -> tuple[Failure, Citation] | None:
    """What the storage itself, or a node's saved journal, says of the volume, where the kubelet only waits for it."""
    said = [
        (remark.line, citing.of_log(log, remark.line))
        for log in case.evidence.logs
        for remark in reversed(list(case.listen(log).holding([name.lower()])))
    ]
    said += [(line, citing.of_note(note, line)) for note in case.evidence.notes for line in note.lines if name in line]
    for line, cited in said:
        if (found := recognised(line, _FAILURES)) is not None and not found[1]:
            return found[0], cited
    return None


def _server(case: Case, pod: Object, volume: str, name: str) -> str:
    """The address of the file server behind the volume, if there is one."""
    own = next((one for one in fields.items(pod, "spec", "volumes") if fields.text(one, "name") == volume), {})
    bound = case.find(kinds.PERSISTENT_VOLUME, "", name)
    return server_of(case, pod, own) or server_of_volume(bound) or _file_system(bound)


def _file_system(bound: Object | None) -> str:
    """Of Amazon, by its number: what lies between is mostly a security group."""
    of_efs = fields.text(bound, "spec", "csi", "driver") == "efs.csi.aws.com"
    handle = fields.text(bound, "spec", "csi", "volumeHandle").partition(":")[0]
    return f"{handle} (EFS: its security group must let NFS in from the nodes, port 2049)" if of_efs else ""


def _claim(case: Case, pod: Object, volume: str) -> str:
    """The claim that is meant: by the name that the volume has in the pod, or in the cluster."""
    bound = (
        name
        for name in claims_of(pod)
        if (claim := case.find(kinds.PERSISTENT_VOLUME_CLAIM, fields.namespace(pod), name)) is not None
        and fields.text(claim, "spec", "volumeName") == volume
    )
    alone = claims_of(pod) if len(claims_of(pod)) == 1 and volume.startswith("pvc-") else []
    return claim_of(pod, volume) or next(bound, "") or next(iter(alone), "")


def _holder(case: Case, pod: Object, claim: str) -> Object | None:
    """A pod on another node that has the claim mounted."""
    place, node = fields.namespace(pod), fields.text(pod, "spec", "nodeName")
    for other in case.evidence.of(kinds.POD) if claim else ():
        elsewhere = fields.text(other, "spec", "nodeName") not in ("", node) and not pods.finished(other)
        if elsewhere and fields.namespace(other) == place and claim in claims_of(other):
            return other
    return None


def _attached(case: Case, pod: Object, name: str) -> Object | None:
    """What keeps a volume on a node where nobody has it mounted."""
    for one in case.evidence.of(kinds.VOLUME_ATTACHMENT):
        node = fields.text(one, "spec", "nodeName")
        elsewhere = node != fields.text(pod, "spec", "nodeName")
        if elsewhere and fields.text(one, "spec", "source", "persistentVolumeName") == name:
            return one
    return None


def _held(case: Case, workload: Workload, holder: Object) -> tuple[str, str]:
    """Who has a volume that serves one node, and what ends that."""
    name, node = fields.name(holder), fields.text(holder, "spec", "nodeName")
    has = f"one node at a time may use it, and pod {name} still has it on node {node}"
    if case.evidence.of(kinds.NODE) and case.find(kinds.NODE, "", node) is None:
        gone = f"Delete it for good: kubectl delete pod {name} -n {workload.namespace} --force"
        return f"{has}, which does not exist any more", gone
    if case.workload_of(holder) is workload and workload.kind == "Deployment":
        return (
            f"{has}, and ends only when the new pod is ready (rolling update)",
            (
                f"Set strategy Recreate for {workload.short}: its volume serves one node. For now delete the old pod: "
                f"kubectl delete pod {name} -n {workload.namespace}"
            ),
        )
    return has, f"Wait until {name} has ended, or place both on one node."
