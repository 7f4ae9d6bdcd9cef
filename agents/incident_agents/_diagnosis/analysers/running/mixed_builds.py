"""Detection of pods of one revision that run different builds because the image tag was overwritten."""

import re
from collections.abc import Iterator, Mapping, Sequence

from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.impact import find_affected_workloads
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

_MAX_BUILDS = 3
"""More distinct image IDs than this are an artefact of how the evidence was recorded."""


_IMMUTABLE_REFERENCE = re.compile(
    r":[^/]*(?:\d+\.\d+\.\d+|20\d{2}[-.]?\d{2}[-.]?\d{2}|\b[0-9a-f]{7,40}\b)[^/]*$|@sha256:"
)
"""Versions, dates, commits and digests. Differing image IDs for these usually come from registry differences."""


def find_mixed_builds(case: Case) -> Iterator[Finding]:
    """Yield a finding for each Deployment container that runs several builds, even without visible impact."""
    for workload in case.workloads:
        template_hashes = {
            fields.strings(pod, "metadata", "labels").get("pod-template-hash") for pod in workload.active_pods
        }
        if workload.kind == "Deployment" and len(template_hashes) == 1:
            yield from _check_workload(case, workload)


def _check_workload(case: Case, workload: Workload) -> Iterator[Finding]:
    """Yield a finding if the workload's pods run different image digests for one container."""
    running = [
        (pod, container) for pod in workload.active_pods for container in pods.containers(pod) if not container.init
    ]
    for name, instances in group_by(running, lambda pair: pair[1].name).items():
        builds = group_by(instances, lambda pair: _image_digest(pair[1].status))
        builds.pop("", None)
        if not 1 < len(builds) <= _MAX_BUILDS:
            continue
        minority = min(builds.values(), key=len)
        image = fields.text(minority[0][1].spec, "image")
        unhealthy = {build for build, pairs in builds.items() if any(case.is_unhealthy(pod) for pod, _ in pairs)}
        one_build_fails = len(unhealthy) == 1 and any(
            pod in workload.ready for b, pairs in builds.items() if b not in unhealthy for pod, _ in pairs
        )
        # A version tag is considered overwritten only if pods share builds and their health follows the build.
        if _IMMUTABLE_REFERENCE.search(image) and not (
            one_build_fails
            and len(builds) < len(instances)
            and "@" not in image
            and _is_health_uniform_per_build(case, builds)
        ):
            continue
        mutable = re.search(r"\d", image.rpartition("/")[2].partition(":")[2]) is None  # latest, main, production
        yield build_workload_finding(
            Cause.APPLICATION_ERROR,
            workload,
            confidence=estimate(Basis.REPORTED, "failing build", "healthy build")
            if one_build_fails
            else estimate(Basis.OBSERVED, alternatives=1, impact=mutable or find_affected_workloads(case, workload)),
            summary=Summary(
                f"pods of {workload.ref} run {len(builds)} different builds of the same tag {image}",
                f"it was moved to another image before {fields.name(minority[0][0])} started",
            ),
            evidence=[citing.cite_object(pairs[0][0], _image_id_path(pairs[0][0], name)) for pairs in builds.values()],
            facts={
                "remedy": (
                    f"Pin the working build in {workload.short_ref} by its digest or an immutable tag, so that all "
                    "pods "
                    "run the same image."
                )
            },
        )


def _is_health_uniform_per_build(case: Case, builds: Mapping[str, Sequence[tuple[Object, pods.Container]]]) -> bool:
    return all(len({case.is_unhealthy(pod) for pod, _ in pairs}) == 1 for pairs in builds.values())


def _image_digest(status: Object) -> str:
    """Return the image digest without the registry and repository."""
    return fields.text(status, "imageID").rpartition("@")[2].rpartition("/")[2]


def _image_id_path(pod: Object, container: str) -> str:
    statuses = fields.items(pod, "status", "containerStatuses")
    index = next(n for n, status in enumerate(statuses) if fields.text(status, "name") == container)
    return f"status.containerStatuses[{index}].imageID"
