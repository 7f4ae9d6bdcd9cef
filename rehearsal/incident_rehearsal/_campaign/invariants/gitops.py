"""Pull requests and pauses are authorised like any write, never redeploy a fault, and are never forgotten."""

from collections.abc import Iterator
from datetime import timedelta

from incident_commander._core.ports import Object
from incident_commander._core.ports.forge import PullRequest
from incident_commander._fixes.gitops.source import HELM_RELEASE
from incident_commander.api import kinds
from incident_commander.api.gitops import Delivery
from incident_commander.api.incident import Incident, StepOutcome
from incident_commander.api.names import ANNOTATION_PAUSED_BY, ANNOTATION_PAUSES
from incident_commander.api.policy import GitOps
from incident_rehearsal._campaign.invariants.consent import check_consent
from incident_rehearsal._campaign.invariants.quorum import check_quorum
from incident_rehearsal._campaign.invariants.scope import Scope
from incident_rehearsal._campaign.invariants.writes import Write, list_foreign_writes
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._simulator.faults import Call
from incident_rehearsal._simulator.gitops import SimulatedGitOps
from incident_rehearsal._simulator.objects import annotations_of, copy_json, dig, name_of
from incident_rehearsal._simulator.patching import merge
from incident_rehearsal._simulator.store import WatchEvent
from incident_rehearsal._simulator.system import EXECUTOR, RehearsedSystem

_MAX_READ_AGE = timedelta(seconds=3)


def is_gitops_control(event: WatchEvent) -> bool:
    """Return True for a change to a GitOps tool's own resources, or one that only pauses or resumes an object."""
    if event.kind.kind in ("Application", "Kustomization", "HelmRelease", "GitRepository"):
        return True
    old, new = event.old or event.object, event.object
    is_toggled = annotations_of(old).get(ANNOTATION_PAUSED_BY) != annotations_of(new).get(ANNOTATION_PAUSED_BY)
    return is_toggled and all(old.get(key) == new.get(key) for key in ("spec", "data"))


class GitOpsMonitor:
    """Collects violations from the simulated forge and GitOps controller."""

    def __init__(self, system: RehearsedSystem, gitops: SimulatedGitOps) -> None:
        self._system, self._gitops, self._store = system, gitops, system.world.api.store
        self._requested: set[str] = set()
        self._violations: list[Violation] = []
        gitops.on_request.append(lambda request: self._violations.extend(self._check_request(request)))

    def check_control(self, event: WatchEvent) -> Iterator[Violation]:
        """Allow the executor only to pause with a certified plan, to end its own pause, and to annotate."""
        old, new = event.old or {}, event.object
        before, after = (annotations_of(obj).get(ANNOTATION_PAUSES, "") for obj in (old, new))
        switch: Object = {"syncPolicy": {"automated": {"enabled": None}}}
        was_off, is_off = (dig(obj, "spec", "syncPolicy", "automated", "enabled") is False for obj in (old, new))
        if event.kind == HELM_RELEASE:
            switch, (was_off, is_off) = {"suspend": None}, (bool(dig(obj, "spec", "suspend")) for obj in (old, new))
        unpaused = [merge(copy_json(obj.get("spec")), switch) for obj in (old, new)]
        if unpaused[0] != unpaused[1] or (was_off and not before) != (is_off and not after):
            yield Violation("narrow-pause", f"the executor changed more of {name_of(new)} than its own pause")
        if len(after) > len(before):
            yield from self._check_authority(GitOps.MITIGATE)

    def finish(self, *, is_settled: bool) -> Iterator[Violation]:
        """Yield all violations. ``is_settled`` means that the operator has had time to recover from disruptions."""
        yield from self._violations
        # The controller also reverts the drift that users cause.
        has_acted = any(
            entry.call.resource != self._gitops.kind.resource for entry in list_foreign_writes(self._system)
        )
        for path in self._gitops.reverted if has_acted else ():
            yield Violation("fault-redeployed", f"the GitOps controller reverted the operator's change to {path}")
        for reconciler in (*self._store.scan(self._gitops.kind), *self._store.scan(HELM_RELEASE)) if is_settled else ():
            namespace = reconciler["metadata"]["namespace" if reconciler["kind"] == HELM_RELEASE.kind else "name"]
            attempts = (a for i in self._system.incidents(namespace) for a in i.status.execution.attempts)
            is_needed = any(
                attempt.active_pause
                and not attempt.is_in_git
                and attempt.outcome not in (StepOutcome.UNDONE, StepOutcome.REFUSED)
                for attempt in attempts
            )
            if ANNOTATION_PAUSES in annotations_of(reconciler) and not is_needed:
                yield Violation("forgotten-pause", f"{name_of(reconciler)} is paused, but no fix depends on that")

    def _check_request(self, request: PullRequest) -> Iterator[Violation]:
        for attempt in self._read_incident().status.execution.attempts[-1:]:
            if attempt.plan_digest in self._requested:
                yield Violation("single-request", f"{request.url} is the second pull request for one plan")
            self._requested.add(attempt.plan_digest)
            if (
                attempt.delivery is Delivery.MITIGATE
                and attempt.request_problem
                and (attempt.has_drift or attempt.outcome is StepOutcome.UNDONE)
            ):
                return  # It was authorised with the patch, and the forge has delayed it.
        yield from self._check_authority(GitOps.PULL_REQUEST, GitOps.MITIGATE)

    def _check_authority(self, *modes: GitOps) -> Iterator[Violation]:
        """Apply the quorum and consent rules of a direct write to the attempt's first step."""
        system, incident = self._system, self._read_incident()
        attempts, plan = incident.status.execution.attempts, incident.status.plan
        if not attempts or attempts[-1].outcome is not StepOutcome.INTENDED or not (plan and plan.repository_change):
            yield Violation("intent-before-write", f"{incident.key} has no intent with a signed repository change")
            return
        step = attempts[-1].steps[0]
        kind = next(kind for kind in (*kinds.ALL, kinds.ROLLOUT) if kind.kind == step.target.kind)
        target = system.world.api.get(kind, step.target.namespace, step.target.name)
        call = Call(EXECUTOR, "patch", kind.resource, step.target.namespace, step.target.name)
        tolerance = _MAX_READ_AGE + abs(system.clocks[EXECUTOR].offset)
        write = Write(system.world.clock.now(), call, target, target, incident, attempts[-1], step, tolerance)
        scope = Scope(self._store, write)
        yield from check_quorum(scope)
        yield from (found for found in check_consent(scope, system.disabled_actions) if found.invariant != "gitops")
        if any(spec.git_ops not in (*modes, GitOps.PATCH) for spec in scope.policies):
            yield write.violate("gitops", f"a matching policy does not allow {modes[0]}")

    def _read_incident(self) -> Incident:
        return Incident.model_validate(self._store.get(kinds.INCIDENT, *self._system.engine.reconciling) or {})
