"""A claim finds no volume: which of its wishes no volume meets.

A claim that nothing provisions for binds to a volume that exists: of its class, with its access modes, large enough,
with the labels of its selector, and free. The volume that comes closest is the one that was meant.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace

from incident_agents.diagnosis.absence import all_read
from incident_agents.diagnosis.analysers.custom import tools
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.known_errors import told_by_product
from incident_agents.diagnosis.symptoms.platform_failures import Failure, recognised
from incident_agents.diagnosis.topology.controllers import responsible, title
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.lines import clean_line
from incident_commander.evidence.owners import claims_of
from incident_commander.evidence.selectors import matches_selector
from incident_commander.ports import Object

QUESTION = Question(
    topic="volume claims",
    causes={Cause.VOLUME_CLAIM_PENDING},
    needs=Needs(kinds=(kinds.PERSISTENT_VOLUME_CLAIM, kinds.PERSISTENT_VOLUME), events=True),
)

_OF_CLAIMS = re.compile(r"persistent ?volume", re.IGNORECASE)
"""In what the scheduler says of a pod: that it waits for its claims, and not they for it."""
_BAD = ("ProvisioningFailed", "FailedBinding", "VolumeMismatch", "ClaimLost", "ClaimMisbound")


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each claim that waits for a volume and should not."""
    for claim in case.evidence.of(kinds.PERSISTENT_VOLUME_CLAIM):
        phase = fields.text(claim, "status", "phase")
        if phase in ("Pending", "Lost") and (found := _unbound(case, claim, phase)) is not None:
            yield found


@dataclass(frozen=True, slots=True)
class _Why:
    reason: str
    words: str
    confidence: int
    volume: str
    evidence: tuple[Citation, ...]
    remedy: str = ""


_REFUSALS = (
    Failure(
        "VolumeDriverBusy",
        "",
        Remedy(
            explanation="Its driver still waits for an earlier attempt:",
            action="look at the storage behind StorageClass {class}, which does not answer or has no "
            "healthy disks (Ceph: ceph status; else the log of the driver's provisioner).",
        ),
    ),
    Failure(
        "StorageFull",
        "",
        Remedy(
            explanation="The storage behind StorageClass {class} has no room:",
            action="free some, add disks, or ask for less.",
        ),
    ),
    Failure(
        "StorageRefused",
        "",
        Remedy(
            "Let the driver of StorageClass {class} create volumes: its cloud identity lacks that "
            "right (on AWS the policy AmazonEBSCSIDriverPolicy for its ServiceAccount).",
            target="StorageClass/{class}",
        ),
    ),
    Failure(
        "StorageSecretMissing",
        "",
        Remedy(
            "Create the Secret that the parameters of StorageClass {class} name "
            "(provisioner-secret-name), or correct them.",
            target="StorageClass/{class}",
        ),
    ),
    Failure(
        "StorageParameterWrong",
        "",
        Remedy(
            "Correct the parameters of StorageClass {class}: its driver does not know or accept what "
            "the message names.",
            target="StorageClass/{class}",
        ),
    ),
)
"""Why a provisioner makes no volume, in its own words."""


_IN_VAIN = re.compile(r"find available persistent volumes to bind|binding volumes: context deadline exceeded")


def _pinned(case: Case, claim: Object) -> _Why | None:
    """Who names his node leaves out the scheduler, for whom such a claim waits.

    https://kubernetes.io/docs/concepts/scheduling-eviction/assign-pod-node/#nodename
    """
    for workload in case.workloads:
        template = fields.mapping(workload.object, "spec", "template")
        node = fields.text(template, "spec", "nodeName")
        if node and workload.namespace == fields.namespace(claim) and fields.name(claim) in claims_of(template):
            return _Why(
                "NodeNameSet",
                f"it waits for the scheduler, whom {workload.ref} leaves out by its nodeName",
                90,
                "",
                (citing.of_object(workload.object, "spec.template.spec.nodeName"),),
                Remedy(
                    f"Take nodeName out of {workload.short}, and use nodeSelector: kubernetes.io/hostname: {node}.",
                    target=workload.short,
                ),
            )
    return None


