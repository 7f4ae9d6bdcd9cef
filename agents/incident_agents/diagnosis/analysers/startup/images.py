"""The image cannot be pulled: not found, not allowed, or the registry does not answer."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace

from incident_agents.diagnosis.analysers.startup import image_reference
from incident_agents.diagnosis.analysers.startup.moved_images import moved
from incident_agents.diagnosis.analysers.startup.pull_failures import (
    AMBIGUOUS,
    NETWORK,
    OF_KUBELET,
    REFUSED,
    PullFailure,
    failure_of,
    mirror,
)
from incident_agents.diagnosis.case import Case, grouped
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.known_errors import advice_about
from incident_agents.diagnosis.topology.names import nearest
from incident_agents.diagnosis.topology.registries import serving
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.ports import Object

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
_FULL = phrases("DiskFull")
_FAILED = ("Failed", "InspectFailed", "ErrImageNeverPull")
_NAMED = re.compile(r'\bimage (?:tag )?"(?P<image>[^"\s]{1,512})"')
"""https://github.com/kubernetes/kubernetes/blob/master/pkg/kubelet/images/image_manager.go"""


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each workload and container that waits for its image."""
    waiting = ((w, pod, c) for w, pod in case.sick for c in pods.containers(pod) if c.waiting in _REASONS)
    for group in grouped(waiting, lambda one: (one[0].ref, one[2].name)).values():
        workload, _, container = group[0]
        yield from _findings(case, workload, [pod for _, pod, _ in group], container)


def _findings(case: Case, workload: Workload, sick: list[Object], container: pods.Container) -> Iterator[Finding]:
    pod = sick[0]
    image = fields.text(container.spec, "image") or fields.text(container.status, "image") or _named(case, pod)
    events = [
        e
        for e in case.events(pod, *_FAILED)
        if "image" in fields.text(e, "message").lower() and (not image or image in fields.text(e, "message"))
    ]
    said = " ".join([container.waiting_message, *(fields.text(e, "message") for e in events[:4])])
    # Names of images may hold words such as "denied": they say nothing about the answer.
    said = said.replace(image, " ") if image else said
    if _FULL.search(said):
        # The registry gave it: the node is what is full. Of one that is known, the analyser of nodes tells.
        if not fields.text(pod, "spec", "nodeName"):
            yield _without_room(workload, sick, image, events)
        return
    secret_missing = case.events(pod, "FailedToRetrieveImagePullSecret")
    absent = image_reference.absent_secrets(case, pod, secret_missing)
    previous = fields.text(workload.previous_container(container.name), "image")
    changed = bool(previous) and previous != image

    evidence = [citing.of_object(pod, f"{container.path}.state.waiting.reason")]
    if container.waiting_message:
        evidence.append(citing.of_object(pod, f"{container.path}.state.waiting.message"))
    evidence += [citing.of_event(e) for e in events[:2] + secret_missing[:1]]

    unknown = bool(secret_missing) or image_reference.without_login(case, pod, image)
    known = _known(case, workload, pod, image, absent)
    if asked := mirror(said):
        known["host"] = f"mirror {asked}"
    told = [(one, _words(one, known, said, absent)) for one in _failures(container.waiting, said, unknown=unknown)]
    told = told or [
        (
            PullFailure("", words, cause=cause, sure=sure, problem=image_reference.problem(image)),
            f"{_SAY[cause]}: {words}",
        )
        for cause, sure, words in (image_reference.guessed(case, pod, image, previous) if image else ())
    ]
    tail = f"; the newest revision changed it from {previous}" if changed else ""
    back = workload.recent_rollout and workload.served is not None
    for failure, words in told:
        # What is wrong with the image itself is taken back with the revision that brought it.
        remedy = "" if back and failure.cause is Cause.IMAGE_NOT_FOUND else failure.remedy.format_map(known)
        if failure.cause is Cause.IMAGE_NOT_FOUND and (now := moved(image)):
            remedy = Remedy(
                explanation="Its publisher moved it:",
                action=f"name {now[:120]}, a copy in a registry of your own, or a newer image.",
            )
        advice = advice_about(said)
        yield of_workload(
            failure.cause,
            workload,
            sick,
            container.name,
            confidence=failure.sure + (5 if changed and workload.recent_rollout else 0),
            summary=f"{f'image {image}' if image else 'the image'} of container {container.name} {words}{tail}",
            evidence=evidence,
            facts={
                "image": image,
                "previousImage": previous if changed else "",
                "reason": failure.reason,
                "remedy": advice.get("remedy", remedy),
                "avoid": advice.get("avoid", failure.cause.record.avoid),
                "problem": failure.problem if failure.cause is Cause.IMAGE_REGISTRY_UNREACHABLE else "",
            },
            depends_on=serving(case, image) if failure.cause is Cause.IMAGE_REGISTRY_UNREACHABLE else (),
        )


def _named(case: Case, pod: Object) -> str:
    """The image that the kubelet's events complain of: a table of pods shows none."""
    found = (_NAMED.search(fields.text(event, "message")) for event in case.events(pod, *_FAILED, "BackOff"))
    return next((one["image"] for one in found if one is not None), "")


