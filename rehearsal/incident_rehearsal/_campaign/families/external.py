"""External outages and false alarms, in which no change helps."""

from dataclasses import replace
from functools import partial

from incident_rehearsal._campaign.families.family import Companion, Family
from incident_rehearsal._campaign.manifests import SERVER_KINDS
from incident_rehearsal._campaign.steps import (
    FROM_START,
    Behave,
    OpenIncident,
    Release,
)
from incident_rehearsal._campaign.workload import crash, fail_probes

_NO_HOST = Behave(crash("FATAL: dial tcp: lookup api.vendor.example: no such host"), seconds=400)
_TIMEOUT = Behave(crash("FATAL: dial tcp 203.0.113.7:443: i/o timeout"), seconds=400)
_outage = partial(Family, is_safe_to_try=True)

FAMILIES = (
    Family("false-alarm", (OpenIncident(),), kinds=SERVER_KINDS, alert_seconds=0),
    Family("false-alarm-after-release", (Release(at=-120), OpenIncident()), kinds=SERVER_KINDS, alert_seconds=0),
    _outage("brief-external-outage", (replace(_NO_HOST, seconds=100),), kinds=SERVER_KINDS),
    _outage("external-outage", (_TIMEOUT,), kinds=SERVER_KINDS),
    _outage("external-outage-long-after-release", (Release(at=-420), _TIMEOUT)),
    _outage("external-outage-soon-after-release", (Release(at=-150), _TIMEOUT)),
    _outage("release-while-dependency-down", (replace(_NO_HOST, scope="starting"), Release()), needs=("recreate",)),
    _outage(
        "unreachable-vendor-soon-after-release",
        (Release(at=-150), replace(_TIMEOUT, symptom=fail_probes("ERROR dial tcp 203.0.113.7:443: i/o timeout"))),
        needs=("generated",),
        weight=0.5,
    ),
    Family("common-cause", (Release(at=-150), Behave(crash("panic: no flags"), seconds=300)), spread=3, weight=0.5),
    Family("silent-common-cause", (Behave(fail_probes(), seconds=300),), needs=("probe",), spread=3, weight=0.5),
    Family(
        "forecast-without-namespace",
        (
            Behave(of_limit={"memory_growth": 1 / 2400, "memory_ceiling": 0.8}, on="ledger", at=FROM_START),
            OpenIncident("heap", queries={"usage": "container_memory_working_set_bytes", "limit": str(2**28)}),
        ),
        companions=(Companion("ledger", traits=("opted-out",), namespace="finance"),),
        history_seconds=400,
        alert_seconds=0,
    ),
)
