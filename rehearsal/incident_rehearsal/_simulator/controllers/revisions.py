"""The ControllerRevisions of StatefulSets and DaemonSets."""

from incident_commander._core.ports import Object
from incident_commander.api.kinds import CONTROLLER_REVISION
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.controllers.replicas import template_hash
from incident_rehearsal._simulator.objects import copy_json, labels_of, name_of, owned_by, owner_reference


def ensure_revision(api: ApiServer, owner: Object, labels: dict[str, str] | None = None) -> str:
    """Return the name of the current template's ControllerRevision, creating it if needed."""
    namespace = owner["metadata"]["namespace"]
    revisions = owned_by(api.store.scan(CONTROLLER_REVISION, namespace), owner)
    data = {"spec": {"template": {**copy_json(owner["spec"]["template"]), "$patch": "replace"}}}
    next_number = 1 + max((int(entry["revision"]) for entry in revisions), default=0)
    current = next((entry for entry in revisions if entry["data"] == data), None)
    if current is not None:
        if int(current["revision"]) < next_number - 1:
            newest = {**current, "metadata": dict(current["metadata"]), "revision": next_number}
            api.store.put(CONTROLLER_REVISION, newest)
        return name_of(current)
    body = {
        "metadata": {
            "name": f"{name_of(owner)}-{template_hash(owner['spec']['template'])}",
            "labels": labels_of(owner["spec"]["template"]) | (labels or {}),
            "ownerReferences": [owner_reference(owner)],
        },
        "data": data,
        "revision": next_number,
    }
    return name_of(api.create(CONTROLLER_REVISION, namespace, body))
