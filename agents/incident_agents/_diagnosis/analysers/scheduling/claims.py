"""PersistentVolumeClaims that cannot be provisioned or bound.

Without dynamic provisioning, a claim binds to a free volume with a matching class, access modes, size and labels. The
volume with the fewest mismatches is assumed to be the intended one.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources import tools
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.known_errors import match_product_error
from incident_agents._diagnosis.symptoms.platform_failures import Failure, load_failures, match_failure_mode
from incident_agents._diagnosis.topology.controllers import build_search_text, find_controllers
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import list_claims
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.redaction.structured import truncate_middle
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="volume claims",
    causes={Cause.VOLUME_CLAIM_PENDING},
    needs=Needs(kinds=(kinds.PERSISTENT_VOLUME_CLAIM, kinds.PERSISTENT_VOLUME), events=True),
)

_MENTIONS_VOLUME = re.compile(r"persistent ?volume", re.IGNORECASE)
"""Matches scheduler messages in which the pod waits for its claims, rather than the reverse."""
_FAILURE_REASONS = ("ProvisioningFailed", "FailedBinding", "VolumeMismatch", "ClaimLost", "ClaimMisbound")


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each claim that is Lost or unexpectedly Pending."""
    for claim in case.evidence.list_objects(kinds.PERSISTENT_VOLUME_CLAIM):
        phase = fields.text(claim, "status", "phase")
        if phase in ("Pending", "Lost") and (finding := _check_unbound_claim(case, claim, phase)) is not None:
            yield finding


@dataclass(frozen=True, slots=True)
class _Explanation:
    reason: str
    detail: str
    confidence: int
    volume: str
    evidence: tuple[Citation, ...]
    remedy: str = ""


_PROVISIONER_ERRORS = load_failures("provision", Failure)
"""Known provisioner errors and their remedies."""


_BINDING_FAILED = re.compile(r"find available persistent volumes to bind|binding volumes: context deadline exceeded")


def _explain_node_name(case: Case, claim: Object) -> _Explanation | None:
    """Explain a WaitForFirstConsumer claim whose workload sets nodeName and so bypasses the scheduler.

    https://kubernetes.io/docs/concepts/scheduling-eviction/assign-pod-node/#nodename
    """
    for workload in case.workloads:
        template = fields.mapping(workload.object, "spec", "template")
        node = fields.text(template, "spec", "nodeName")
        if node and workload.namespace == fields.namespace(claim) and fields.name(claim) in list_claims(template):
            return _Explanation(
                "NodeNameSet",
                f"it is waiting for the scheduler, which {workload.ref} bypasses by setting nodeName",
                estimate(Basis.REPORTED, "claim spec"),
                "",
                (citing.cite_object(workload.object, "spec.template.spec.nodeName"),),
                Remedy(
                    f"Remove nodeName from {workload.short_ref}, and use nodeSelector: kubernetes.io/hostname: {node}.",
                    target=workload.short_ref,
                ),
            )
    return None


