"""Lanes, the correlation keys of alerts. All alerts of one lane share one open Incident."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from incident_commander._facts.intake.naming import labels_hash, storm_hash, target_hash
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import LABEL_TARGET_HASH


@dataclass(frozen=True, slots=True)
class Lane:
    """A correlation key: the Incidents' namespace and their ``incidentcommander.io/target`` label (``hash``)."""

    namespace: str
    hash: str
    target: TargetRef | None = field(default=None, compare=False)
    storm: bool = field(default=False, compare=False)
    revision: str = field(default="", compare=False)
    """The target's current revision digest; empty if it has none or was not read."""

    @classmethod
    def for_target(cls, namespace: str, target: TargetRef) -> Lane:
        """Return the correlation key that groups the alerts about one object."""
        return cls(namespace, target_hash(target), target)

    @classmethod
    def for_labels(cls, namespace: str, labels: Mapping[str, str]) -> Lane:
        """Return the correlation key for an alert without a target, based on its labels.

        Its Alertmanager group does not imply a shared fault.
        """
        return cls(namespace, labels_hash(namespace, labels))

    @classmethod
    def for_storm(cls, namespace: str) -> Lane:
        """Return the correlation key of the Incident that collects a namespace's alert storm."""
        return cls(namespace, storm_hash(namespace), storm=True)

    @property
    def selector(self) -> str:
        """Label selector for the Incidents with this correlation key and the namespace's alert storm Incidents."""
        hashes = sorted({self.hash, storm_hash(self.namespace)})
        return f"{LABEL_TARGET_HASH} in ({','.join(hashes)})" if len(hashes) > 1 else f"{LABEL_TARGET_HASH}={hashes[0]}"
