"""Record each reconciler's last healthy revision, because neither Argo CD nor Flux does."""

from contextlib import suppress
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.rollouts import is_fully_rolled_out
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._fixes.gitops.pause import RECONCILER_KINDS, read_holds
from incident_commander._fixes.gitops.reconcilers import iter_reconcilers
from incident_commander._fixes.gitops.source import APPLICATION
from incident_commander._processes.executor.gitops.context import GitContext
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_HEALTHY_REVISION
from incident_commander.errors import Forbidden, Invalid, NotFound, Refusal

POLL_SECONDS = 60.0
MIN_HEALTHY_TIME = timedelta(minutes=5)
"""A faulty release often looks healthy at first."""


class HealthyRevisions:
    """Polls the reconcilers. A revision is stored as an annotation, so that it survives a restart."""

    def __init__(self, git: GitContext) -> None:
        self._git = git
        self._healthy_since: dict[tuple[str, str], datetime] = {}
        self._revisions: dict[str, str] = {}
        self._settled: set[tuple[str, str]] = set()

    def get(self, reconciler: Object) -> str:
        """Return the last healthy revision, or an empty string."""
        stored = fields.text(reconciler, "metadata", "annotations", ANNOTATION_HEALTHY_REVISION)
        return self._revisions.get(reference(reconciler), stored)

    async def record(self) -> float:
        """Check the reconcilers that have deployed something new, and return the seconds until the next call."""
        now, healthy_since, seen = self._git.clock.now(), {}, set()
        async for reconciler in iter_reconcilers(self._git.cluster):
            key = reference(reconciler), _identify_release(reconciler)
            seen.add(key)
            if not key[1] or key in self._settled or read_holds(reconciler):
                continue
            workloads = await self._list_workloads(reconciler)
            if all(map(is_fully_rolled_out, workloads)):
                healthy_since[key] = self._healthy_since.get(key, now)
                if now - healthy_since[key] >= MIN_HEALTHY_TIME:
                    await self._store(reconciler, workloads)
                    self._settled.add(key)
        self._healthy_since, self._settled = healthy_since, self._settled & seen
        self._revisions = {name: self._revisions[name] for name, _ in seen if name in self._revisions}
        return POLL_SECONDS

    async def _list_workloads(self, reconciler: Object) -> list[Object]:
        """List the workloads of a Flux reconciler, whose Ready condition does not imply that they are healthy."""
        if reconciler["kind"] == APPLICATION.kind:
            return []
        group = RECONCILER_KINDS[reconciler["kind"]].group
        labels = f"{group}/name={fields.name(reconciler)},{group}/namespace={fields.namespace(reconciler)}"
        workload_kinds = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET)
        return [obj for kind in workload_kinds for obj in await self._git.cluster.list(kind, labels=labels)]

    async def _store(self, reconciler: Object, workloads: list[Object]) -> None:
        """Store the deployed revision if the repository is on the administrator's list."""
        workloads = workloads or [
            {"apiVersion": "apps/v1", "kind": entry.get("kind"), "metadata": entry}
            for entry in fields.items(reconciler, "status", "resources")
            if entry.get("group") == "apps"
        ]
        if not workloads:
            return
        with suppress(Refusal, NotFound, Forbidden, Invalid):
            workload, source = await self._git.resolve(build_target_ref(workloads[0]))
            self._git.connect(fields.namespace(workload), source.url)
            is_current = _identify_release(source.reconciler) == _identify_release(reconciler)
            if not is_current or source.revision == self.get(reconciler):
                return
            self._revisions[reference(reconciler)] = source.revision  # An ApplicationSet removes the annotation.
            annotations = {ANNOTATION_HEALTHY_REVISION: source.revision}
            await self._git.patch(build_target_ref(reconciler), {"metadata": {"annotations": annotations}})


def _identify_release(reconciler: Object) -> str:
    """Return a value that changes with each deployment, or an empty string if the tool reports a problem."""
    status = fields.mapping(reconciler, "status")
    if reconciler["kind"] == APPLICATION.kind:
        sync = fields.mapping(status, "sync")
        is_ready = (sync.get("status"), fields.text(status, "health", "status")) == ("Synced", "Healthy")
        release = sync.get("revisions") or sync.get("revision")
    else:
        is_ready = fields.condition(reconciler, "Ready").get("status") == "True"
        release = fields.value(status, "history", 0, "version") or status.get("lastAppliedRevision")
    return str(release) if is_ready and release else ""
