"""An image cannot be pulled: it does not exist, access is denied, or the registry is unreachable."""

import re
from collections.abc import Iterator
from dataclasses import replace

from incident_agents._diagnosis.analysers.startup.moved_images import find_new_location
from incident_agents._diagnosis.analysers.startup.pull_failures import (
    AMBIGUOUS,
    NETWORK,
    OF_KUBELET,
    REFUSED,
    PullFailure,
    find_mirror,
    match_pull_failure,
)
from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.known_errors import advise_on_core_message
from incident_agents._diagnosis.topology import image_reference
from incident_agents._diagnosis.topology.names import find_closest_name
from incident_agents._diagnosis.topology.registries import find_registry_workloads
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="image pulls",
    causes={
        Cause.IMAGE_NOT_FOUND,
        Cause.IMAGE_PULL_UNAUTHORIZED,
        Cause.IMAGE_REGISTRY_UNREACHABLE,
        Cause.NODE_PRESSURE,
    },
    needs=Needs(events=True),
)

_REASONS = frozenset(
    {
        "ErrImagePull",
        "ImagePullBackOff",
        "InvalidImageName",
        "ErrImageNeverPull",
        "RegistryUnavailable",
        "SignatureValidationFailed",
        "ImageInspectError",
    }
)
_DISK_FULL = get_phrases("DiskFull")
_FAILURE_EVENTS = ("Failed", "InspectFailed", "ErrImageNeverPull")
_IMAGE_IN_MESSAGE = re.compile(r'\bimage (?:tag )?"(?P<image>[^"\s]{1,512})"')
"""https://github.com/kubernetes/kubernetes/blob/master/pkg/kubelet/images/image_manager.go"""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield findings for each container that is waiting for its image."""
    waiting = ((w, pod, c) for w, pod in case.unhealthy_pods for c in pods.containers(pod) if c.waiting in _REASONS)
    for group in group_by(waiting, lambda entry: (entry[0].ref, entry[2].name)).values():
        workload, _, container = group[0]
        yield from _build_findings(case, workload, [pod for _, pod, _ in group], container)


def _build_findings(
    case: Case, workload: Workload, unhealthy: list[Object], container: pods.Container
) -> Iterator[Finding]:
    """Yield findings for a container whose image cannot be pulled."""
    pod = unhealthy[0]
    image = (
        fields.text(container.spec, "image") or fields.text(container.status, "image") or _image_from_events(case, pod)
    )
    events = [
        e
        for e in case.events(pod, *_FAILURE_EVENTS)
        if "image" in fields.text(e, "message").lower() and (not image or image in fields.text(e, "message"))
    ]
    message = " ".join([container.waiting_message, *(fields.text(e, "message") for e in events[:4])])
    # Remove the image name, which may contain misleading keywords such as "denied".
    message = message.replace(image, " ") if image else message
    if _DISK_FULL.search(message):
        # The node's disk is full. If the node is known, the node analyser reports it.
        if not fields.text(pod, "spec", "nodeName"):
            yield _build_disk_full_finding(workload, unhealthy, image, events)
        return
    secret_missing = case.events(pod, "FailedToRetrieveImagePullSecret")
    absent = image_reference.list_missing_pull_secrets(case, pod, secret_missing)
    previous = fields.text(workload.previous_container(container.name), "image")
    changed = bool(previous) and previous != image

    evidence = [citing.cite_object(pod, f"{container.path}.state.waiting.reason")]
    if container.waiting_message:
        evidence.append(citing.cite_object(pod, f"{container.path}.state.waiting.message"))
    evidence += [citing.cite_event(e) for e in events[:2] + secret_missing[:1]]

    no_credentials = bool(secret_missing) or image_reference.without_login(case, pod, image)
    placeholders = _build_placeholders(case, workload, pod, image, absent)
    if mirror_host := find_mirror(message):
        placeholders["host"] = f"mirror {mirror_host}"
    failures = [
        (candidate, _describe_failure(candidate, placeholders, message, absent))
        for candidate in _classify_failure(container.waiting, message, no_credentials=no_credentials)
    ]
    failures = failures or [
        (
            PullFailure(
                "",
                description,
                cause=cause,
                confidence=confidence,
                problem=image_reference.guess_registry_problem(image),
            ),
            Summary(_INFERRED_SUMMARIES[cause], description),
        )
        for cause, confidence, description in (
            image_reference.infer_pull_causes(case, pod, image, previous) if image else ()
        )
    ]
    tail = f"; the newest revision changed it from {previous}" if changed else ""
    can_roll_back = workload.recent_rollout and workload.served is not None
    for failure, description in failures:
        # A rollback fixes a bad image reference, so it needs no other advice.
        remedy = (
            "" if can_roll_back and failure.cause is Cause.IMAGE_NOT_FOUND else failure.remedy.format_map(placeholders)
        )
        if failure.cause is Cause.IMAGE_NOT_FOUND and (new_image := find_new_location(image)):
            remedy = Remedy(
                explanation="The publisher moved this image.",
                action=f"Use {new_image[:120]}, a copy in your own registry, or a newer image.",
            )
        advice = advise_on_core_message(message)
        yield build_workload_finding(
            failure.cause,
            workload,
            unhealthy,
            container.name,
            confidence=estimate(failure.confidence, timing=changed and workload.recent_rollout),
            summary=f"{f'image {image}' if image else 'the image'} of container {container.name} " + description + tail,
            evidence=evidence,
            facts={
                "image": image,
                "previousImage": previous if changed else "",
                "reason": failure.reason,
                "remedy": advice.get("remedy", remedy),
                "avoid": advice.get("avoid", failure.cause.record.avoid),
                "problem": failure.problem if failure.cause is Cause.IMAGE_REGISTRY_UNREACHABLE else "",
            },
            depends_on=find_registry_workloads(case, image)
            if failure.cause is Cause.IMAGE_REGISTRY_UNREACHABLE
            else (),
        )


def _image_from_events(case: Case, pod: Object) -> str:
    """Return the image named in the kubelet's events. kubectl table output does not include images."""
    matches = (
        _IMAGE_IN_MESSAGE.search(fields.text(event, "message"))
        for event in case.events(pod, *_FAILURE_EVENTS, "BackOff")
    )
    return next((match["image"] for match in matches if match is not None), "")


