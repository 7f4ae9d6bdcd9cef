"""Inference of why an image pull fails, by comparing its reference with images that are running.

Used when the registry's response is unavailable and the status shows only that the container is waiting.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.absence import is_known_absent
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.topology.configuration import secret_holders
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_WELL_KNOWN_REGISTRY = re.compile(
    r"(?:^|\.)(?:docker\.io|ghcr\.io|quay\.io|gcr\.io|registry\.k8s\.io|mcr\.microsoft\.com|public\.ecr\.aws|icr\.io"
    r"|pkg\.dev|amazonaws\.com|azurecr\.io|gitlab\.com)$"
)
"""Public and cloud registries, whose names resolve in any cluster with working DNS."""
_ANONYMOUS_REGISTRY = re.compile(r"(?:^|\.)(?:docker\.io|registry\.k8s\.io|mcr\.microsoft\.com|public\.ecr\.aws)$")
"""Registries that usually allow anonymous pulls."""


@dataclass(frozen=True, slots=True)
class Reference:
    """An image reference. ``repository`` excludes the host; ``tag`` includes its ``:`` or ``@``, or is empty."""

    host: str
    repository: str
    tag: str


def parse_image(image: str) -> Reference:
    """Parse an image reference. As in container runtimes, a host must contain a dot or colon, or be "localhost"."""
    host, slash, name = image.partition("/")
    if not slash or not ("." in host or ":" in host or host == "localhost"):
        host, name = "docker.io", image
    repository, at, digest = name.partition("@")
    repository, colon, tag = repository.partition(":")
    return Reference(host, repository, at + digest or colon + tag)


def infer_pull_causes(case: Case, pod: Object, image: str, previous: str) -> list[tuple[Cause, int, str]]:
    """Return possible causes of an unexplained pull failure with a low confidence and a reason, most likely first."""
    reference = parse_image(image)
    missing = [
        s for s in pull_secrets(pod) if _is_secret_missing(case, pod, s) and not _is_used_by_running_pod(case, s)
    ]
    if missing:
        return [
            (
                Cause.IMAGE_PULL_UNAUTHORIZED,
                estimate(Basis.OBSERVED, gaps=1),
                f"its pull secret {missing[0]} does not exist",
            )
        ]
    pulled = [parse_image(i) for i in [*_pulled_images(case), previous] if i]
    if any(k == reference for k in pulled):
        reason = "the same image runs elsewhere, so this node cannot reach the registry or is not authorised"
        return [
            (Cause.IMAGE_REGISTRY_UNREACHABLE, estimate(Basis.INTERPRETED, alternatives=1), reason),
            (Cause.IMAGE_PULL_UNAUTHORIZED, estimate(Basis.INTERPRETED, gaps=2), reason),
        ]
    if any((k.host, k.repository) == (reference.host, reference.repository) for k in pulled):
        return [
            (
                Cause.IMAGE_NOT_FOUND,
                estimate(Basis.CIRCUMSTANTIAL, "same registry", "same repository"),
                f"other images of {reference.repository} were pulled, not {reference.tag or 'its tag'}",
            )
        ]
    if any(k.host == reference.host for k in pulled):
        return [
            (
                Cause.IMAGE_NOT_FOUND,
                estimate(Basis.CIRCUMSTANTIAL, "same registry"),
                f"other images of {reference.host} were pulled",
            )
        ]
    if not _WELL_KNOWN_REGISTRY.search(reference.host):
        reason = f"no other image comes from {reference.host}, which is not a public registry"
        return [
            (Cause.IMAGE_REGISTRY_UNREACHABLE, estimate(Basis.INTERPRETED, gaps=1), reason),
            (Cause.IMAGE_PULL_UNAUTHORIZED, estimate(Basis.INTERPRETED, gaps=2), reason),
        ]
    reason = f"no other image comes from {reference.host}"
    if _ANONYMOUS_REGISTRY.search(reference.host):
        return [(Cause.IMAGE_NOT_FOUND, estimate(Basis.INTERPRETED, alternatives=1), reason)]
    return [
        (
            Cause.IMAGE_PULL_UNAUTHORIZED,
            estimate(Basis.INTERPRETED, alternatives=1),
            f"{reason}, and no pull secret is configured",
        ),
        (Cause.IMAGE_NOT_FOUND, estimate(Basis.INTERPRETED, gaps=2), reason),
    ]


def without_login(case: Case, pod: Object, image: str) -> bool:
    """Return True if the pod has no pull Secret but all running pods that use the same registry have one."""
    peers = _running_pods_by_registry(case).get(parse_image(image).host, [])
    return not pull_secrets(pod) and bool(peers) and all(pull_secrets(p) for p in peers)


def uses_node_credentials(case: Case, pod: Object, image: str) -> bool:
    """Return True if neither the pod nor the running pods that use its registry have a pull Secret."""
    peers = _running_pods_by_registry(case).get(parse_image(image).host, [])
    return not pull_secrets(pod) and bool(peers) and not any(pull_secrets(p) for p in peers)


def guess_registry_problem(image: str) -> str:
    """Return the likely ``problem`` fact for an unreachable registry: DNS, unless the registry is well known."""
    return "Network" if _WELL_KNOWN_REGISTRY.search(parse_image(image).host) else "DNS"


@cached_per_case
def list_registries(case: Case) -> list[str]:
    """Return the registry hosts of all successfully pulled images."""
    return sorted({parse_image(image).host for image in _pulled_images(case)})


def pull_secrets(pod: Object) -> list[str]:
    """Return the names of the pod's imagePullSecrets."""
    return [fields.text(s, "name") for s in fields.items(pod, "spec", "imagePullSecrets")]