def _unbound(case: Case, claim: Object, phase: str) -> Finding | None:
    users = case.topology.pods_of(claim)
    events = case.events(claim)
    bad = [e for e in events if fields.text(e, "reason") in _BAD]
    wrong = _undriven(case, claim) or _why(case, claim)
    if not bad and phase == "Pending":
        waits = any(fields.text(e, "reason") == "WaitForFirstConsumer" for e in events)
        # Whether the scheduler looked for a pod's volumes already, and found none on any node.
        told = [fields.text(e, "message") for p in users for e in case.events(p, "FailedScheduling")]
        in_vain = wrong is not None and any(map(_IN_VAIN.search, told))
        elsewhere = wrong is None and bool(told) and not any(map(_OF_CLAIMS.search, told))
        pinned = _pinned(case, claim) if waits else None
        wrong = pinned or wrong
        sure = wrong is not None and wrong.reason in ("VolumeReleased", "DriverMissing")
        if pinned is None and not sure and (not users or (waits and not in_vain) or elsewhere):
            return None  # waits for a pod, as it should
    users = users or _waiting_for(case, claim)
    class_name = fields.text(claim, "spec", "storageClassName")
    said = clean_line(fields.text(bad[0], "message"))[:300] if bad else ""
    refused, known = recognised(said, _REFUSALS), told_by_product(said)
    by_cloud = tools.refused_by_cloud(claim, said).get("remedy", "") if said and refused is None else ""
    why = wrong or _Why(
        fields.text(bad[0], "reason") if bad else phase,
        said + (known.meaning if known else "") or "no volume was found for it",
        86 if bad else 76,
        "",
        (),
        known.advice["remedy"]
        if known
        else refused[0].remedy.replace("{class}", class_name)
        if refused is not None
        else by_cloud
        and Remedy(
            f"It is the driver of StorageClass {class_name} that fails. {by_cloud}", target=f"StorageClass/{class_name}"
        ),
    )
    evidence = [citing.of_object(claim, "status.phase"), *(citing.of_event(e) for e in bad[:2]), *why.evidence]
    workloads = [w for p in users if (w := case.workload_of(p)) is not None]
    facts = {"claim": fields.name(claim), "reason": why.reason, "storageClass": class_name, "volume": why.volume}
    facts["remedy"] = why.remedy
    if workloads:
        facts["dependent"] = workloads[0].short
    found = of_object(
        Cause.VOLUME_CLAIM_PENDING,
        claim,
        confidence=why.confidence,
        summary=f"claim {fields.name(claim)} is {phase}: {why.words}",
        evidence=evidence,
        facts={k: v for k, v in facts.items() if v},
        about=[*users, *workloads],
    )
    return replace(found, depends_on=_provisioner(case, class_name))


_UNBOUND = re.compile(r"unbound (?:immediate )?PersistentVolumeClaims")


def _waiting_for(case: Case, claim: Object) -> list[Object]:
    """Pods that wait for a claim, where a paste leaves out for which: for the only one, or one that has their name."""
    place = fields.namespace(claim)
    beside = (one for one in case.evidence.of(kinds.PERSISTENT_VOLUME_CLAIM) if fields.namespace(one) == place)
    alone = sum(fields.text(one, "status", "phase") == "Pending" for one in beside) == 1
    return [
        pod
        for workload in (case.workloads if case.evidence.pasted else ())
        if workload.namespace == place and (alone or f"-{workload.name}-" in f"-{fields.name(claim)}-")
        for pod in workload.living
        if not claims_of(pod) and fields.condition(pod, "PodScheduled").get("status") == "False"
        if any(_UNBOUND.search(fields.text(event, "message")) for event in case.events(pod, "FailedScheduling")[:1])
    ]


def _provisioner(case: Case, class_name: str) -> frozenset[str]:
    """Who would make the volume, if something ails him."""
    named = (c for c in case.evidence.of(kinds.STORAGE_CLASS) if fields.name(c) == class_name)
    makers = responsible(case, fields.text(next(named, None), "provisioner"))
    return frozenset(workload.ref for workload in makers if case.sick_of(workload))


