"""A deployment as a pipeline names it: a workload, a Helm release or an Argo CD Application."""

from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime

from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.targets import TARGETS, parse_target
from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import index_managed_edits
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._facts.workloads.applications import Tool, find_application
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR, FIELD_MANAGER_REVERT
from incident_commander.errors import Forbidden

_HELM = Kind("", "", "helm", "Helm", namespaced=True)
_APPLICATION = Kind("argoproj.io", "v1alpha1", "applications", "Application", namespaced=True)
_TOOLS = {_HELM: Tool.HELM, _APPLICATION: Tool.ARGO_CD}
_TARGETS = (*(target for target in TARGETS if target[0] in LONG_RUNNING_KINDS), (_HELM, ()), (_APPLICATION, ("app",)))
_NOT_DEPLOYERS = (FIELD_MANAGER_EXECUTOR, FIELD_MANAGER_REVERT)


@dataclass(frozen=True, slots=True)
class Deployment:
    """The argument of ``release status``."""

    kind: Kind
    name: str

    @classmethod
    def parse(cls, target: str, operation: str) -> Deployment:
        """Parse ``KIND/NAME``. Raises ``CommandError``."""
        return cls(*parse_target(target, operation, _TARGETS))

    def __str__(self) -> str:
        return f"{self.kind.kind}/{self.name}"

    @property
    def is_workload(self) -> bool:
        """Whether it names one workload, and not a tool's group of objects."""
        return self.kind not in _TOOLS

    def list_workloads(self, evidence: Evidence, operation: str) -> list[Object]:
        """Return its workloads in the namespace. Raises ``CommandError`` if there is none."""
        workloads = [obj for kind in LONG_RUNNING_KINDS for obj in evidence.list_objects(kind) if self._has(obj)]
        if not workloads:
            problem = f"namespace {evidence.namespace} has no {'' if self.is_workload else 'workload of '}{self}"
            advice = "check the name, or select the workloads' namespace with -n"
            raise CommandError(operation, problem, advice, ExitCode.NOT_FOUND)
        return workloads

    def list_objects(self, evidence: Evidence, workloads: list[Object]) -> list[Object]:
        """Return the workloads, the ConfigMaps that they read, and its other ConfigMaps and Services."""
        read = {name for workload in workloads for kind, name in get_sources(workload) if kind == kinds.CONFIG_MAP}
        config = (obj for obj in evidence.list_objects(kinds.CONFIG_MAP) if fields.name(obj) in read or self._has(obj))
        return [*workloads, *config, *filter(self._has, evidence.list_objects(kinds.SERVICE))]

    async def read_time(self, cluster: Cluster, objects: list[Object]) -> datetime | None:
        """Return when a client other than the operator last wrote to it. Raises ``ClusterError``."""
        times = [
            edit.at
            for obj in objects
            for index, edit in index_managed_edits(obj).items()
            if edit.author not in _NOT_DEPLOYERS
            and not fields.text(obj, "metadata", "managedFields", index, "subresource")
        ]
        if self.kind == _HELM:  # Helm 3 writes nothing else if an upgrade has the values that the operator restored.
            with suppress(Forbidden):
                selector = f"owner=helm,status!=superseded,name={self.name}"
                records = await cluster.list(kinds.SECRET, fields.namespace(objects[0]), labels=selector)
                times += filter(None, map(fields.created, records))
        return max(times, default=None)

    def _has(self, obj: Object) -> bool:
        if self.is_workload:
            return (obj["kind"], fields.name(obj)) == (self.kind.kind, self.name)
        application = find_application(obj, "helm" if self.kind == _HELM else "")
        # An Application outside Argo CD's namespace is tracked as NAMESPACE_NAME.
        names = (application.name, application.name.rpartition("_")[2]) if application else ()
        return application is not None and application.tool is _TOOLS[self.kind] and self.name in names
