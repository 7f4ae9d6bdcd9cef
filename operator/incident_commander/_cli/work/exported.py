"""Read one Incident from an exported file."""

from pathlib import Path

from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.files import read_objects
from incident_commander._cli.work.session import read_as
from incident_commander.api.incident import Incident


def load_exported_incident(file: Path, name: str | None, namespace: str | None, operation: str) -> Incident:
    """Return the only Incident in the file that matches the name and namespace. Raises ``CommandError``."""
    incidents = [read_as(Incident, item, operation) for item in read_objects(file) if item.get("kind") == "Incident"]
    if not incidents:
        raise CommandError(
            operation, "the file contains no Incident", "export one: `kubectl get incident NAME -o yaml`"
        )
    matching = [i for i in incidents if name in (None, i.metadata.name) and namespace in (None, i.metadata.namespace)]
    if len(matching) != 1:
        raise CommandError(
            operation,
            f"{len(matching)} of the file's {len(incidents)} Incidents match",
            "select one: NAME -n NAMESPACE -f FILE",
            ExitCode.USAGE,
        )
    return matching[0]