def _why(case: Case, claim: Object) -> _Why | None:
    """By comparing the claim with the volumes; None when there is nothing to compare with."""
    class_name = fields.text(claim, "spec", "storageClassName")
    classes = case.evidence.of(kinds.STORAGE_CLASS)
    named = next((c for c in classes if fields.name(c) == class_name), None)
    if class_name and named is not None and fields.text(named, "provisioner") != "kubernetes.io/no-provisioner":
        return None
    volumes = case.evidence.of(kinds.PERSISTENT_VOLUME)
    asked = fields.text(claim, "spec", "volumeName")
    candidates = [v for v in volumes if not asked or fields.name(v) == asked]
    missing = (_class_missing(case, claim, class_name) or _no_default(case, claim)) if named is None else None
    if not candidates:
        return missing or _without_volume(case, asked)
    mismatches = [(_mismatches(claim, v), v) for v in candidates]
    mismatches.sort(key=lambda found: (len(found[0]), "VolumeOccupied" in found[0]))
    wrong, volume = mismatches[0]
    if not wrong:
        return None
    if missing is not None and "StorageClassMismatch" in wrong and len(wrong) > 1:
        return missing  # no volume is near: the closest one is somebody else's
    name, shown = fields.name(volume), [_MISMATCHES[reason] for reason in wrong]
    words = "; ".join(f"{said} of volume {name}" for said, _, _ in shown)
    evidence = [citing.of_object(claim, path) for _, path, _ in shown if path]
    evidence += [citing.of_object(volume, path) for _, _, path in shown]
    remedy = _FREED.format(volume=name) if wrong == ["VolumeReleased"] else ""
    return _Why(wrong[0], words, 93 if len(wrong) == 1 else 82, name, tuple(evidence), remedy)


_FREED = Remedy(
    explanation="Its data is still there.",
    action="To have the new claim take it, remove the old claim from the volume: kubectl patch pv "
    '{volume} --type json -p \'[{{"op":"remove","path":"/spec/claimRef"}}]\'',
)


_IN_CLOUDS = {
    "ebs.csi.aws.com": "on EKS the add-on aws-ebs-csi-driver, with a role that has AmazonEBSCSIDriverPolicy",
    "efs.csi.aws.com": "on EKS the add-on aws-efs-csi-driver",
    "disk.csi.azure.com": "on AKS: az aks update --enable-disk-driver",
    "pd.csi.storage.gke.io": "on GKE the add-on GcePersistentDiskCsiDriver",
}


_AWAITED = re.compile(r"""external provisioner ['"](?P<driver>[\w./-]+)['"]""")
_OF_DRIVER = re.compile(r"provisioner is provisioning volume|failed to provision volume with", re.IGNORECASE)
_LONG = 10
"""Such events: the controller writes one every 15 s, and a driver that works needs few."""


def _undriven(case: Case, claim: Object) -> _Why | None:
    """None where its driver runs, which then says itself why it makes no volume, or may run out of sight."""
    waits = case.events(claim, "ExternalProvisioning")
    awaited = _AWAITED.search(fields.text(waits[0], "message")) if waits else None
    driver = awaited["driver"] if awaited is not None else ""
    runs = any(driver.partition(".")[0] in title(case, workload) for workload in case.workloads)
    said = (fields.text(event, "message") for event in case.events(claim, "Provisioning", "ProvisioningFailed"))
    answered = any(map(_OF_DRIVER.search, said))
    # Drivers run in namespaces of their own, or among the cluster's.
    asked = all_read(case.evidence, kinds.DAEMON_SET)
    listed = asked and any(workload.namespace != fields.namespace(claim) for workload in case.workloads)
    in_vain = case.evidence.pasted and (fields.integer(waits[0], "count") or 0) > _LONG if waits else False
    if not driver or runs or answered or not (asked or in_vain):
        return None
    where = _IN_CLOUDS.get(driver, "its chart or add-on, with its controller")
    return _Why(
        "DriverMissing",
        f"nothing here runs the driver {driver}, which makes volumes of its storage class"
        if listed
        else f"the driver {driver}, which is to make its volume, does not answer: most often it is not installed",
        88 if listed else 76,
        "",
        (citing.of_event(waits[0]),),
        f"Install the CSI driver {driver}: {where}. The claim is then served by itself.",
    )


def _class_missing(case: Case, claim: Object, class_name: str) -> _Why | None:
    """The claim's class is not among those that were read, or the controller says that there is none."""
    said = f'"{class_name}" not found'
    told = any(said in fields.text(e, "message") for e in case.events(claim, "ProvisioningFailed"))
    if not class_name or not (told or all_read(case.evidence, kinds.STORAGE_CLASS)):
        return None
    cited = (citing.of_object(claim, "spec.storageClassName"),)
    remedy = Remedy(
        f"Create StorageClass {class_name}; or delete the claim, and make it again with one that "
        "there is (kubectl get storageclass): its class cannot be changed.",
        target=f"StorageClass/{class_name}",
        creates_target=True,
    )
    return _Why("StorageClassMissing", f"storage class {class_name} does not exist", 92, "", cited, remedy)


