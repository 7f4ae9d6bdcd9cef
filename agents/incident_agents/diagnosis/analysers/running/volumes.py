"""A volume is full."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator

from incident_agents.diagnosis.analysers.running.fillers import filler
from incident_agents.diagnosis.case import Case, once
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_object
from incident_agents.diagnosis.metrics.volumes import BYTES, INODES, Fill, fills
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.alerts import fires
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.quantity import format_memory
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.evidence import Log
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.evidence.logs.transcript import LATELY
from incident_commander.evidence.owners import claims_of
from incident_commander.ports import Object

QUESTION = Question(
    topic="full volumes",
    causes={Cause.VOLUME_FULL},
    needs=Needs(kinds=(kinds.PERSISTENT_VOLUME_CLAIM,), queries=("volume_used", "volume_inodes_ratio")),
)

_NO_SPACE, _WATCHES = phrases("DiskFull"), phrases("TooManyWatches")
_FULL = 0.95
_FILLING = 0.88
_FEWER_FILES = Remedy(
    explanation="It holds too many files, however small (df -i):",
    action="find the folder with du --inodes, and delete small files that nobody needs, as old sessions "
    "and caches; or expand the claim, which adds inodes too.",
)


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each claim in trouble."""
    for claim in case.evidence.of(kinds.PERSISTENT_VOLUME_CLAIM):
        if fields.text(claim, "status", "phase") == "Bound" and (found := _full(case, claim)) is not None:
            yield found


_FREE = re.compile(
    r"(\d{1,3}(?:\.\d+)?) ?%(?P<inodes> of its inodes)?(?: is| are)? (?:free(?P<free> inodes)?|available)"
)
"""In the words of https://github.com/kubernetes-monitoring/kubernetes-mixin/blob/master/alerts/storage_alerts.libsonnet"""


_FILLS = re.compile(r"(?:volume|disk|storage|pvc).{0,30}(?:fill|full|usage|space)", re.IGNORECASE)


def _by_alerts(case: Case, claim: Object) -> Iterator[Fill]:
    """What alerts that fire about the claim say."""
    named = {"persistentvolumeclaim": fields.name(claim), "namespace": fields.namespace(claim)}
    for alert in case.alerts:
        if not alert.labels.items() >= named.items() or not fires(case, alert):
            continue
        if (told := _FREE.search(" ".join(alert.annotations.values()))) is not None:
            what = INODES if told["inodes"] or told["free"] else BYTES
            yield Fill(1 - float(told[1]) / 100, citing.of_alert(alert), what)
        elif _FILLS.search(alert.name):
            yield Fill(_FILLING, citing.of_alert(alert), f"alert {alert.name}", measured=False)


def _full(case: Case, claim: Object) -> Finding | None:
    users = case.topology.pods_of(claim)
    complaints = [(log, line) for pod in users for log, line in _about(case, pod) if _meant(pod, claim, line)]
    paths = {path for pod in users for path in _paths(pod, claim)}
    known = fills(case, claim, paths - _shared_paths(case)) or list(_by_alerts(case, claim))
    fill = max(known, key=lambda one: one.ratio, default=None)
    of_inodes = fill is not None and fill.what == INODES
    if fill is None:
        # Without figures a complaint names no volume: it counts only where there is one to blame.
        if not complaints or any(len(claims_of(p)) != 1 for p in users):
            return None
        confidence, words = 60, "seems full: its pods report that no space is left"
    elif fill.ratio >= _FULL:
        confidence, words = (94 if complaints else 86), f"is full{fill.words}"
    elif fill.ratio >= _FILLING:
        confidence, words = (72 if complaints else 60), f"is nearly full{fill.words}"
    elif [one.what for one in known] == [BYTES] and any(f"{path}/" in line for path in paths for _, line in complaints):
        of_inodes, confidence = True, 66
        words = f"is probably out of inodes: no space is left for files there, with {fill.ratio:.0%} of its bytes used"
    else:
        return None
    evidence = [one.cited for one in sorted(known, key=lambda one: -one.ratio)[:2]]
    evidence += [citing.of_log(log, line) for log, line in complaints[:3]]
    evidence.append(citing.of_object(claim, "status.capacity.storage"))
    facts = {"claim": fields.name(claim)}
    if of_inodes:
        facts["remedy"] = _FEWER_FILES
    elif (by := next(filter(None, (filler(line) for _, line in complaints)), None)) is not None:
        words, facts["remedy"] = f"{words}; it cannot write {by.words}", by.remedy
    if used := list(dict.fromkeys(place for pod in users for place in _mounts(pod, fields.name(claim)))):
        facts["usedBy"] = "; ".join(used)[:256]
    if fill is not None and fill.measured and fill.ratio >= _FILLING:
        facts["usedPercent"] = str(round(fill.ratio * 100))
    size, cited = _size(case, claim)
    return of_object(
        Cause.VOLUME_FULL,
        claim,
        confidence=confidence,
        summary=f"the volume of claim {fields.name(claim)} {words}",
        evidence=[*evidence, *cited],
        facts=facts | size,
        about=[*users, *map(case.workload_of, users)],
    )


