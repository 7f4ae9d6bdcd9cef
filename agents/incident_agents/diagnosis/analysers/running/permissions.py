"""A process may not read or write what is mounted for it, or its pod may not ask the API server."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from incident_agents.diagnosis.analysers.running.api_rights import cluster_wide, lacking
from incident_agents.diagnosis.case import Case, claim_of
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.exit_reason import exit_reason
from incident_agents.diagnosis.symptoms.log_matches import last_said
from incident_agents.diagnosis.symptoms.log_matches import said as said_again
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.evidence.logs.matcher import Phrases, holding
from incident_commander.evidence.structured import message_of
from incident_commander.ports import Object

QUESTION = Question(
    topic="file and API permissions",
    causes={Cause.RBAC_FORBIDDEN, Cause.VOLUME_PERMISSION_DENIED},
    needs=Needs(logs=True),
)

_DENIED = phrases("PermissionDenied", "FileDenied", "FileSystemReadOnly")
_READ_ONLY = phrases("FileSystemReadOnly")
_UNWRITABLE = phrases("FileSystemReadOnly", "NoTemporaryFiles")
_NOT_FILES = re.compile(
    r"for user|publickey|dial tcp|socket: permission|bind: permission|bind\(\)|to (?:table|database|schema)"
    r"|for (?:table|relation|sequence)|rpc error|\barn:aws|not authorized to perform",
    re.IGNORECASE,
)
"""Refusals of other things than files: databases, SSH, sockets, remote services."""
_PATH = re.compile(r"(?<![\w.])/[\w.@%+-]{1,80}(?:/[\w.@%+-]{1,80}){0,12}")
_FORBIDDEN = phrases("ApiForbidden")
_REFUSED = 3
"""Times until now that a container that is well was refused: requests that need the files fail."""
_ONCE = 40
"""Not said again, or long ago, by a workload that is well: what it asked for it can do without."""
_NOTED = 56
"""It may have been refused to whoever saved it."""
_SHORT = 200
_TOKENS = "/var/run/secrets/kubernetes.io/serviceaccount"


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each workload and container that is refused."""
    done: set[tuple[str, str, Cause]] = set()
    for workload in case.workloads:
        for pod in workload.living:
            for container in pods.containers(pod):
                for judge in (_volume, _rights):
                    found = judge(case, workload, pod, container)
                    if found is not None and (key := (workload.ref, container.name, found.cause)) not in done:
                        done.add(key)
                        yield found
    yield from _by_notes(case)


_ACCOUNT = re.compile(r"system:serviceaccount:(?P<place>[a-z0-9-]{1,63}):(?P<name>[a-z0-9.-]{1,253})")


def _by_notes(case: Case) -> Iterator[Finding]:
    """What a tool printed that somebody saved: a pipeline that may not install what it should."""
    for note in case.evidence.notes:
        for line in holding(note.lines, _FORBIDDEN.texts):
            match, whose = _FORBIDDEN.match(line), _ACCOUNT.search(line)
            if match is None or whose is None:
                continue
            place, name, verb, resource = whose["place"], whose["name"], match["verb"], match["resource"]
            missing = lacking(case, line, place, name, verb, resource)
            rule = f"a Role that lets it {verb} {resource}, and a RoleBinding in the namespace that the message names"
            helps = cluster_wide(line, f"{place}/{name}", verb, resource) or f"Give {place}/{name} {rule}."
            account = TargetRef(apiVersion="v1", kind="ServiceAccount", namespace=place, name=name)
            yield Finding(
                Cause.RBAC_FORBIDDEN,
                account,
                _NOTED,
                f"ServiceAccount {name} of namespace {place} may not {verb} {resource}: {message_of(line, 300)}",
                (citing.of_note(note, line),),
                {
                    "serviceAccount": name,
                    "verb": verb,
                    "resource": resource,
                    "remedy": missing.remedy if missing is not None else helps,
                },
                frozenset({str(account)}),
            )
            return


def _volume(case: Case, workload: Workload, pod: Object, container: pods.Container) -> Finding | None:
    well = container.ready and not container.restarts
    mounts = [m for m in fields.items(container.spec, "volumeMounts") if fields.text(m, "mountPath") != _TOKENS]
    if not well and (root := _root(case, workload, pod, container, mounts)) is not None:
        return root
    if not mounts:
        return None
    last = last_said(case, pod, container.name, _DENIED, unless=_NOT_FILES) if not well else None
    if last is not None and _ended_otherwise(case, pod, container.name, _DENIED):
        return None
    refused = said_again(case, workload, _DENIED, often=_REFUSED) if well else [last] if last is not None else []
    lines = [(entry, _mount(mounts, entry[1])) for entry in refused]
    if not lines:
        return None
    (log, line), (mount, sure) = next((found for found in lines if found[1][1]), lines[0])
    if well and not sure:
        return None
    n = fields.items(container.spec, "volumeMounts").index(mount)
    evidence = [
        citing.of_log(log, line),
        citing.of_object(pod, f"{container.spec_path}.volumeMounts[{n}].mountPath"),
        citing.of_object(pod, f"{container.path}.restartCount"),
    ]
    if fields.mapping(pod, "spec", "securityContext"):
        evidence.append(citing.of_object(pod, "spec.securityContext"))
    path = fields.text(mount, "mountPath")
    return of_workload(
        Cause.VOLUME_PERMISSION_DENIED,
        workload,
        [pod],
        container.name,
        confidence=76 if well else 90 if sure else 80,
        summary=f"container {container.name} may not use what is mounted at {path}: {message_of(line, 300)}",
        evidence=evidence,
        facts={
            "path": path,
            "claim": claim_of(pod, fields.text(mount, "name")),
            "remedy": _writable(pod, mount) if _READ_ONLY.search(line) and (sure or not _PATH.search(line)) else "",
        },
    )