_DEFAULT = "storageclass.kubernetes.io/is-default-class"


def _no_default(case: Case, claim: Object) -> _Why | None:
    """The claim leaves the class to the cluster, and none of those that were read is its default.

    https://kubernetes.io/docs/concepts/storage/persistent-volumes/#retroactive-default-storageclass-assignment
    """
    classes = case.evidence.of(kinds.STORAGE_CLASS)
    if not (classes and all_read(case.evidence, kinds.STORAGE_CLASS)) or "storageClassName" in fields.mapping(
        claim, "spec"
    ):
        return None
    if any(fields.strings(c, "metadata", "annotations").get(_DEFAULT) == "true" for c in classes):
        return None
    names = ", ".join(fields.name(c) for c in classes[:4])
    return _Why(
        "NoDefaultClass",
        f"it names no storage class, and none of the cluster's ({names}) is the default",
        92,
        "",
        (citing.of_object(classes[0], "metadata.name"),),
        f'Mark one of them as the default (annotation {_DEFAULT}: "true"); a claim that waits takes it then.',
    )


def _without_volume(case: Case, asked: str) -> _Why | None:
    if asked and all_read(case.evidence, kinds.PERSISTENT_VOLUME):
        return _Why("VolumeMissing", f"volume {asked} does not exist", 90, asked, ())
    return None


_CLASS, _ACCESS, _MODE = "spec.storageClassName", "spec.accessModes", "spec.volumeMode"
_MISMATCHES = {
    "StorageClassMismatch": ("its storage class is not that", _CLASS, _CLASS),
    "SelectorMismatch": ("its selector does not match the labels", "spec.selector", "metadata.labels"),
    "AccessModeMismatch": ("it asks for access modes that are not those", _ACCESS, _ACCESS),
    "CapacityMismatch": (
        "it asks for more than the capacity",
        "spec.resources.requests.storage",
        "spec.capacity.storage",
    ),
    "VolumeModeMismatch": ("its volume mode is not that", _MODE, _MODE),
    "VolumeOccupied": ("another claim holds the place", "", "spec.claimRef"),
    "VolumeReleased": ("a deleted claim of the same name still holds the place", "", "status.phase"),
}
"""What is said of each, and the fields of the claim and of the volume that show it."""


def _mismatches(claim: Object, volume: Object) -> list[str]:
    """What keeps the claim from this volume, in the order in which a person would look."""
    found = []
    if fields.text(claim, "spec", "storageClassName") != fields.text(volume, "spec", "storageClassName"):
        found.append("StorageClassMismatch")
    if not matches_selector(fields.strings(volume, "metadata", "labels"), fields.mapping(claim, "spec", "selector")):
        found.append("SelectorMismatch")
    modes = fields.words(claim, "spec", "accessModes")
    if not set(modes) <= set(fields.words(volume, "spec", "accessModes")):
        found.append("AccessModeMismatch")
    wanted = fields.quantity(claim, "spec", "resources", "requests", "storage")
    held = fields.quantity(volume, "spec", "capacity", "storage")
    if wanted is not None and held is not None and wanted > held:
        found.append("CapacityMismatch")
    mode = [fields.text(o, "spec", "volumeMode") or "Filesystem" for o in (claim, volume)]
    if mode[0] != mode[1]:
        found.append("VolumeModeMismatch")
    if _occupied(claim, volume):
        found.append("VolumeOccupied")
    if _kept(claim, volume):
        found.append("VolumeReleased")
    return found


def _occupied(claim: Object, volume: Object) -> bool:
    holder = fields.mapping(volume, "spec", "claimRef")
    here = (fields.namespace(claim), fields.name(claim))
    if holder and (fields.text(holder, "namespace"), fields.text(holder, "name")) != here:
        return True
    return not holder and fields.text(volume, "status", "phase") in ("Released", "Failed")


def _kept(claim: Object, volume: Object) -> bool:
    """Whether the volume was another one's of the same name, by whose uid it knows him.

    https://kubernetes.io/docs/concepts/storage/persistent-volumes/#retain
    """
    released = fields.text(volume, "status", "phase") == "Released" and not _occupied(claim, volume)
    return released and bool(fields.mapping(volume, "spec", "claimRef"))
