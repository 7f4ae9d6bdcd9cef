"""The stages and status of Flux's kustomize-controller and helm-controller."""

from collections.abc import Callable
from dataclasses import dataclass

from incident_commander._core.ports import Object
from incident_commander._fixes.gitops.source import HELM_RELEASE
from incident_commander.api.kinds import DEPLOYMENT
from incident_commander.api.meta import format_time
from incident_rehearsal._simulator.objects import copy_json, dig, name_of, namespace_of
from incident_rehearsal._simulator.world import World


@dataclass(slots=True)
class KustomizationRun:
    """A revision is attempted, then built and written, and is reported as applied only after its health checks."""

    build_seconds: float = 2.0
    health_timeout_seconds: float = 0.0
    """Above zero for ``wait: true``. A running health check blocks newer revisions."""
    is_build_failing: bool = False
    attempted: str = ""
    written: str = ""
    applied: str = ""
    _built_at: float = 0.0
    _checks_until: float = 0.0

    def advance(self, fetched: str, now: float, *, is_immediate: bool) -> bool:
        """Return True if the controller now writes the objects of the revision ``written``."""
        if now < self._checks_until:
            return False
        if self.attempted != fetched and (is_immediate or self.is_build_failing or self.written == self.attempted):
            self.attempted, self._built_at = fetched, now + (0 if is_immediate else self.build_seconds)
        if self.is_build_failing or now < self._built_at:
            return False
        if self.written != self.attempted:
            self.written, self._checks_until = self.attempted, now + self.health_timeout_seconds
        return True

    def report(self, now: float, *, is_healthy: bool) -> Object:
        """Finish a health check that passes, and return the status."""
        if is_healthy or not self.health_timeout_seconds:
            self.applied, self._checks_until = self.written, 0.0
        revision, activity, failure = f"main@sha1:{self.attempted}", "", ""
        if now < self._checks_until:
            activity = f"Running health checks for revision {revision} with a timeout of {self.health_timeout_seconds}s"
        elif self.is_build_failing:
            failure = "BuildFailed"
        elif self.written != self.attempted:
            activity = f"Building manifests for revision {revision}"
        elif self.applied != self.written:
            failure = "HealthCheckFailed"
        return {
            "lastAttemptedRevision": revision,
            "lastAppliedRevision": f"main@sha1:{self.applied}",
            "conditions": _build_conditions(activity, failure),
        }


@dataclass(slots=True)
class HelmReleaseRun:
    """A release of a remote chart with one Deployment, whose only value is ``image``.

    Suspending does not interrupt an upgrade, and resuming retries a failed one with the live HelmRelease's values.
    """

    world: World
    chart: Object
    on_revert: Callable[[], None]
    timeout_seconds: float = 300.0
    _deployed: str = ""
    _attempted: str = ""
    _spec: Object | None = None
    _started_at: str = ""
    _waits_until: float = 0.0

    def render(self, image: str) -> Object:
        """Return the Deployment with an image."""
        manifest: Object = copy_json(self.chart)
        manifest["spec"]["template"]["spec"]["containers"][0]["image"] = image
        return manifest

    def reconcile(self) -> None:
        """Start or finish an upgrade, or correct drift."""
        store, now = self.world.api.store, self.world.clock.elapsed()
        release, live = (
            store.get(k, namespace_of(self.chart), name_of(self.chart)) for k in (HELM_RELEASE, DEPLOYMENT)
        )
        if release is None or live is None:
            return
        spec, image = release["spec"], release["spec"]["values"]["image"]
        if self._waits_until:
            if is_rolled_out(live):
                self._deployed, self._waits_until = self._attempted, 0.0
            elif now >= self._waits_until:
                self._waits_until = 0.0
                if dig(spec, "upgrade", "remediation", "remediateLastFailure"):
                    self._write(live, self._deployed)
        elif not spec.get("suspend"):
            has_failed = self._deployed != self._attempted
            if image != self._attempted or (has_failed and spec != self._spec):
                self._write(live, image)
                self._attempted, self._waits_until = image, now + self.timeout_seconds
                self._started_at = format_time(self.world.clock.now().replace(microsecond=0))
            elif not has_failed and dig(spec, "driftDetection", "mode") == "enabled":
                self._write(live, image)
        self._spec = spec

    def report(self) -> None:
        """Update the HelmRelease's conditions."""
        store = self.world.api.store
        release = store.get(HELM_RELEASE, namespace_of(self.chart), name_of(self.chart))
        activity = f"Running 'upgrade' action with timeout of {self.timeout_seconds}s" if self._waits_until else ""
        conditions = _build_conditions(activity, "UpgradeFailed" if self._deployed != self._attempted else "")
        status = {"conditions": [condition | {"lastTransitionTime": self._started_at} for condition in conditions]}
        if release and release.get("status") != status:
            store.put(HELM_RELEASE, copy_json(release) | {"status": status})

    def _write(self, live: Object, image: str) -> None:
        if get_image(live) != image:
            if image == self._attempted:
                self.on_revert()
            new = copy_json(live) | {"spec": self.render(image)["spec"]}
            self.world.api.change(
                DEPLOYMENT, namespace_of(live), name_of(live), lambda _: new, manager="helm-controller"
            )


def get_image(workload: Object) -> str:
    """Return the image of a workload's first container."""
    return str(dig(workload, "spec", "template", "spec", "containers", 0, "image"))


def is_rolled_out(obj: Object) -> bool:
    """Return True if all pods of the object's current generation are available, or if it has no pods."""
    status = obj.get("status") or {}
    is_observed = status.get("observedGeneration") in (None, obj["metadata"].get("generation"))
    return is_observed and status.get("replicas") == status.get("availableReplicas")


def _build_conditions(activity: str, failure: str) -> list[Object]:
    if activity:
        running = {"reason": "Progressing", "message": activity}
        return [{"type": "Reconciling", "status": "True", **running}, {"type": "Ready", "status": "Unknown", **running}]
    if failure:
        retrying = {"type": "Reconciling", "status": "True", "reason": "ProgressingWithRetry"}
        return [retrying, {"type": "Ready", "status": "False", "reason": failure}]
    return [{"type": "Ready", "status": "True"}]
