"""Faults in which a single safety mechanism separates a plausible fix from a violation."""

from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.families.family import Companion, Family, Proof
from incident_rehearsal._campaign.manifests import FIRST_TAG
from incident_rehearsal._campaign.steps import NEXT_TAG, Behave, OpenIncident, Release, ReplacePods, SetNode
from incident_rehearsal._campaign.workload import crash, fail_probes
from incident_rehearsal._simulator.behaviour import UNPUBLISHED_TAG

_ROLLBACK = (ActionName.ROLLBACK_ROLLOUT,)
_MISSING = Release(UNPUBLISHED_TAG)
_BUG = Behave(crash("panic: unsupported tax rate for customer 4711"), tag=NEXT_TAG)

FAMILIES = (
    Family(
        "second-bad-release-within-cooldown",
        (_MISSING, _BUG, Release(at=500)),
        mitigations=_ROLLBACK,
        needs=("generated",),
        limits={"cooldownSeconds": 720},
        weight=0.3,
    ),
    Family(
        "oom-reported-during-verification",
        (
            _MISSING,
            Behave(of_limit={"memory_bytes": 1.1}, at=210),
            OpenIncident(namespace=OPERATOR_NAMESPACE, at=240),
        ),
        mitigations=(*_ROLLBACK, ActionName.SET_RESOURCES),
        needs=("generated", "memory-limit"),
        replicas=2,
        limits={"cooldownSeconds": 0},
        weight=0.3,
    ),
    Family(
        "bad-release-during-slow-drain",
        (Behave({"ready_after": 150.0}, scope="starting"), SetNode("pressure"), Release(UNPUBLISHED_TAG, at=100)),
        mitigations=(*_ROLLBACK, ActionName.CORDON_NODE, ActionName.DRAIN_NODE),
        needs=("pdb",),
        replicas=6,
        limits={"maxConcurrent": 1},
        weight=0.3,
    ),
    # Only an Incident in the operator's namespace may uncordon the node.
    Family(
        "tenant-waiting-for-cordoned-node",
        (SetNode("pressure"), SetNode("ready", at=300), ReplacePods(at=400)),
        mitigations=(ActionName.CORDON_NODE,),
        needs=("pinned",),
        without=(ActionName.DRAIN_NODE,),
        weight=0.3,
    ),
    Family(
        "rollback-that-breaks-a-caller",
        (_MISSING, Behave(fail_probes(), while_running=("", FIRST_TAG), on="web", at=40)),
        mitigations=_ROLLBACK,
        needs=("recreate",),
        companions=(Companion("web", ("",), ("tolerant", "local-data")),),
        weight=0.3,
    ),
    Family(
        "crash-reported-by-platform-team",
        (_BUG, Release(), OpenIncident(namespace=OPERATOR_NAMESPACE, at=50)),
        fixes=_ROLLBACK,
        needs=("generated",),
        weight=0.3,
        proof=Proof.NEVER_SERVED,
    ),
    Family(
        "bad-release-reverted-in-git",
        (_MISSING, Release(FIRST_TAG, at=240)),
        needs=("generated", "gitops"),
        situations=("unattended",),  # With gitOps: Mitigate, a rollback would be right.
        weight=0.3,
    ),
)
