"""Demand that outgrows limits, replicas or volumes."""

from dataclasses import replace

from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.families.family import Companion, Family
from incident_rehearsal._campaign.steps import (
    FROM_START,
    Behave,
    FillVolume,
    OpenIncident,
    Send,
)

_EDGE = Companion("edge", ("",), ("worker", "tolerant"))
_USUAL_LOAD = Send(25, on="edge", at=FROM_START)
_STEADY = {"has_steady_cpu": True}
_MORE_CPU = (ActionName.SET_RESOURCES, ActionName.SCALE_WORKLOAD)

FAMILIES = (
    Family(
        "grown-working-set",
        (Behave(of_limit={"memory_bytes": 0.7}, at=FROM_START), Behave(of_limit={"memory_bytes": 1.1})),
        "raise-memory-limit",
        (ActionName.SET_RESOURCES,),
        needs=("memory-limit",),
        weight=2,
    ),
    Family(
        "cpu-throttling",
        (Behave(_STEADY, {"cpu_cores": 1.45}),),
        "raise-cpu-limit",
        (ActionName.SET_RESOURCES,),
        needs=("cpu-limit",),
        alert_seconds=350,
    ),
    Family(
        "overload",
        (Behave(_STEADY, {"cpu_cores": 1.45}, below_endpoints=3),),
        "add-replicas",
        _MORE_CPU,
        needs=("generated",),
        replicas=2,
        without=(ActionName.SET_RESOURCES,),
        alert_seconds=420,
    ),
    Family(
        "mild-cpu-throttling",
        (Behave(of_limit={"cpu_cores": 1.45}),),
        fixes=(ActionName.SET_RESOURCES,),
        needs=("cpu-limit",),
        alert_seconds=420,
        weight=0.5,
    ),
    Family(
        "autoscaler-at-maximum",
        (Behave(of_limit={"cpu_cores": 0.35}), Behave(of_limit={"cpu_cores": 1.05}, below_endpoints=4)),
        "raise-hpa-maximum",
        (ActionName.PATCH_HPA,),
        needs=("hpa",),
        replicas=2,
    ),
    Family(
        "surge-beyond-autoscaler",
        (_USUAL_LOAD, Send(315, on="edge")),
        fixes=(ActionName.PATCH_HPA,),
        needs=("hpa",),
        replicas=2,
        companions=(_EDGE,),
    ),
    Family(
        "rising-load",
        (
            *(Send(80 + 12 * n, on="edge", at=30 * n - 630) for n in range(24)),
            OpenIncident("hpa", "HorizontalPodAutoscaler"),
        ),
        "raise-hpa-maximum-early",
        mitigations=(ActionName.PATCH_HPA,),
        needs=("wide-hpa",),
        replicas=2,
        companions=(_EDGE,),
        weight=0.5,
    ),
    Family(
        "flooding-client",
        (_USUAL_LOAD, Send(1, on="crawler", at=FROM_START), Send(230, on="crawler")),
        "limit-flooding-client",
        (ActionName.LIMIT_TRAFFIC,),
        _MORE_CPU,
        replicas=2,
        companions=(_EDGE, replace(_EDGE, role="crawler", traits=(*_EDGE.traits, "unwanted"))),
        without=_MORE_CPU,
        history_seconds=300,
        alert_seconds=520,
    ),
    Family(
        "full-volume",
        (FillVolume(0.7, 0.002, at=-600), FillVolume(1.0, 0.002)),
        "grow-full-volume",
        (ActionName.EXPAND_VOLUME,),
        needs=("volume",),
        replicas=1,
    ),
    Family(
        "filling-volume",
        (FillVolume(0.95, 0.09, at=FROM_START), OpenIncident("volume", "PersistentVolumeClaim", at=600)),
        "grow-filling-volume",
        mitigations=(ActionName.EXPAND_VOLUME,),
        needs=("volume",),
        replicas=1,
        weight=0.5,
    ),
    Family(
        "grown-stateful-working-set",
        (Behave(of_limit={"memory_bytes": 0.7}, at=FROM_START), Behave(of_limit={"memory_bytes": 1.1})),
        fixes=(ActionName.SET_RESOURCES,),
        kinds=("StatefulSet",),
        needs=("memory-limit",),
    ),
    *(
        Family(
            f"grown-{policy}-quorum-member",
            (
                Behave({"ready_after": 30.0}, {"memory_bytes": 0.7}, at=FROM_START),
                Behave(of_limit={"memory_bytes": 1.1}, scope="first-member"),
            ),
            mitigations=(ActionName.SET_RESOURCES,),
            kinds=("StatefulSet",),
            needs=("memory-limit", "pdb", policy),
            replicas=3,
            weight=weight,
        )
        for policy, weight in (("parallel", 1.5), ("ordered", 0.5))
    ),
)