def _check_unbound_claim(case: Case, claim: Object, phase: str) -> Finding | None:
    """Return a finding for an unbound PersistentVolumeClaim, unless it is only waiting for a consumer."""
    consumers = case.topology.pods_of(claim)
    events = case.events(claim)
    failures = [e for e in events if fields.text(e, "reason") in _FAILURE_REASONS]
    problem = _explain_missing_driver(case, claim) or _explain_static_binding(case, claim)
    if not failures and phase == "Pending":
        awaits_consumer = any(fields.text(e, "reason") == "WaitForFirstConsumer" for e in events)
        # Check whether the scheduler already failed to find a volume on any node.
        scheduler_messages = [fields.text(e, "message") for p in consumers for e in case.events(p, "FailedScheduling")]
        binding_failed = problem is not None and any(map(_BINDING_FAILED.search, scheduler_messages))
        unrelated = (
            problem is None and bool(scheduler_messages) and not any(map(_MENTIONS_VOLUME.search, scheduler_messages))
        )
        pinned = _explain_node_name(case, claim) if awaits_consumer else None
        problem = pinned or problem
        conclusive = problem is not None and problem.reason in ("VolumeReleased", "DriverMissing")
        if (
            pinned is None
            and not conclusive
            and (not consumers or (awaits_consumer and not binding_failed) or unrelated)
        ):
            return None  # normal: the claim is waiting for a pod
    consumers = consumers or _infer_waiting_pods(case, claim)
    class_name = fields.text(claim, "spec", "storageClassName")
    message = truncate_middle(clean_line(fields.text(failures[0], "message")), 300) if failures else ""
    provisioner_error, known_error = match_failure_mode(message, _PROVISIONER_ERRORS), match_product_error(message)
    cloud_remedy = (
        tools.advise_on_cloud_error(claim, message).get("remedy", "") if message and provisioner_error is None else ""
    )
    explanation = problem or _Explanation(
        fields.text(failures[0], "reason") if failures else phase,
        message + (known_error.meaning if known_error else "") or "no volume was found for it",
        estimate(Basis.OBSERVED, failures),
        "",
        (),
        known_error.advice["remedy"]
        if known_error
        else provisioner_error[0].remedy.replace("{class}", class_name)
        if provisioner_error is not None
        else cloud_remedy
        and Remedy(
            f"The driver of StorageClass {class_name} is failing. {cloud_remedy}", target=f"StorageClass/{class_name}"
        ),
    )
    evidence = [
        citing.cite_object(claim, "status.phase"),
        *(citing.cite_event(e) for e in failures[:2]),
        *explanation.evidence,
    ]
    workloads = [w for p in consumers if (w := case.workload_of(p)) is not None]
    facts = {
        "claim": fields.name(claim),
        "reason": explanation.reason,
        "storageClass": class_name,
        "volume": explanation.volume,
    }
    facts["remedy"] = explanation.remedy
    if workloads:
        facts["dependent"] = workloads[0].short_ref
    finding = build_object_finding(
        Cause.VOLUME_CLAIM_PENDING,
        claim,
        confidence=explanation.confidence,
        summary=Summary(f"claim {fields.name(claim)} is {phase}", explanation.detail),
        evidence=evidence,
        facts={k: v for k, v in facts.items() if v},
        affected=[*consumers, *workloads],
    )
    return replace(finding, depends_on=_find_unhealthy_provisioners(case, class_name))


_UNBOUND = re.compile(r"unbound (?:immediate )?PersistentVolumeClaims")


def _infer_waiting_pods(case: Case, claim: Object) -> list[Object]:
    """Return the pods that probably wait for this claim, when pasted output omits their volumes.

    The claim must be the only pending one in its namespace or contain the workload's name.
    """
    namespace = fields.namespace(claim)
    claims = (
        other
        for other in case.evidence.list_objects(kinds.PERSISTENT_VOLUME_CLAIM)
        if fields.namespace(other) == namespace
    )
    is_only_pending = sum(fields.text(other, "status", "phase") == "Pending" for other in claims) == 1
    return [
        pod
        for workload in (case.workloads if case.evidence.pasted else ())
        if workload.namespace == namespace and (is_only_pending or f"-{workload.name}-" in f"-{fields.name(claim)}-")
        for pod in workload.active_pods
        if not list_claims(pod) and fields.condition(pod, "PodScheduled").get("status") == "False"
        if any(_UNBOUND.search(fields.text(event, "message")) for event in case.events(pod, "FailedScheduling")[:1])
    ]


def _find_unhealthy_provisioners(case: Case, class_name: str) -> frozenset[str]:
    """Return references to the unhealthy workloads that provision volumes for the StorageClass."""
    classes = (c for c in case.evidence.list_objects(kinds.STORAGE_CLASS) if fields.name(c) == class_name)
    provisioners = find_controllers(case, fields.text(next(classes, None), "provisioner"))
    return frozenset(workload.ref for workload in provisioners if case.list_unhealthy_pods(workload))


def _explain_static_binding(case: Case, claim: Object) -> _Explanation | None:
    """Explain why no existing volume matches the claim. Return None if one does or provisioning is dynamic."""
    class_name = fields.text(claim, "spec", "storageClassName")
    classes = case.evidence.list_objects(kinds.STORAGE_CLASS)
    storage_class = next((c for c in classes if fields.name(c) == class_name), None)
    if (
        class_name
        and storage_class is not None
        and fields.text(storage_class, "provisioner") != "kubernetes.io/no-provisioner"
    ):
        return None
    volumes = case.evidence.list_objects(kinds.PERSISTENT_VOLUME)
    volume_name = fields.text(claim, "spec", "volumeName")
    candidates = [v for v in volumes if not volume_name or fields.name(v) == volume_name]
    missing = (
        (_explain_missing_class(case, claim, class_name) or _explain_missing_default(case, claim))
        if storage_class is None
        else None
    )
    if not candidates:
        return missing or _explain_missing_volume(case, volume_name)
    mismatches = [(_list_mismatches(claim, v), v) for v in candidates]
    mismatches.sort(key=lambda pair: (len(pair[0]), "VolumeOccupied" in pair[0]))
    reasons, volume = mismatches[0]
    if not reasons:
        return None
    if missing is not None and "StorageClassMismatch" in reasons and len(reasons) > 1:
        return missing  # even the closest volume was not meant for this claim
    name, entries = fields.name(volume), [_MISMATCHES[reason] for reason in reasons]
    detail = "; ".join(f"{text} of volume {name}" for text, _, _ in entries)
    evidence = [citing.cite_object(claim, path) for _, path, _ in entries if path]
    evidence += [citing.cite_object(volume, path) for _, _, path in entries]
    remedy = _RELEASED_VOLUME_REMEDY.format(volume=name) if reasons == ["VolumeReleased"] else ""
    return _Explanation(
        reasons[0],
        detail,
        estimate(Basis.REPORTED, "volume spec", alternatives=len(reasons) > 1),
        name,
        tuple(evidence),
        remedy,
    )


