"""A volume is full."""

import re
from collections import Counter
from collections.abc import Iterator

from incident_agents._diagnosis.analysers.running.disk_consumers import find_disk_consumer
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding
from incident_agents._diagnosis.metrics.volumes import BYTES, INODES, VolumeUsage, read_volume_usage
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.alerts import is_firing
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import list_claims
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.quantity import format_memory
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="full volumes",
    causes={Cause.VOLUME_FULL},
    needs=Needs(kinds=(kinds.PERSISTENT_VOLUME_CLAIM,), queries=("volume_used", "volume_inodes_ratio")),
)

_NO_SPACE, _WATCHES = get_phrases("DiskFull"), get_phrases("TooManyWatches")
_FULL_RATIO = 0.95
_NEARLY_FULL_RATIO = 0.88
_INODE_ADVICE = Remedy(
    explanation="The volume holds too many files, regardless of their size (df -i).",
    action=(
        "Find the directory with du --inodes and delete unneeded small files, such as old sessions and caches. Or "
        "expand the claim, which also adds inodes."
    ),
)


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each bound claim that is full or nearly full."""
    for claim in case.evidence.list_objects(kinds.PERSISTENT_VOLUME_CLAIM):
        if fields.text(claim, "status", "phase") == "Bound" and (finding := _check_claim(case, claim)) is not None:
            yield finding


_FREE_PERCENT = re.compile(
    r"(\d{1,3}(?:\.\d+)?) ?%(?P<inodes> of its inodes)?(?: is| are)? (?:free(?P<free> inodes)?|available)"
)
"""The wording of
https://github.com/kubernetes-monitoring/kubernetes-mixin/blob/master/alerts/storage_alerts.libsonnet
"""


_VOLUME_ALERT_NAME = re.compile(r"(?:volume|disk|storage|pvc).{0,30}(?:fill|full|usage|space)", re.IGNORECASE)


def _usage_from_alerts(case: Case, claim: Object) -> Iterator[VolumeUsage]:
    """Yield the claim's usage as reported by firing alerts."""
    claim_labels = {"persistentvolumeclaim": fields.name(claim), "namespace": fields.namespace(claim)}
    for alert in case.alerts:
        if not alert.labels.items() >= claim_labels.items() or not is_firing(case, alert):
            continue
        if (match := _FREE_PERCENT.search(" ".join(alert.annotations.values()))) is not None:
            resource = INODES if match["inodes"] or match["free"] else BYTES
            yield VolumeUsage(1 - float(match[1]) / 100, citing.cite_alert(alert), resource)
        elif _VOLUME_ALERT_NAME.search(alert.name):
            yield VolumeUsage(_NEARLY_FULL_RATIO, citing.cite_alert(alert), f"alert {alert.name}", measured=False)


def _check_claim(case: Case, claim: Object) -> Finding | None:
    """Return a finding if the PersistentVolumeClaim is running out of space or inodes."""
    users = case.topology.pods_of(claim)
    errors = [
        (log, line)
        for pod in users
        for log, line in _find_errors_about_pod(case, pod)
        if _may_concern_claim(pod, claim, line)
    ]
    paths = {path for pod in users for path in _mount_paths(pod, claim)}
    readings = read_volume_usage(case, claim, paths - _ambiguous_mount_paths(case)) or list(
        _usage_from_alerts(case, claim)
    )
    fill = max(readings, key=lambda reading: reading.ratio, default=None)
    out_of_inodes = fill is not None and fill.resource == INODES
    if fill is None:
        # Without usage data, an error can be attributed only if the pods have a single claim.
        if not errors or any(len(list_claims(p)) != 1 for p in users):
            return None
        confidence, problem = estimate(Basis.INTERPRETED, gaps=1), "seems full: its pods report that no space is left"
    elif fill.ratio >= _FULL_RATIO:
        confidence, problem = (estimate(Basis.REPORTED, errors)), f"is full{fill.description}"
    elif fill.ratio >= _NEARLY_FULL_RATIO:
        confidence, problem = (estimate(Basis.OBSERVED, gaps=1 if errors else 2)), f"is nearly full{fill.description}"
    elif [reading.resource for reading in readings] == [BYTES] and any(
        f"{path}/" in line for path in paths for _, line in errors
    ):
        out_of_inodes, confidence = True, estimate(Basis.OBSERVED, alternatives=1)
        problem = (
            f"is probably out of inodes: no space is left for files there, with {fill.ratio:.0%} of its bytes used"
        )
    else:
        return None
    evidence = [reading.citation for reading in sorted(readings, key=lambda reading: -reading.ratio)[:2]]
    evidence += [citing.cite_log(log, line) for log, line in errors[:3]]
    evidence.append(citing.cite_object(claim, "status.capacity.storage"))
    facts = {"claim": fields.name(claim)}
    if out_of_inodes:
        facts["remedy"] = _INODE_ADVICE
    elif (consumer := next(filter(None, (find_disk_consumer(line) for _, line in errors)), None)) is not None:
        problem, facts["remedy"] = f"{problem}; it cannot write {consumer.description}", consumer.remedy
    if mounts := list(dict.fromkeys(mount for pod in users for mount in _describe_mounts(pod, fields.name(claim)))):
        facts["usedBy"] = "; ".join(mounts)[:256]
    if fill is not None and fill.measured and fill.ratio >= _NEARLY_FULL_RATIO:
        facts["usedPercent"] = str(round(fill.ratio * 100))
    size, cited = _capacity_facts(case, claim)
    return build_object_finding(
        Cause.VOLUME_FULL,
        claim,
        confidence=confidence,
        summary=f"the volume of claim {fields.name(claim)} {problem}",
        evidence=[*evidence, *cited],
        facts=facts | size,
        affected=[*users, *map(case.workload_of, users)],
    )