def _size(case: Case, claim: Object) -> tuple[dict[str, str], list[Citation]]:
    """How large it is and whether it can grow, as facts, with what shows that."""
    facts, evidence = {}, []
    capacity = fields.quantity(claim, "status", "capacity", "storage")
    if capacity is not None:
        facts["capacity"] = format_memory(int(capacity))
    if (class_name := fields.text(claim, "spec", "storageClassName")) != "":
        facts["storageClass"] = class_name
        storage_class = case.topology.find(kinds.STORAGE_CLASS, None, class_name)
        if storage_class is not None:
            grows = fields.flag(storage_class, "allowVolumeExpansion") is True
            facts["expandable"] = "true" if grows else "false"
            evidence.append(citing.of_object(storage_class, "allowVolumeExpansion"))
    return facts, evidence


def _mounts(pod: Object, claim: str) -> Iterator[str]:
    """Who has it where: the program and its path are what tells people what it holds."""
    for volume in fields.items(pod, "spec", "volumes"):
        if fields.text(volume, "persistentVolumeClaim", "claimName") != claim:
            continue
        for container in fields.items(pod, "spec", "containers"):
            for mount in fields.items(container, "volumeMounts"):
                if fields.text(mount, "name") == fields.text(volume, "name"):
                    image = fields.text(container, "image").rpartition("/")[2]
                    yield f"Pod {fields.name(pod)}, {image} at {fields.text(mount, 'mountPath')}"


_ELSEWHERE = re.compile(r"(?<![\w.:/])(?:/dev/shm|(?:/var)?/(?:tmp|run))/[\w@%+~./-]+")
"""What can be nothing but a file there; other paths may be those of a request, or of an index."""
_SHARED_MEMORY = re.compile(r"shared.memory|\bshm\b", re.IGNORECASE)
"""A file system of its own in every container, and on no volume unless one is mounted there."""


def _meant(pod: Object, claim: Object, line: str) -> bool:
    """Whether a complaint can be about the claim: not where all files that it names are elsewhere."""
    here = _paths(pod, claim)
    if _SHARED_MEMORY.search(line) is not None:
        return any(place.endswith("/shm") for place in here)
    files = _ELSEWHERE.findall(line)
    return not files or not here or any(path.startswith(here) for path in files)


def _paths(pod: Object, claim: Object) -> tuple[str, ...]:
    """Where a pod has the volume."""
    names = {fields.text(v, "name") for v in fields.items(pod, "spec", "volumes") if _is_of(v, claim)}
    mounts = [m for c in fields.items(pod, "spec", "containers") for m in fields.items(c, "volumeMounts")]
    return tuple(fields.text(m, "mountPath").rstrip("/") for m in mounts if fields.text(m, "name") in names)


@once
def _shared_paths(case: Case) -> set[str]:
    """Those at which pods have different volumes: what ``df`` printed of one may be of any."""
    claims = case.evidence.of(kinds.PERSISTENT_VOLUME_CLAIM)
    paths = Counter(p for one in claims for p in {p for pod in case.topology.pods_of(one) for p in _paths(pod, one)})
    return {path for path, times in paths.items() if times > 1}


def _is_of(volume: Object, claim: Object) -> bool:
    return fields.text(volume, "persistentVolumeClaim", "claimName") == fields.name(claim)


def _about(case: Case, pod: Object) -> Iterator[tuple[Log, str]]:
    """What it says itself, and what other members of its workload say of it by name."""
    workload = case.workload_of(pod)
    members = workload.pods if workload is not None else (pod,)
    names = {fields.name(one) for one in members}
    for member in members:
        for log, line in _complaints(case, member):
            named = names.intersection(re.findall(r"[a-z0-9-]+", line))
            if fields.name(pod) in (named - {log.pod} or {log.pod}):
                yield log, line


@once
def _complaints(case: Case, pod: Object) -> Iterator[tuple[Log, str]]:
    for log in case.logs(pod):
        listened = case.listen(log)
        heard = [remark for remark in listened.heard(_NO_SPACE) if _WATCHES.match(remark.line) is None]
        if heard and (log.previous or listened.recency(heard[-1].last) >= LATELY):
            yield log, heard[-1].line