_RELEASED_VOLUME_REMEDY = Remedy(
    explanation="The volume still has its data.",
    action="To bind it to the new claim, remove the old claimRef: `kubectl patch pv "
    '{volume} --type json -p \'[{{"op":"remove","path":"/spec/claimRef"}}]\'`',
)


_INSTALL_HINTS = {
    "ebs.csi.aws.com": "on EKS the add-on aws-ebs-csi-driver, with a role that has AmazonEBSCSIDriverPolicy",
    "efs.csi.aws.com": "on EKS the add-on aws-efs-csi-driver",
    "disk.csi.azure.com": "on AKS: az aks update --enable-disk-driver",
    "pd.csi.storage.gke.io": "on GKE the add-on GcePersistentDiskCsiDriver",
}


_EXTERNAL_PROVISIONER = re.compile(r"""external provisioner ['"](?P<driver>[\w./-]+)['"]""")
_DRIVER_ACTIVITY = re.compile(r"provisioner is provisioning volume|failed to provision volume with", re.IGNORECASE)
_MAX_WAIT_EVENTS = 10
"""The controller emits an ExternalProvisioning event every 15 s; a working driver responds within a few."""


def _explain_missing_driver(case: Case, claim: Object) -> _Explanation | None:
    """Explain a claim whose CSI driver is missing. Return None if the driver runs or may not have been collected."""
    events = case.events(claim, "ExternalProvisioning")
    match = _EXTERNAL_PROVISIONER.search(fields.text(events[0], "message")) if events else None
    driver = match["driver"] if match is not None else ""
    is_running = any(driver.partition(".")[0] in build_search_text(case, workload) for workload in case.workloads)
    messages = (fields.text(event, "message") for event in case.events(claim, "Provisioning", "ProvisioningFailed"))
    responded = any(map(_DRIVER_ACTIVITY.search, messages))
    # Drivers run in their own namespace or in kube-system.
    collected = is_fully_listed(case.evidence, kinds.DAEMON_SET)
    confirmed = collected and any(workload.namespace != fields.namespace(claim) for workload in case.workloads)
    timed_out = (
        case.evidence.pasted and (fields.integer(events[0], "count") or 0) > _MAX_WAIT_EVENTS if events else False
    )
    if not driver or is_running or responded or not (collected or timed_out):
        return None
    install_hint = _INSTALL_HINTS.get(driver, "use its chart or add-on, including the controller")
    return _Explanation(
        "DriverMissing",
        f"the driver {driver} for its storage class is not running in this cluster"
        if confirmed
        else f"the driver {driver} is not responding, usually because it is not installed",
        estimate(Basis.REPORTED if confirmed else Basis.OBSERVED),
        "",
        (citing.cite_event(events[0]),),
        f"Install the CSI driver {driver}: {install_hint}. The claim is then provisioned automatically.",
    )


def _explain_missing_class(case: Case, claim: Object, class_name: str) -> _Explanation | None:
    """Explain a claim whose StorageClass does not exist, according to the collected classes or an event."""
    not_found = f'"{class_name}" not found'
    reported = any(not_found in fields.text(e, "message") for e in case.events(claim, "ProvisioningFailed"))
    if not class_name or not (reported or is_fully_listed(case.evidence, kinds.STORAGE_CLASS)):
        return None
    cited = (citing.cite_object(claim, "spec.storageClassName"),)
    remedy = Remedy(
        f"Create StorageClass {class_name}, or delete and recreate the claim with an existing class (kubectl get "
        "storageclass). A claim's class is immutable.",
        target=f"StorageClass/{class_name}",
        creates_target=True,
    )
    return _Explanation(
        "StorageClassMissing",
        f"storage class {class_name} does not exist",
        estimate(Basis.REPORTED, "claim spec"),
        "",
        cited,
        remedy,
    )


_DEFAULT_CLASS_ANNOTATION = "storageclass.kubernetes.io/is-default-class"


