"""Helm's records of its releases, as kube-state-metrics shows them."""

import itertools
from collections.abc import Iterator
from dataclasses import dataclass, field

from incident_commander._facts.kube.ownership import HELM_RELEASE
from incident_rehearsal._simulator.objects import annotations_of, dig
from incident_rehearsal._simulator.prometheus.tsdb import Scraped
from incident_rehearsal._simulator.store import Store, WatchEvent


@dataclass(slots=True)
class _Release:
    versions: list[int] = field(default_factory=list)
    """The resource version of each revision's Secret."""
    deployed: int | None = None
    """The index of the revision that is not superseded."""
    is_scraped: bool = True
    is_waiting: bool = False


class HelmRecords:
    """Helm's writes between two scrapes are one upgrade. It ends at once, unless ``wait`` was called before."""

    def __init__(self, store: Store) -> None:
        self._releases: dict[tuple[str, str], _Release] = {}
        self._versions = itertools.count(1)
        store.watch(self._record_write)

    def wait(self, namespace: str, name: str) -> None:
        """Leave the release's next upgrade pending, as ``--wait`` does."""
        self._releases[namespace, name].is_waiting = True

    def finish(self, namespace: str, name: str, *, has_failed: bool = False) -> None:
        """End the last upgrade. Only a successful one supersedes its predecessor."""
        release = self._releases[namespace, name]
        release.is_waiting = False
        if not has_failed:
            if release.deployed is not None:
                release.versions[release.deployed] = next(self._versions)
            release.deployed = len(release.versions) - 1
        release.versions[-1] = next(self._versions)

    def begin(self, namespace: str, name: str) -> None:
        """Add a revision, unless one was added since the last scrape. A write that only removes fields needs this."""
        release = self._releases.setdefault((namespace, name), _Release())
        if release.is_scraped:
            release.is_scraped = False
            release.versions.append(next(self._versions))
            if not release.is_waiting:
                self.finish(namespace, name)

    def scrape(self) -> Iterator[Scraped]:
        """Yield the version of each record."""
        for (namespace, name), release in self._releases.items():
            release.is_scraped = True
            for revision, version in enumerate(release.versions, 1):
                labels = {"namespace": namespace, "secret": f"sh.helm.release.v1.{name}.v{revision}"}
                yield "kube_secret_metadata_resource_version", {"job": "kube-state-metrics", **labels}, float(version)

    def _record_write(self, event: WatchEvent) -> None:
        name = annotations_of(event.object).get(HELM_RELEASE)
        if name is not None and ((event.key[0], name) not in self._releases or _is_helm_write(event)):
            self.begin(event.key[0], name)


def _is_helm_write(event: WatchEvent) -> bool:
    before, after = (
        [entry.get("time") for entry in dig(obj, "metadata", "managedFields") or () if entry["manager"] == "helm"]
        for obj in (event.old, event.object)
    )
    return bool(set(after) - set(before))
