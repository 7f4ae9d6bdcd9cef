"""Detect a release that dropped a workload's PVC, for example by disabling persistence in a Helm chart."""

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.reasons.reason import Reason
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

_DATA_LOSS_CAUSES = (Cause.CRASH_AFTER_ROLLOUT, Cause.APPLICATION_ERROR)


def explain_dropped_claim(case: Case, finding: Finding) -> Reason | None:
    """Return a reason if the newest revision replaced a PVC volume with an emptyDir of the same name."""
    workload = case.by_ref.get(str(finding.object))
    if (
        finding.cause not in _DATA_LOSS_CAUSES
        or workload is None
        or not workload.recent_release
        or not workload.earlier
    ):
        return None
    current, previous = (
        fields.items(revision.template, "spec", "volumes") for revision in (workload.revisions[0], workload.earlier[0])
    )
    empty_dirs = {fields.text(volume, "name") for volume in current if "emptyDir" in volume}
    for volume in previous:
        name, claim = fields.text(volume, "name"), fields.text(volume, "persistentVolumeClaim", "claimName")
        if claim and name in empty_dirs:
            return Reason(
                f"the newest revision of {workload.short_ref} changed volume {name} from PVC {claim} to an emptyDir",
                (citing.cite_object(workload.object, "spec.template.spec.volumes"),),
                f"Back up anything written since the rollout, then point volume {name} at PVC {claim} again. Do not "
                "delete the PVC: it holds the data.",
            )
    return None