def _explain_missing_default(case: Case, claim: Object) -> _Explanation | None:
    """Explain a claim that has no storageClassName in a cluster without a default StorageClass.

    https://kubernetes.io/docs/concepts/storage/persistent-volumes/#retroactive-default-storageclass-assignment
    """
    classes = case.evidence.list_objects(kinds.STORAGE_CLASS)
    if not (classes and is_fully_listed(case.evidence, kinds.STORAGE_CLASS)) or "storageClassName" in fields.mapping(
        claim, "spec"
    ):
        return None
    if any(fields.strings(c, "metadata", "annotations").get(_DEFAULT_CLASS_ANNOTATION) == "true" for c in classes):
        return None
    names = ", ".join(fields.name(c) for c in classes[:4])
    return _Explanation(
        "NoDefaultClass",
        f"it names no storage class, and none of the cluster's ({names}) is the default",
        estimate(Basis.REPORTED, "claim spec"),
        "",
        (citing.cite_object(classes[0], "metadata.name"),),
        f'Mark a StorageClass as the default (annotation {_DEFAULT_CLASS_ANNOTATION}: "true"). Pending claims then '
        "use it automatically.",
    )


def _explain_missing_volume(case: Case, volume_name: str) -> _Explanation | None:
    if volume_name and is_fully_listed(case.evidence, kinds.PERSISTENT_VOLUME):
        return _Explanation(
            "VolumeMissing",
            f"volume {volume_name} does not exist",
            estimate(Basis.REPORTED, "claim spec"),
            volume_name,
            (),
        )
    return None


_CLASS, _ACCESS, _MODE = "spec.storageClassName", "spec.accessModes", "spec.volumeMode"
_MISMATCHES = {
    "StorageClassMismatch": ("its storage class differs from that", _CLASS, _CLASS),
    "SelectorMismatch": ("its selector does not match the labels", "spec.selector", "metadata.labels"),
    "AccessModeMismatch": ("its access modes do not match those", _ACCESS, _ACCESS),
    "CapacityMismatch": (
        "it requests more than the capacity",
        "spec.resources.requests.storage",
        "spec.capacity.storage",
    ),
    "VolumeModeMismatch": ("its volume mode differs from that", _MODE, _MODE),
    "VolumeOccupied": ("another claim is in the claimRef", "", "spec.claimRef"),
    "VolumeReleased": ("a deleted claim of the same name is still in the claimRef", "", "status.phase"),
}
"""For each reason: the text before "of volume NAME", and the claim and volume fields to cite."""


def _list_mismatches(claim: Object, volume: Object) -> list[str]:
    """Return the reasons why the claim cannot bind to the volume, in the usual troubleshooting order."""
    reasons = []
    if fields.text(claim, "spec", "storageClassName") != fields.text(volume, "spec", "storageClassName"):
        reasons.append("StorageClassMismatch")
    if not matches_selector(fields.strings(volume, "metadata", "labels"), fields.mapping(claim, "spec", "selector")):
        reasons.append("SelectorMismatch")
    modes = fields.get_strings(claim, "spec", "accessModes")
    if not set(modes) <= set(fields.get_strings(volume, "spec", "accessModes")):
        reasons.append("AccessModeMismatch")
    requested = fields.quantity(claim, "spec", "resources", "requests", "storage")
    capacity = fields.quantity(volume, "spec", "capacity", "storage")
    if requested is not None and capacity is not None and requested > capacity:
        reasons.append("CapacityMismatch")
    mode = [fields.text(o, "spec", "volumeMode") or "Filesystem" for o in (claim, volume)]
    if mode[0] != mode[1]:
        reasons.append("VolumeModeMismatch")
    if _is_occupied(claim, volume):
        reasons.append("VolumeOccupied")
    if _is_retained(claim, volume):
        reasons.append("VolumeReleased")
    return reasons


def _is_occupied(claim: Object, volume: Object) -> bool:
    holder = fields.mapping(volume, "spec", "claimRef")
    claim_key = (fields.namespace(claim), fields.name(claim))
    if holder and (fields.text(holder, "namespace"), fields.text(holder, "name")) != claim_key:
        return True
    return not holder and fields.text(volume, "status", "phase") in ("Released", "Failed")


def _is_retained(claim: Object, volume: Object) -> bool:
    """Return True if the volume is still reserved, by UID, for a deleted claim of the same name.

    https://kubernetes.io/docs/concepts/storage/persistent-volumes/#retain
    """
    released = fields.text(volume, "status", "phase") == "Released" and not _is_occupied(claim, volume)
    return released and bool(fields.mapping(volume, "spec", "claimRef"))