def _build_disk_full_finding(workload: Workload, unhealthy: list[Object], image: str, events: list[Object]) -> Finding:
    """Build the finding for an image pull that failed because the node's disk is full."""
    name = fields.name(unhealthy[0])
    return build_workload_finding(
        Cause.NODE_PRESSURE,
        workload,
        unhealthy,
        confidence=estimate(Basis.REPORTED, gaps=1),
        summary=f"the node of pod {name} does not have enough disk space for {image or 'its image'}",
        evidence=[citing.cite_event(event) for event in events[:2]],
        facts={
            "reason": "NoSpaceLeft",
            "condition": "DiskPressure",
            "remedy": "Free space on its node (crictl rmi --prune removes unused images), or give it a larger disk. "
            f"To find the node: `kubectl get pod {name} -n {workload.namespace} -o wide`",
        },
    )


_INFERRED_SUMMARIES = {
    Cause.IMAGE_NOT_FOUND: "does not exist in its registry",
    Cause.IMAGE_PULL_UNAUTHORIZED: "cannot be pulled: the registry denied access",
    Cause.IMAGE_REGISTRY_UNREACHABLE: "cannot be pulled: its registry is unreachable",
}
"""Summary clauses for causes that are inferred without the registry's response."""


def _classify_failure(reason: str, message: str, *, no_credentials: bool) -> list[PullFailure]:
    """Return the possible failures for a pull error, most likely first. Empty if the error text is unavailable.

    ``no_credentials`` means that the pod has no pull Secret for the registry or references a missing one.
    """
    if reason in OF_KUBELET:
        return [OF_KUBELET[reason]]
    failure = match_pull_failure(message)
    if no_credentials and (failure is None or failure in (AMBIGUOUS, REFUSED)):
        return [
            replace(REFUSED, confidence=estimate(Basis.INTERPRETED) if failure is None else estimate(Basis.REPORTED))
        ]
    if failure is AMBIGUOUS:
        return [AMBIGUOUS, replace(REFUSED, confidence=estimate(Basis.INTERPRETED, alternatives=1))]
    return [failure] if failure is not None else []  # only "Back-off pulling image" remains


def _describe_failure(failure: PullFailure, placeholders: dict[str, str], message: str, absent: list[str]) -> str:
    """Describe an image pull failure, noting missing pull Secrets, mirrors and similar hosts."""
    if absent and failure.reason in (REFUSED.reason, "LoginMissing"):
        return (
            f"cannot be pulled without credentials, and its pull Secret {' or '.join(absent)} does not exist in its "
            f"namespace{placeholders['elsewhere']}"
        )
    mirror_note = f"; the node used {placeholders['host']}" if failure in NETWORK and find_mirror(message) else ""
    similar_host_note = (
        f"; other images come from {placeholders['near']}"
        if failure.reason == "DNSFailure" and placeholders["near"]
        else ""
    )
    return failure.description + mirror_note + similar_host_note


def _build_placeholders(case: Case, workload: Workload, pod: Object, image: str, absent: list[str]) -> dict[str, str]:
    """Return the placeholder values for advice. ``absent`` lists the pod's missing pull Secrets."""
    reference = image_reference.parse_image(image)
    node = case.find(kinds.NODE, "", fields.text(pod, "spec", "nodeName"))
    secrets = " or ".join(image_reference.pull_secrets(pod))
    login: str = Remedy(
        f"Add a Secret for {reference.host} to the imagePullSecrets of {workload.short_ref}.",
        target=workload.short_ref,
    )
    if reference.host.endswith((".amazonaws.com", ".azurecr.io", ".pkg.dev", "gcr.io")):
        login += " Or allow the pull in the nodes' IAM role and the repository's policy."
    if image_reference.uses_node_credentials(case, pod, image):
        login = (
            f"Renew the nodes' credentials for {reference.host} (their cloud identity or service principal): other "
            "pods pull from it without a Secret."
        )
    if secrets:
        login = f"Correct the credentials for {reference.host} in pull Secret {secrets}."
    namespaces = image_reference.find_secret_namespaces(case, absent[0]) if absent else []
    if absent:
        contents = (
            f"as a copy of the one in {namespaces[0]}" if namespaces else f"with credentials for {reference.host}"
        )
        login = f"Create pull Secret {absent[0]} in namespace {workload.namespace}, {contents}."
    hosts = [host for host in image_reference.list_registries(case) if host != reference.host]
    return {
        "image": image,
        "host": reference.host,
        "near": find_closest_name(reference.host, hosts),
        "node": f"node {fields.name(node)}" if node is not None else "the node",
        "platform": fields.text(node, "metadata", "labels", "kubernetes.io/arch") or "the node's platform",
        "token": f"the token in pull Secret {secrets}" if secrets else "the nodes' token",
        "login": login,
        "elsewhere": f"; namespace {' and '.join(namespaces[:3])} has one of that name" if namespaces else "",
        "corrected": image.lower() if image != image.lower() else "HOST/NAME:TAG, in lower case",
    }
