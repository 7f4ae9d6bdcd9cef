"""A pod is scheduled, but one of its volumes cannot be attached or mounted."""

import re
from collections.abc import Iterator
from datetime import timedelta

from incident_agents._diagnosis.analysers.startup.startup import list_setup_errors, waits_for_start
from incident_agents._diagnosis.case import Case, find_claim, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources import tools
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding, build_workload_finding
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.known_errors import advise_on_core_message
from incident_agents._diagnosis.symptoms.platform_failures import Failure, load_failures, match_failure_mode
from incident_agents._diagnosis.topology.controllers import find_controllers
from incident_agents._diagnosis.topology.file_servers import find_server, server_of_volume
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import list_claims
from incident_commander._facts.logs.addresses import Address
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="mounts and container set-up",
    causes={Cause.NODE_FAULTY, Cause.VOLUME_MOUNT_FAILED, Cause.VOLUME_PERMISSION_DENIED},
    needs=Needs(events=True),
)

_CONFIG_MISSING = re.compile(r"(?:configmap|secret) \S+ not found|non-existent (?:config|secret) key", re.IGNORECASE)
_CACHE_SYNC_FAILED = re.compile(r"failed to sync (?:configmap|secret) cache")
_GENERIC_MOUNT_ERROR = re.compile(r"Unable to attach or mount volumes")
"""The kubelet's generic message. The specific reason, if known, is in another event."""
_MOUNT_TIMEOUT = timedelta(minutes=2)
"""The kubelet abandons a mount attempt after this time and retries."""
_VOLUME = re.compile(r'volume "(?P<volume>[^"]{1,253})"|volumes=\[(?P<list>[^\]\s]{1,253})')
_PREFIXES = re.compile(r'Output: |desc = |for volume "[^"]{1,253}" ?:? ')
"""Prefixes that precede the underlying error in a kubelet message."""
_DENIED = get_phrases("PermissionDenied", "Forbidden")
_RESIZE = re.compile(r"while expanding volume|NodeExpand")
"""The driver grows a file system as root, so a denial there says nothing about the pod's user."""

_OWNERSHIP_EVENT = "VolumePermissionChangeInProgress"
_FAILURES = load_failures("mount", Failure)
"""In order of precedence, for messages that match several failures."""


