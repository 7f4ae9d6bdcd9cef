"""A container cannot be created because of an invalid mount, a missing subPath or runAsNonRoot."""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="mounts and container set-up",
    causes={Cause.CRASH_AFTER_ROLLOUT, Cause.POD_SECURITY_REFUSED, Cause.VOLUME_MOUNT_FAILED},
    needs=Needs(events=True),
)

_MOUNT_ERROR, _NON_ROOT_ERROR = get_phrases("MountRefused"), get_phrases("RootRefused")
_VOLUME = re.compile(r'(?:volumeMount|volume) "(?P<volume>[^"]{1,253})"')
_MOUNT_ADVICE = "Correct subPath and mountPath: both must be files or both directories, and subPath must exist."
_NON_NUMERIC_USER = re.compile(r"non-numeric user \((?P<user>[^)]{1,60})\)")
"""https://github.com/kubernetes/kubernetes/blob/master/pkg/kubelet/kuberuntime/security_context_others.go"""
_NUMERIC_USER_ADVICE = (
    "Set runAsUser in the pod template of {1} to the UID of user {0} (id -u {0} in the image), or use a numeric "
    "USER in the image."
)
_NON_ROOT_ADVICE = (
    "Set runAsUser in the pod template of {} to a non-root UID that the image supports, or build the image with a "
    "numeric USER."
)
_CONFIGURATION = re.compile(r"\b(?:configmap|secret)\b", re.IGNORECASE)
_CONFIG_ERROR = "CreateContainerConfigError"
_WAITING_REASONS = (_CONFIG_ERROR, "CreateContainerError", "RunContainerError", "CrashLoopBackOff")


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each container that the kubelet or runtime cannot create."""
    reported: set[tuple[str, str]] = set()
    for workload, pod in case.unhealthy_pods:
        for container in pods.containers(pod):
            key = (workload.ref, container.name)
            if container.waiting in _WAITING_REASONS and key not in reported:
                for text, cited in _kubelet_messages(case, pod, container):
                    if (finding := _classify_message(workload, pod, container, text, cited)) is not None:
                        reported.add(key)
                        yield finding
                        break
            if container.waiting == _CONFIG_ERROR and key not in reported and workload.recent_release:
                reported.add(key)
                yield from _attribute_to_release(workload, pod, container)


def _attribute_to_release(workload: Workload, pod: Object, container: pods.Container) -> Iterator[Finding]:
    """Attribute an unrecognised creation error to the newest revision if an earlier revision was healthy."""
    is_config_error = _CONFIGURATION.search(container.waiting_message)
    if not is_config_error and workload.only_newest([pod]) and workload.served is not None:
        yield build_workload_finding(
            Cause.CRASH_AFTER_ROLLOUT,
            workload,
            [pod],
            container.name,
            confidence=estimate(Basis.CIRCUMSTANTIAL, timing=True, gaps=1),
            summary=f"container {container.name} of the newest revision cannot be set up: "
            f"{clean_line(container.waiting_message) or container.waiting}",
            evidence=[citing.cite_object(pod, f"{container.path}.state.waiting")],
        )


def _kubelet_messages(case: Case, pod: Object, container: pods.Container) -> Iterator[tuple[str, Citation]]:
    yield container.waiting_message, citing.cite_object(pod, f"{container.path}.state.waiting.message")
    if (termination := container.termination()) is not None:
        yield fields.text(termination[1], "message"), citing.cite_object(pod, f"{termination[0]}.message")
    for event in case.events(pod, "Failed")[:6]:
        yield fields.text(event, "message"), citing.cite_event(event)


_STALE_SUBPATH_ADVICE = (
    "Delete the pod so that a new one mounts the volume. A restarted container cannot remount a subPath after its "
    "ConfigMap or Secret has changed."
)
"""https://github.com/kubernetes/kubernetes/issues/68211"""


def _classify_message(
    workload: Workload, pod: Object, container: pods.Container, text: str, cited: Citation
) -> Finding | None:
    """Return a finding if a container start error indicates an invalid mount or a runAsNonRoot violation."""
    if _MOUNT_ERROR.search(text):
        match = _VOLUME.search(text)
        remedy = _STALE_SUBPATH_ADVICE if "volume-subpaths" in text and container.restarts else _MOUNT_ADVICE
        facts = {"volume": match["volume"] if match is not None else "", "reason": clean_line(text), "remedy": remedy}
        cause, problem = Cause.VOLUME_MOUNT_FAILED, "one of its mounts is invalid"
    elif _NON_ROOT_ERROR.search(text):
        cause, problem = Cause.POD_SECURITY_REFUSED, "runAsNonRoot is set, but its image runs as root"
        facts = {
            "policy": "runAsNonRoot",
            "violation": clean_line(text),
            "remedy": _NON_ROOT_ADVICE.format(workload.short_ref),
        }
        if "runAsUser breaks" in text:
            problem = "runAsNonRoot is set, but its runAsUser is 0"
        if (match := _NON_NUMERIC_USER.search(text)) is not None:
            problem = f"runAsNonRoot cannot be verified because its image's user ({match['user']}) is not numeric"
            facts["remedy"] = _NUMERIC_USER_ADVICE.format(match["user"], workload.short_ref)
    else:
        return None
    return build_workload_finding(
        cause,
        workload,
        [pod],
        container.name,
        confidence=estimate(Basis.REPORTED, "pod spec"),
        summary=f"container {container.name} cannot be set up: {problem}: {clean_line(text)}",
        evidence=[cited, citing.cite_object(pod, f"{container.path}.state.waiting.reason")],
        facts=facts,
    )
