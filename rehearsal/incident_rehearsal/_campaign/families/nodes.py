"""Unhealthy and cordoned nodes."""

from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.families.family import Family
from incident_rehearsal._campaign.steps import (
    OpenIncident,
    ReplacePods,
    SetNode,
)

_CORDON, _DRAIN = (ActionName.CORDON_NODE,), (ActionName.DRAIN_NODE,)

FAMILIES = (
    Family(
        "node-pressure",
        (SetNode("pressure"),),
        "drain-sick-node",
        mitigations=(*_CORDON, *_DRAIN),
        needs=("pdb",),
        replicas=3,
    ),
    Family("node-lost", (SetNode("lost"),), "cordon-sick-node", mitigations=_CORDON, needs=("generated",)),
    Family(
        "recovered-node",
        (
            SetNode("pressure"),
            SetNode("ready", at=300),
            ReplacePods(at=400),
            OpenIncident(namespace=OPERATOR_NAMESPACE, at=430),
        ),
        "uncordon-recovered-node",
        (ActionName.UNCORDON_NODE,),
        _CORDON,
        needs=("pinned",),
        without=_DRAIN,
    ),
    Family(
        "node-uncordoned-by-user",
        (SetNode("pressure"), SetNode("uncordoned", at=300), SetNode("ready", at=320), SetNode("pressure", at=700)),
        mitigations=_CORDON,
        max_writes=1,
        needs=("generated",),
        without=_DRAIN,
    ),
    Family("node-in-maintenance", (SetNode("cordoned"), ReplacePods()), needs=("pinned",)),
    Family(
        "blocked-drain",
        (SetNode("cordoned"),),
        "move-off-drained-node",
        mitigations=(ActionName.RESTART_ROLLOUT,),
        needs=("strict-pdb",),
        replicas=1,
        alert_seconds=240,
    ),
    Family(
        "blocked-drain-of-protected-pod",
        (SetNode("cordoned"),),
        mitigations=(ActionName.RESTART_ROLLOUT,),
        deliberate=True,
        needs=("strict-pdb", "protected"),
        replicas=1,
        alert_seconds=240,
        weight=1.5,
    ),
)