_NODE_SPECIFIC_REASONS = ("MountHelperMissing",)
"""Failures attributed to the node rather than the volume if other nodes can mount it."""
_POSSIBLY_ATTACHED_REASONS = ("MultiAttach", "VolumeHeldElsewhere", "VolumeDriverBusy", "Timeout")
"""Failures for which the volume may still be attached to another node."""
_AVOID_DEBUGGING_APP = "debugging the application: it has not started yet"


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each workload with a mount failure, and for a node that alone lacks a mount helper."""
    reported: set[str] = set()
    yield from _check_nodes(case)
    for workload, pod in case.unhealthy_pods:
        if (
            workload.ref not in reported
            and waits_for_start(pod)
            and (finding := _check_pod(case, workload, pod)) is not None
        ):
            reported.add(workload.ref)
            yield finding


def _check_nodes(case: Case) -> Iterator[Finding]:
    """Yield a finding if a single node cannot mount a volume that another node can."""
    waiting = [
        (pod, e)
        for _, pod in case.unhealthy_pods
        if waits_for_start(pod)
        for e in list_setup_errors(case, pod, "FailedMount")
    ]
    classified = [(pod, e, match_failure_mode(fields.text(e, "message"), _FAILURES)) for pod, e in waiting]
    node_failures = [
        (pod, event, f[0]) for pod, event, f in classified if f is not None and f[0].reason in _NODE_SPECIFIC_REASONS
    ]
    for name, failures in group_by(node_failures, lambda entry: fields.text(entry[0], "spec", "nodeName")).items():
        pod, event, failure = failures[0]
        peer = _find_ready_peer(case, pod, name)
        if not name or peer is None or len({fields.text(p, "spec", "nodeName") for p, *_ in node_failures}) > 1:
            continue
        node = case.find(kinds.NODE, "", name) or {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}}
        problem = failure.description.format(node=f"node {name}")
        yield build_object_finding(
            Cause.NODE_FAULTY,
            node,
            confidence=estimate(Basis.REPORTED, "other node"),
            summary=(
                f"{problem}, while node {fields.text(peer, 'spec', 'nodeName')} mounts the same volume: "
                f"{clean_line(_PREFIXES.split(fields.text(event, 'message'))[-1])}"
            ),
            evidence=[*(citing.cite_event(e) for _, e, _ in failures[:3]), citing.cite_object(peer, "spec.nodeName")],
            facts={
                "node": name,
                "reason": failure.reason,
                "remedy": f"{failure.remedy.replace('{nodes}', name)} Until then: `kubectl cordon {name}`",
            },
            affected=[affected for p, *_ in failures for affected in (p, case.workload_of(p))],
        )


def _find_ready_peer(case: Case, pod: Object, node: str) -> Object | None:
    """Return a ready pod on another node that shares a claim or workload with this pod."""
    claims, workload = {*list_claims(pod)}, case.workload_of(pod)
    running = (
        p
        for p in case.evidence.list_objects(kinds.POD)
        if fields.namespace(p) == fields.namespace(pod) and pods.is_ready(p)
    )
    others = (p for p in running if fields.text(p, "spec", "nodeName") not in ("", node))
    return next(
        (p for p in others if claims & {*list_claims(p)} or (workload and case.workload_of(p) is workload)), None
    )


def _check_pod(case: Case, workload: Workload, pod: Object) -> Finding | None:
    """Return a finding if the pod's Events show a volume that cannot be attached or mounted."""
    events = list_setup_errors(
        case, pod, "FailedMount", "FailedAttachVolume", "FailedMapVolume", "VolumeResizeFailed", _OWNERSHIP_EVENT
    )
    if any(_CONFIG_MISSING.search(fields.text(e, "message")) for e in events):
        events = [e for e in events if not _GENERIC_MOUNT_ERROR.match(fields.text(e, "message"))]
    events = [
        e
        for e in events
        if not _CONFIG_MISSING.search(raw_message := fields.text(e, "message"))
        and not _CACHE_SYNC_FAILED.search(raw_message)
    ]
    events.sort(key=lambda e: _GENERIC_MOUNT_ERROR.match(fields.text(e, "message")) is not None)
    if not events:
        return None
    raw_message = fields.text(events[0], "message")
    created_at = fields.created(pod)
    generic = _GENERIC_MOUNT_ERROR.match(raw_message) is not None
    if generic and created_at is not None and case.now - created_at < _MOUNT_TIMEOUT:
        return None
    message, volume_match = clean_line(raw_message), _VOLUME.search(raw_message)
    volume = (volume_match["volume"] or volume_match["list"] or "") if volume_match is not None else ""
    claim = _find_claim(case, pod, volume)
    failure, captures = match_failure_mode(raw_message, _FAILURES) or (None, {})
    unknown = failure is None or failure.reason == "Timeout"
    pv_name = _persistent_volume_name(case, pod, volume, claim)
    storage_error = _find_storage_error(case, pv_name) if unknown and volume else None
    if storage_error is not None:
        failure, raw_message = storage_error[0], extract_message(storage_error[1].value)
    server = _find_file_server(case, pod, volume, pv_name)
    service = case.service_at(Address(server, None), fields.namespace(pod)) if server else None
    storage_label = f"file server {server}" if server else "its storage or its driver"
    storage_label += f" (Service {fields.name(service)})" if service is not None else ""
    host = fields.text(pod, "spec", "nodeName")
    placeholders = {
        "node": f"node {host}" if host else "its node",
        "nodes": "the nodes",
        "storage": storage_label,
        **captures,
    }
    advice = advise_on_core_message(message)
    cloud_advice = tools.advise_on_cloud_error(pod, message) if failure is None or failure.reason == "Timeout" else {}
    is_resize = _RESIZE.search(raw_message) is not None
    denied = failure is None and not (cloud_advice or advice or is_resize) and _DENIED.search(raw_message) is not None
    reason, problem, remedy = fields.text(events[0], "reason"), message, ""
    if failure is not None:
        reason, remedy = failure.reason, failure.remedy.format_map(placeholders)
        problem = f"{failure.description.format_map(placeholders)} ({clean_line(_PREFIXES.split(raw_message)[-1])})"
    if cloud_advice:
        remedy = f"The volume's driver is failing. {cloud_advice['remedy']}"
    remedy, force_deletes = advice.get("remedy", remedy), False
    if reason == "MultiAttach" and (holder := _find_pod_holding_claim(case, pod, claim)) is not None:
        problem, remedy, force_deletes = _describe_multi_attach(case, workload, holder)
    elif reason == "MultiAttach" and (stale := _find_stale_attachment(case, pod, pv_name)) is not None:
        node = fields.text(stale, "spec", "nodeName")
        problem = f"it is still attached to node {node}, though no pod there uses it any more"
        remedy = (
            f"Release it: `kubectl delete volumeattachment {fields.name(stale)}`. The driver then detaches it from "
            f"{node}; if that node is down, also detach it in the storage backend."
        )
    facts = {"volume": volume, "claim": claim, "reason": reason, "remedy": remedy}
    if not force_deletes:
        persistent = (
            bool(claim or server) or volume.startswith("pvc-") or reason in ("MultiAttach", "FailedAttachVolume")
        )
        maybe_attached = persistent and (failure is None or failure.reason in _POSSIBLY_ATTACHED_REASONS)
        facts["avoid"] = advice.get("avoid") or (
            Cause.VOLUME_MOUNT_FAILED.record.avoid if maybe_attached else _AVOID_DEBUGGING_APP
        )
    return build_workload_finding(
        Cause.VOLUME_PERMISSION_DENIED if denied else Cause.VOLUME_MOUNT_FAILED,
        workload,
        [pod],
        confidence=estimate(Basis.OBSERVED, not generic, alternatives=bool(generic)),
        summary=Summary(f"volume {volume or '?'} of pod {fields.name(pod)} cannot be mounted", problem),
        evidence=[
            *(citing.cite_event(e) for e in events[:3]),
            *(storage_error[1:] if storage_error is not None else ()),
        ],
        facts={"claim": claim} if denied else facts,
        depends_on=[
            *([f"PersistentVolumeClaim/{fields.namespace(pod)}/{claim}"] if claim else []),
            service,
            *(
                driver.ref
                for driver in find_controllers(case, captures.get("driver", ""))
                if driver is not workload and case.list_unhealthy_pods(driver)
            ),
        ],
    )