def _without_room(workload: Workload, sick: list[Object], image: str, events: list[Object]) -> Finding:
    name = fields.name(sick[0])
    return of_workload(
        Cause.NODE_PRESSURE,
        workload,
        sick,
        confidence=80,
        summary=f"the disk on which the node of pod {name} keeps images has no room for {image or 'its image'}",
        evidence=[citing.of_event(event) for event in events[:2]],
        facts={
            "reason": "NoSpaceLeft",
            "condition": "DiskPressure",
            "remedy": "Free space on its node (crictl rmi --prune removes unused images), or give it a larger disk. "
            f"Which node it is: kubectl get pod {name} -n {workload.namespace} -o wide",
        },
    )


_SAY = {
    Cause.IMAGE_NOT_FOUND: "does not exist in its registry",
    Cause.IMAGE_PULL_UNAUTHORIZED: "may not be pulled: the registry wants other credentials",
    Cause.IMAGE_REGISTRY_UNREACHABLE: "cannot be pulled: its registry does not answer",
}
"""Of what is only guessed."""


def _failures(reason: str, said: str, *, unknown: bool) -> list[PullFailure]:
    """What the registry said may mean, the likeliest first; nothing when its words were not kept.

    ``unknown``: the pod has no login for the registry, or names a Secret that is missing.
    """
    if reason in OF_KUBELET:
        return [OF_KUBELET[reason]]
    found = failure_of(said)
    if unknown and (found is None or found in (AMBIGUOUS, REFUSED)):
        return [replace(REFUSED, sure=70 if found is None else 90)]
    if found is AMBIGUOUS:
        return [AMBIGUOUS, replace(REFUSED, sure=58)]
    return [found] if found is not None else []  # only "Back-off pulling image": the reason is in an event that is gone


def _words(failure: PullFailure, known: dict[str, str], said: str, absent: list[str]) -> str:
    if absent and failure.cause is Cause.IMAGE_PULL_UNAUTHORIZED and failure.remedy == "{login}":
        return (
            f"may not be pulled without a login, and its pull Secret {' or '.join(absent)} does not exist in its "
            f"namespace{known['elsewhere']}"
        )
    asked = f"; the node asked {known['host']}" if failure in NETWORK and mirror(said) else ""
    near = f"; other images come from {known['near']}" if failure.reason == "DNSFailure" and known["near"] else ""
    return f"{failure.words}{asked}{near}"


def _known(case: Case, workload: Workload, pod: Object, image: str, absent: list[str]) -> dict[str, str]:
    """What advice refers to. ``absent``: its pull Secrets that do not exist."""
    reference = image_reference.parsed(image)
    node = case.find(kinds.NODE, "", fields.text(pod, "spec", "nodeName"))
    secrets = " or ".join(image_reference.pull_secrets(pod))
    login = Remedy(
        f"Give it one: a Secret for {reference.host} in the imagePullSecrets of {workload.short}.",
        target=workload.short,
    )
    if image_reference.logged_in_by_node(case, pod, image):
        login = (
            f"Renew the credentials by which the nodes log in to {reference.host} (their cloud identity, a service "
            "principal): other pods pull from there without a Secret."
        )
    if secrets:
        login = f"Correct the login for {reference.host} in pull Secret {secrets}."
    places = image_reference.holders(case, absent[0]) if absent else []
    if absent:
        how = f"as a copy of that in {places[0]}" if places else f"with a login for {reference.host}"
        login = f"Create pull Secret {absent[0]} in namespace {workload.namespace}, {how}."
    hosts = [host for host in image_reference.registries(case) if host != reference.host]
    return {
        "image": image,
        "host": reference.host,
        "near": nearest(reference.host, hosts),
        "node": f"node {fields.name(node)}" if node is not None else "the node",
        "platform": fields.text(node, "metadata", "labels", "kubernetes.io/arch") or "the platform of the node",
        "token": f"the token in pull Secret {secrets}" if secrets else "the token of the nodes",
        "login": login,
        "elsewhere": f"; namespace {' and '.join(places[:3])} has one of that name" if places else "",
        "corrected": image.lower() if image != image.lower() else "HOST/NAME:TAG, in lower case",
    }
