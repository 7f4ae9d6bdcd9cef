"""A container lacks file permissions on a mount, or RBAC permissions for the Kubernetes API."""

import re
from collections.abc import Iterator
from typing import Any

from incident_agents._diagnosis.analysers.running.rbac_rules import cluster_scope_advice, find_missing_permission
from incident_agents._diagnosis.case import Case, find_claim
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.exit_reason import exit_reason
from incident_agents._diagnosis.symptoms.log_matches import find_last_match
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches as said_again
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.matcher import Phrases, filter_lines_containing
from incident_commander._facts.redaction.structured import get_message
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef

QUESTION = Question(
    topic="file and API permissions",
    causes={Cause.RBAC_FORBIDDEN, Cause.VOLUME_PERMISSION_DENIED},
    needs=Needs(logs=True),
)

_DENIED = get_phrases("PermissionDenied", "FileDenied", "FileSystemReadOnly")
_READ_ONLY = get_phrases("FileSystemReadOnly")
_UNWRITABLE = get_phrases("FileSystemReadOnly", "NoTemporaryFiles")
_NON_FILE_DENIAL = re.compile(
    r"for user|publickey|dial tcp|socket: permission|bind: permission|bind\(\)|to (?:table|database|schema)"
    r"|for (?:table|relation|sequence)|rpc error|\barn:aws|not authorized to perform",
    re.IGNORECASE,
)
"""Permission errors from databases, SSH, sockets and remote services rather than files."""
_PATH = re.compile(r"(?<![\w.])/[\w.@%+-]{1,80}(?:/[\w.@%+-]{1,80}){0,12}")
_FORBIDDEN = get_phrases("ApiForbidden")
_MIN_DENIALS = 3
"""Recent denials needed to report a healthy container, where only the requests that need the files fail."""
_MAX_QUOTE_LENGTH = 200
_TOKEN_MOUNT_PATH = "/var/run/secrets/kubernetes.io/serviceaccount"


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each container that is denied file or API access."""
    reported: set[tuple[str, str, Cause]] = set()
    for workload in case.workloads:
        for pod in workload.active_pods:
            for container in pods.containers(pod):
                for check in (_check_volume_access, _check_rbac):
                    finding = check(case, workload, pod, container)
                    if finding is not None and (key := (workload.ref, container.name, finding.cause)) not in reported:
                        reported.add(key)
                        yield finding
    yield from _check_notes(case)


_ACCOUNT = re.compile(r"system:serviceaccount:(?P<namespace>[a-z0-9-]{1,63}):(?P<name>[a-z0-9.-]{1,253})")


def _check_notes(case: Case) -> Iterator[Finding]:
    """Yield a finding for an RBAC denial in saved tool output, such as a deployment pipeline's log."""
    for note in case.evidence.notes:
        for line in filter_lines_containing(note.lines, _FORBIDDEN.texts):
            match, subject = _FORBIDDEN.match(line), _ACCOUNT.search(line)
            if match is None or subject is None:
                continue
            namespace, name, verb, resource = subject["namespace"], subject["name"], match["verb"], match["resource"]
            missing = find_missing_permission(case, line, namespace, name, verb, resource)
            rule = f"a Role that lets it {verb} {resource}, and a RoleBinding in the namespace from the error"
            advice = (
                cluster_scope_advice(line, f"{namespace}/{name}", verb, resource) or f"Give {namespace}/{name} {rule}."
            )
            account = TargetRef(apiVersion="v1", kind="ServiceAccount", namespace=namespace, name=name)
            yield Finding(
                Cause.RBAC_FORBIDDEN,
                account,
                estimate(Basis.INTERPRETED, alternatives=1),
                f"ServiceAccount {name} in namespace {namespace} lacks permission to {verb} {resource}: "
                f"{get_message(line, 300)}",
                (citing.cite_note(note, line),),
                {
                    "serviceAccount": name,
                    "verb": verb,
                    "resource": resource,
                    "remedy": missing.remedy if missing is not None else advice,
                },
                frozenset({str(account)}),
            )
            return


def _check_volume_access(case: Case, workload: Workload, pod: Object, container: pods.Container) -> Finding | None:
    """Return a finding if the container is denied access to a volume or a read-only root file system."""
    healthy = container.ready and not container.restarts
    mounts = [
        m for m in fields.items(container.spec, "volumeMounts") if fields.text(m, "mountPath") != _TOKEN_MOUNT_PATH
    ]
    if not healthy and (root := _check_read_only_root(case, workload, pod, container, mounts)) is not None:
        return root
    if not mounts:
        return None
    last = find_last_match(case, pod, container.name, _DENIED, unless=_NON_FILE_DENIAL) if not healthy else None
    if last is not None and _exited_for_other_reason(case, pod, container.name, _DENIED):
        return None
    denials = (
        said_again(case, workload, _DENIED, min_matches=_MIN_DENIALS) if healthy else [last] if last is not None else []
    )
    lines = [(entry, _find_mount(mounts, entry[1])) for entry in denials]
    if not lines:
        return None
    (log, line), (mount, path_matches) = next((candidate for candidate in lines if candidate[1][1]), lines[0])
    if healthy and not path_matches:
        return None
    n = fields.items(container.spec, "volumeMounts").index(mount)
    evidence = [
        citing.cite_log(log, line),
        citing.cite_object(pod, f"{container.spec_path}.volumeMounts[{n}].mountPath"),
        citing.cite_object(pod, f"{container.path}.restartCount"),
    ]
    if fields.mapping(pod, "spec", "securityContext"):
        evidence.append(citing.cite_object(pod, "spec.securityContext"))
    path = fields.text(mount, "mountPath")
    return build_workload_finding(
        Cause.VOLUME_PERMISSION_DENIED,
        workload,
        [pod],
        container.name,
        confidence=estimate(Basis.OBSERVED, not healthy, not healthy and path_matches),
        summary=f"container {container.name} is denied access to the volume at {path}: {get_message(line, 300)}",
        evidence=evidence,
        facts={
            "path": path,
            "claim": find_claim(pod, fields.text(mount, "name")),
            "remedy": _read_only_advice(pod, mount)
            if _READ_ONLY.search(line) and (path_matches or not _PATH.search(line))
            else "",
        },
    )


