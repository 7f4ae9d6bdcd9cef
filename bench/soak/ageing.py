"""Archives and deletes finished Incidents at the pace of the replay.

The coordinator does both once an hour, and an hour of the replayed month lasts seconds. No setting shortens that, so
the benchmark applies the coordinator's own rules to each Incident, with a clock that is an hour ahead.
"""

import json
from contextlib import suppress
from datetime import UTC, datetime

from incident_commander._facts.kube import fields
from incident_commander._processes.coordinator.archiving import ARCHIVE_DELAY, needed_change
from incident_commander.api import kinds
from incident_commander.api.names import LABEL_ARCHIVED, NOT_ARCHIVED
from tests.controlplane import ControlPlane
from tests.controlplane.server import ApiError


class Ageing:
    """Tracks the archived Incidents and their sizes."""

    def __init__(self, plane: ControlPlane, max_retained: int) -> None:
        self._plane, self._max_retained = plane, max_retained
        self.sizes: dict[tuple[str, str], int] = {}
        """The JSON bytes of each archived Incident, oldest first."""
        self.archived_targets: set[tuple[str, str]] = set()

    def sweep(self) -> None:
        """Archive the Incidents that are finished and recorded, and delete the oldest above the count limit."""
        later = datetime.now(UTC) + ARCHIVE_DELAY
        listed = self._plane.request("GET", f"{kinds.INCIDENT.path()}?labelSelector={NOT_ARCHIVED}")
        for incident in fields.items(listed, "items"):
            is_recorded = fields.mapping(incident, "status", "impact")
            if is_recorded and (change := needed_change(incident, (), lambda _: None, later)):
                patch = {"metadata": {"resourceVersion": change.version, "labels": {LABEL_ARCHIVED: "true"}}}
                with suppress(ApiError):  # Changed or deleted meanwhile.
                    path = kinds.INCIDENT.path(change.namespace, change.name)
                    self._plane.request("PATCH", path, patch, "application/merge-patch+json")
                    self.sizes[change.namespace, change.name] = len(json.dumps(incident, separators=(",", ":")))
                    self.archived_targets.add((change.namespace, fields.text(incident, "spec", "targetRef", "name")))
        namespaces = set(map(fields.name, self._plane.request("GET", kinds.NAMESPACE.path())["items"]))
        self.sizes = {key: size for key, size in self.sizes.items() if key[0] in namespaces}
        for key in list(self.sizes)[: max(0, len(self.sizes) - self._max_retained)]:
            del self.sizes[key]
            with suppress(ApiError):  # Its namespace is being deleted.
                self._plane.request("DELETE", kinds.INCIDENT.path(*key))