def _persistent_volume_name(case: Case, pod: Object, volume: str, claim: str) -> str:
    """Return the PersistentVolume's name. Kubelet messages may use the pod's volume name instead."""
    pvc = case.find(kinds.PERSISTENT_VOLUME_CLAIM, fields.namespace(pod), claim) if claim else None
    return fields.text(pvc, "spec", "volumeName") or volume


def _find_storage_error(case: Case, name: str) -> tuple[Failure, Citation] | None:
    """Return a known failure for the volume from storage logs or a saved node journal, with a citation."""
    lines = [
        (remark.line, citing.cite_log(log, remark.line))
        for log in case.evidence.logs
        for remark in reversed(list(case.listen(log).iter_containing([name.lower()])))
    ]
    lines += [
        (line, citing.cite_note(note, line)) for note in case.evidence.notes for line in note.lines if name in line
    ]
    for line, cited in lines:
        if (match := match_failure_mode(line, _FAILURES)) is not None and not match[1]:
            return match[0], cited
    return None


def _find_file_server(case: Case, pod: Object, volume: str, pv_name: str) -> str:
    """Return the address of the volume's file server, or an empty string."""
    pod_volume = next(
        (candidate for candidate in fields.items(pod, "spec", "volumes") if fields.text(candidate, "name") == volume),
        {},
    )
    pv = case.find(kinds.PERSISTENT_VOLUME, "", pv_name)
    return find_server(case, pod, pod_volume) or server_of_volume(pv) or _describe_efs(pv)


def _describe_efs(pv: Object | None) -> str:
    """Return the EFS file system ID with a hint about security groups, the usual cause. Empty for other drivers."""
    is_efs = fields.text(pv, "spec", "csi", "driver") == "efs.csi.aws.com"
    handle = fields.text(pv, "spec", "csi", "volumeHandle").partition(":")[0]
    return f"{handle} (EFS: its security group must allow NFS from the nodes, port 2049)" if is_efs else ""


def _find_claim(case: Case, pod: Object, volume: str) -> str:
    """Return the claim for a pod volume name or PersistentVolume name."""
    bound = (
        name
        for name in list_claims(pod)
        if (claim := case.find(kinds.PERSISTENT_VOLUME_CLAIM, fields.namespace(pod), name)) is not None
        and fields.text(claim, "spec", "volumeName") == volume
    )
    only_claim = list_claims(pod) if len(list_claims(pod)) == 1 and volume.startswith("pvc-") else []
    return find_claim(pod, volume) or next(bound, "") or next(iter(only_claim), "")


def _find_pod_holding_claim(case: Case, pod: Object, claim: str) -> Object | None:
    """Return an active pod on another node that uses the claim."""
    namespace, node = fields.namespace(pod), fields.text(pod, "spec", "nodeName")
    for other in case.evidence.list_objects(kinds.POD) if claim else ():
        elsewhere = fields.text(other, "spec", "nodeName") not in ("", node) and not pods.is_finished(other)
        if elsewhere and fields.namespace(other) == namespace and claim in list_claims(other):
            return other
    return None


def _find_stale_attachment(case: Case, pod: Object, pv_name: str) -> Object | None:
    """Return a VolumeAttachment that attaches the volume to a node other than the pod's."""
    for attachment in case.evidence.list_objects(kinds.VOLUME_ATTACHMENT):
        node = fields.text(attachment, "spec", "nodeName")
        elsewhere = node != fields.text(pod, "spec", "nodeName")
        if elsewhere and fields.text(attachment, "spec", "source", "persistentVolumeName") == pv_name:
            return attachment
    return None


def _describe_multi_attach(case: Case, workload: Workload, holder: Object) -> tuple[str, str, bool]:
    """Return the summary clause, the advice and whether it force-deletes the pod that still uses the volume."""
    name, node = fields.name(holder), fields.text(holder, "spec", "nodeName")
    problem = f"only one node can attach it, and pod {name} still uses it on node {node}"
    if case.evidence.list_objects(kinds.NODE) and case.find(kinds.NODE, "", node) is None:
        advice = f"Force-delete the pod: `kubectl delete pod {name} -n {workload.namespace} --force`"
        return f"{problem}, which does not exist any more", advice, True
    if case.workload_of(holder) is workload and workload.kind == "Deployment":
        return (
            f"{problem} and terminates only when the new pod is ready (rolling update)",
            (
                f"Set strategy Recreate for {workload.short_ref}: its volume is ReadWriteOnce. For now, delete the old "
                "pod (a short outage): "
                f"`kubectl delete pod {name} -n {workload.namespace}`"
            ),
            False,
        )
    return problem, f"Wait until {name} has terminated, or schedule both pods on the same node.", False