_MISSING_SECRETS_MESSAGE = re.compile(r"image pull secrets \((?P<names>[^)]{1,500})\)")
"""https://github.com/kubernetes/kubernetes: pkg/kubelet/kubelet_pods.go, makePodPullSecrets"""


def list_missing_pull_secrets(case: Case, pod: Object, events: Iterable[Object]) -> list[str]:
    """Return the pod's missing pull Secrets, according to kubelet events or the collected Secrets."""
    matches = (_MISSING_SECRETS_MESSAGE.search(fields.text(event, "message")) for event in events)
    reported = [name.strip() for match in matches if match is not None for name in match["names"].split(",")]
    secrets_collected = bool(case.evidence.list_objects(kinds.SECRET))
    return list(dict.fromkeys(reported)) or [
        name for name in pull_secrets(pod) if secrets_collected and _is_secret_missing(case, pod, name)
    ]


@cached_per_case
def find_secret_namespaces(case: Case, secret: str) -> list[str]:
    """Return the namespaces that contain a Secret of this name, or else whose running pods use it as a pull Secret."""
    used = {fields.namespace(pod) for pod, images in _running_images(case) if images and secret in pull_secrets(pod)}
    return secret_holders(case, secret) or sorted(used)


def _is_secret_missing(case: Case, pod: Object, name: str) -> bool:
    return is_known_absent(case.evidence, kinds.SECRET, fields.namespace(pod), name)


def _is_used_by_running_pod(case: Case, secret: str) -> bool:
    """Return True if a running pod lists this pull Secret, so it is either unnecessary or was not collected."""
    return any(images and secret in pull_secrets(pod) for pod, images in _running_images(case))


@cached_per_case
def _running_pods_by_registry(case: Case) -> dict[str, list[Object]]:
    """Map each registry host to the pods running its images."""
    by_host: dict[str, list[Object]] = {}
    for pod, images in _running_images(case):
        for host in {parse_image(image).host for image in images}:
            by_host.setdefault(host, []).append(pod)
    return by_host


def _running_images(case: Case) -> Iterator[tuple[Object, list[str]]]:
    """Yield each pod with the images of its running containers."""
    for pod in (pod for workload in case.workloads for pod in workload.active_pods):
        yield pod, [fields.text(c.spec, "image") for c in pods.containers(pod) if c.running]


@cached_per_case
def _pulled_images(case: Case) -> list[str]:
    """Return the images of running and terminated containers."""
    containers = (c for w in case.workloads for p in w.active_pods for c in pods.containers(p))
    return sorted({fields.text(c.spec, "image") for c in containers if c.running or c.termination() is not None})