def _writable(pod: Object, mount: dict[str, Any]) -> str:
    """What helps where a volume is read-only, which no other owner mends."""
    path, name = fields.text(mount, "mountPath"), fields.text(mount, "name")
    volume = next((one for one in fields.items(pod, "spec", "volumes") if one.get("name") == name), {})
    if volume.keys() & {"configMap", "secret", "projected", "downwardAPI"}:
        return f"Such a volume is always read-only: let an init container copy its files to an emptyDir at {path}."
    if fields.flag(mount, "readOnly") or fields.flag(volume, "persistentVolumeClaim", "readOnly"):
        return f"Take readOnly from the mount at {path} and its volume, or let the program write elsewhere."
    return Remedy(
        explanation=f"The pod does not ask for {path} to be read-only;",
        action="disks become so after errors. Look at its node (dmesg) and its storage, then delete the "
        "pod, so that the volume is mounted anew.",
    )


def _ended_otherwise(case: Case, pod: Object, container: str, words: Phrases) -> bool:
    """Whether it says why it ended, and that is no file: what a script could not write before did not end it."""
    reason = exit_reason(case, pod, container, _SHORT)
    if reason is None or not reason.settled:
        return False
    return words.match(reason.cited.value) is None or _NOT_FILES.search(reason.cited.value) is not None


def _root(
    case: Case, workload: Workload, pod: Object, container: pods.Container, mounts: list[dict[str, Any]]
) -> Finding | None:
    """The program writes into its image's own files, which its pod has made read-only."""
    if not fields.flag(container.spec, "securityContext", "readOnlyRootFilesystem"):
        return None
    said = last_said(case, pod, container.name, _UNWRITABLE)
    if (
        said is None
        or (mounts and _mount(mounts, said[1])[1])
        or _ended_otherwise(case, pod, container.name, _UNWRITABLE)
    ):
        return None
    path = next((match[0] for match in _PATH.finditer(said[1][:2000])), "")
    return of_workload(
        Cause.VOLUME_PERMISSION_DENIED,
        workload,
        [pod],
        container.name,
        confidence=88,
        summary=f"container {container.name} writes to its root file system, which is read-only, and no volume is "
        f"mounted there: {message_of(said[1], 300)}",
        evidence=[
            citing.of_log(*said),
            citing.of_object(pod, f"{container.spec_path}.securityContext.readOnlyRootFilesystem"),
            citing.of_object(pod, f"{container.path}.restartCount"),
        ],
        facts={"path": path},
    )


def _mount(mounts: list[dict[str, Any]], line: str) -> tuple[dict[str, Any], bool]:
    """The mount that the line names (by the longest path), else the first that may be written."""
    paths = [m[0] for m in _PATH.finditer(line[:2000])]
    under = [
        m
        for m in mounts
        if (at := fields.text(m, "mountPath").rstrip("/")) and any(p == at or p.startswith(f"{at}/") for p in paths)
    ]
    if under:
        return max(under, key=lambda m: len(fields.text(m, "mountPath"))), True
    data = [m for m in mounts if not fields.text(m, "subPath")]
    return (data or mounts)[0], False


def _rights(case: Case, workload: Workload, pod: Object, container: pods.Container) -> Finding | None:
    said = last_said(case, pod, container.name, _FORBIDDEN)
    match = _FORBIDDEN.match(said[1]) if said is not None else None
    if said is None or match is None:
        return None
    sick = not container.ready or container.restarts > 0
    missing = lacking(case, said[1], workload.namespace, match["account"], match["verb"], match["resource"])
    helps = cluster_wide(said[1], match["account"], match["verb"], match["resource"])
    return of_workload(
        Cause.RBAC_FORBIDDEN,
        workload,
        [pod],
        container.name,
        confidence=84 if sick else 58 if said_again(case, workload, _FORBIDDEN) else _ONCE,
        summary=f"ServiceAccount {match['account']} may not {match['verb']} {match['resource']}"
        f"{missing.words if missing is not None else ''}",
        evidence=[
            citing.of_log(*said),
            *(missing.cited if missing is not None else ()),
            citing.of_object(pod, "spec.serviceAccountName"),
        ],
        facts={
            "serviceAccount": match["account"],
            "verb": match["verb"],
            "resource": match["resource"],
            "remedy": missing.remedy if missing is not None else helps,
            "avoid": Cause.RBAC_FORBIDDEN.record.avoid if helps and missing is None else "",
        },
    )