def _read_only_advice(pod: Object, mount: dict[str, Any]) -> str:
    """Return advice for a read-only volume, which changing file ownership cannot fix."""
    path, name = fields.text(mount, "mountPath"), fields.text(mount, "name")
    volume = next(
        (candidate for candidate in fields.items(pod, "spec", "volumes") if candidate.get("name") == name), {}
    )
    if volume.keys() & {"configMap", "secret", "projected", "downwardAPI"}:
        return (
            f"This volume type is always read-only: use an init container to copy its files to an emptyDir at {path}."
        )
    if fields.flag(mount, "readOnly") or fields.flag(volume, "persistentVolumeClaim", "readOnly"):
        return (
            f"Remove readOnly from the mount at {path} and its volume, or configure the application to write elsewhere."
        )
    return Remedy(
        explanation=f"{path} is read-only although the pod mounts it read-write.",
        action=(
            "Disk errors can cause this. Check the node (dmesg) and the storage, then delete the pod to remount the "
            "volume."
        ),
    )


def _exited_for_other_reason(case: Case, pod: Object, container: str, pattern: Phrases) -> bool:
    """Return True if the container exited with a known error unrelated to files, so an earlier denial was not
    fatal.
    """
    reason = exit_reason(case, pod, container, _MAX_QUOTE_LENGTH)
    if reason is None or not reason.settled:
        return False
    return pattern.match(reason.citation.value) is None or _NON_FILE_DENIAL.search(reason.citation.value) is not None


def _check_read_only_root(
    case: Case, workload: Workload, pod: Object, container: pods.Container, mounts: list[dict[str, Any]]
) -> Finding | None:
    """Return a finding if the container fails to write outside its volumes because of readOnlyRootFilesystem."""
    if not fields.flag(container.spec, "securityContext", "readOnlyRootFilesystem"):
        return None
    denial = find_last_match(case, pod, container.name, _UNWRITABLE)
    if (
        denial is None
        or (mounts and _find_mount(mounts, denial[1])[1])
        or _exited_for_other_reason(case, pod, container.name, _UNWRITABLE)
    ):
        return None
    path = next((match[0] for match in _PATH.finditer(denial[1][:2000])), "")
    return build_workload_finding(
        Cause.VOLUME_PERMISSION_DENIED,
        workload,
        [pod],
        container.name,
        confidence=estimate(Basis.OBSERVED, "write error", "mounts"),
        summary=f"container {container.name} writes to its root file system, which is read-only, and no volume is "
        f"mounted there: {get_message(denial[1], 300)}",
        evidence=[
            citing.cite_log(*denial),
            citing.cite_object(pod, f"{container.spec_path}.securityContext.readOnlyRootFilesystem"),
            citing.cite_object(pod, f"{container.path}.restartCount"),
        ],
        facts={"path": path},
    )


def _find_mount(mounts: list[dict[str, Any]], line: str) -> tuple[dict[str, Any], bool]:
    """Return the most specific mount containing a path in the line and True, or the likely data mount and False."""
    paths = [m[0] for m in _PATH.finditer(line[:2000])]
    matching = [
        m
        for m in mounts
        if (mount_path := fields.text(m, "mountPath").rstrip("/"))
        and any(p == mount_path or p.startswith(f"{mount_path}/") for p in paths)
    ]
    if matching:
        return max(matching, key=lambda m: len(fields.text(m, "mountPath"))), True
    data = [m for m in mounts if not fields.text(m, "subPath")]
    return (data or mounts)[0], False


def _check_rbac(case: Case, workload: Workload, pod: Object, container: pods.Container) -> Finding | None:
    """Return a finding if the container logs a Forbidden error from the Kubernetes API."""
    denial = find_last_match(case, pod, container.name, _FORBIDDEN)
    match = _FORBIDDEN.match(denial[1]) if denial is not None else None
    if denial is None or match is None:
        return None
    unhealthy = not container.ready or container.restarts > 0
    missing = find_missing_permission(
        case, denial[1], workload.namespace, match["account"], match["verb"], match["resource"]
    )
    advice = cluster_scope_advice(denial[1], match["account"], match["verb"], match["resource"])
    return build_workload_finding(
        Cause.RBAC_FORBIDDEN,
        workload,
        [pod],
        container.name,
        confidence=estimate(Basis.OBSERVED, unhealthy)
        if unhealthy
        else estimate(Basis.INTERPRETED, alternatives=1, impact=said_again(case, workload, _FORBIDDEN)),
        summary=f"ServiceAccount {match['account']} lacks permission to {match['verb']} {match['resource']}"
        f"{missing.description if missing is not None else ''}",
        evidence=[
            citing.cite_log(*denial),
            *(missing.citations if missing is not None else ()),
            citing.cite_object(pod, "spec.serviceAccountName"),
        ],
        facts={
            "serviceAccount": match["account"],
            "verb": match["verb"],
            "resource": match["resource"],
            "remedy": missing.remedy if missing is not None else advice,
            "avoid": Cause.RBAC_FORBIDDEN.record.avoid if advice and missing is None else "",
        },
    )