def _capacity_facts(case: Case, claim: Object) -> tuple[dict[str, str], list[Citation]]:
    """Return facts and citations for the claim's capacity, storage class and expandability."""
    facts, evidence = {}, []
    capacity = fields.quantity(claim, "status", "capacity", "storage")
    if capacity is not None:
        facts["capacity"] = format_memory(int(capacity))
    if (class_name := fields.text(claim, "spec", "storageClassName")) != "":
        facts["storageClass"] = class_name
        storage_class = case.topology.find(kinds.STORAGE_CLASS, None, class_name)
        if storage_class is not None:
            expandable = fields.flag(storage_class, "allowVolumeExpansion") is True
            facts["expandable"] = "true" if expandable else "false"
            evidence.append(citing.cite_object(storage_class, "allowVolumeExpansion"))
    return facts, evidence


def _describe_mounts(pod: Object, claim: str) -> Iterator[str]:
    """Yield the pod, image and path of each mount of the claim, which indicate what the volume holds."""
    for volume in fields.items(pod, "spec", "volumes"):
        if fields.text(volume, "persistentVolumeClaim", "claimName") != claim:
            continue
        for container in fields.items(pod, "spec", "containers"):
            for mount in fields.items(container, "volumeMounts"):
                if fields.text(mount, "name") == fields.text(volume, "name"):
                    image = fields.text(container, "image").rpartition("/")[2]
                    yield f"Pod {fields.name(pod)}, {image} at {fields.text(mount, 'mountPath')}"


_TEMPORARY_FILE_PATH = re.compile(r"(?<![\w.:/])(?:/dev/shm|(?:/var)?/(?:tmp|run))/[\w@%+~./-]+")
"""Paths that are certainly temporary files. Other paths in a log line may be URLs or index names."""
_SHARED_MEMORY = re.compile(r"shared.memory|\bshm\b", re.IGNORECASE)
"""Shared memory is a separate file system unless a volume is mounted there."""


def _may_concern_claim(pod: Object, claim: Object, line: str) -> bool:
    """Return True unless the error refers only to temporary files or shared memory outside the claim."""
    mount_paths = _mount_paths(pod, claim)
    if _SHARED_MEMORY.search(line) is not None:
        return any(mount_path.endswith("/shm") for mount_path in mount_paths)
    files = _TEMPORARY_FILE_PATH.findall(line)
    return not files or not mount_paths or any(path.startswith(mount_paths) for path in files)


def _mount_paths(pod: Object, claim: Object) -> tuple[str, ...]:
    """Return the paths at which the pod mounts the claim."""
    names = {fields.text(v, "name") for v in fields.items(pod, "spec", "volumes") if _uses_claim(v, claim)}
    mounts = [m for c in fields.items(pod, "spec", "containers") for m in fields.items(c, "volumeMounts")]
    return tuple(fields.text(m, "mountPath").rstrip("/") for m in mounts if fields.text(m, "name") in names)


@cached_per_case
def _ambiguous_mount_paths(case: Case) -> set[str]:
    """Return the mount paths used for several claims. ``df`` output for them cannot be attributed to one claim."""
    claims = case.evidence.list_objects(kinds.PERSISTENT_VOLUME_CLAIM)
    paths = Counter(
        p for claim in claims for p in {p for pod in case.topology.pods_of(claim) for p in _mount_paths(pod, claim)}
    )
    return {path for path, count in paths.items() if count > 1}


def _uses_claim(volume: Object, claim: Object) -> bool:
    return fields.text(volume, "persistentVolumeClaim", "claimName") == fields.name(claim)


def _find_errors_about_pod(case: Case, pod: Object) -> Iterator[tuple[Log, str]]:
    """Yield the pod's own disk-full errors and those in which other replicas name it."""
    workload = case.workload_of(pod)
    members = workload.pods if workload is not None else (pod,)
    names = {fields.name(replica) for replica in members}
    for member in members:
        for log, line in _find_disk_full_errors(case, member):
            mentioned = names.intersection(re.findall(r"[a-z0-9-]+", line))
            if fields.name(pod) in (mentioned - {log.pod} or {log.pod}):
                yield log, line


@cached_per_case
def _find_disk_full_errors(case: Case, pod: Object) -> Iterator[tuple[Log, str]]:
    for log in case.logs(pod):
        parsed_log = case.listen(log)
        errors = [
            remark for remark in parsed_log.find_matching_groups(_NO_SPACE) if _WATCHES.match(remark.line) is None
        ]
        if errors and (log.previous or parsed_log.recency(errors[-1].last) >= RECENCY_RECENT):
            yield log, errors[-1].line
