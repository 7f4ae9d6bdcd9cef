"""The recent entries of the change journals, read once for all namespaces."""

from dataclasses import dataclass, field
from datetime import datetime

from incident_commander._core.ports import ChangeHistory, Object, Version
from incident_commander._core.ports.freshness import require_fresh_reads
from incident_commander._facts.kube import fields
from incident_commander._facts.workloads.dependents import CLUSTER_DNS
from incident_commander._fixes.journal.watched import STORE
from incident_commander._processes.scanner.detection.store import ObjectStore
from incident_commander.api import kinds


@dataclass
class JournalFeed:
    """Reads the journals only after the store's watch has shown a write to them."""

    history: ChangeHistory
    namespace: str
    """The operator's, which holds the journals."""
    _versions: dict[str | None, list[Version]] = field(default_factory=dict, init=False)
    """By the namespace that they concern, or None for all."""
    _journals: list[Object] | None = field(default=None, init=False)

    async def refresh(self, store: ObjectStore, since: datetime) -> None:
        """Load the versions since then, if the journals have changed. Raises ``ClusterError``."""
        config_maps = store.read(self.namespace).get(kinds.CONFIG_MAP.resource, ())
        journals = [obj for obj in config_maps if fields.name(obj).startswith(STORE)]
        if journals == self._journals:
            return
        with require_fresh_reads():
            versions = await self.history.since(None, since)
        self._versions, self._journals = {}, journals
        for version in versions:
            self._versions.setdefault(_get_audience(version), []).append(version)

    def select(self, namespace: str) -> list[Version]:
        """Return the versions of a namespace's objects and of shared ones. Each object's are newest first."""
        return [*self._versions.get(namespace, ()), *self._versions.get(None, ())]


def _get_audience(version: Version) -> str | None:
    if (version.kind, version.namespace, version.name) in CLUSTER_DNS:
        return None
    return version.name if version.kind == kinds.NAMESPACE else version.namespace
