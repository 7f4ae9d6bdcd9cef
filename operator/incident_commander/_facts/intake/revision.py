"""Identifies the revision of a workload, to distinguish a new outage from a recurrence."""

import json

from incident_commander._core.ports import Object
from incident_commander._facts.intake.naming import short_hash
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions import normalise_template
from incident_commander.api.names import GROUP

ANNOTATION_TARGET_REVISION = f"{GROUP}/target-revision"
"""On an Incident: the revision digest of its target when the gateway created it."""


def revision_digest(workload: Object) -> str:
    """Hash the UID and pod template; return an empty string for an object without a template.

    Scaling and ``kubectl rollout restart`` keep the digest. A config checksum annotation changes it.
    """
    owner = fields.mapping(workload, "spec", "jobTemplate") or workload
    template = fields.mapping(owner, "spec", "template")
    if not template:
        return ""
    identity = [fields.text(workload, "metadata", "uid"), normalise_template(template, content=True)]
    return short_hash(json.dumps(identity, sort_keys=True))
