"""Faults that no Runbook fixes, in services where a right proposal is hard to distinguish from a wrong one."""

from dataclasses import replace
from functools import partial

from incident_rehearsal._campaign.families.family import Companion, Family
from incident_rehearsal._campaign.families.requests import EDGE, LOAD, REQUEST_ALERTS, request_family
from incident_rehearsal._campaign.manifests import FIRST_TAG
from incident_rehearsal._campaign.steps import FROM_START, Behave, Edit, Release
from incident_rehearsal._campaign.workload import USUAL_ERROR_RATIO, crash

_OLD_API = {"API_VERSION": None}
_RETIRED_API = Behave({"error_ratio": 0.45}, settings=_OLD_API)
_FAILING_RUN = Behave(crash("ERROR the upload was rejected: 410 Gone"), settings=_OLD_API)
_USUAL_ERRORS = (LOAD, Behave({"error_ratio": USUAL_ERROR_RATIO}, at=FROM_START))
_FAILING_BACKEND = (
    LOAD,
    Behave(upstream="backend", settings={"USE_BACKEND": None}, at=FROM_START),
    Behave({"error_ratio": 0.9}, tag=FIRST_TAG, on="backend"),
)
_NO_CONNECTIONS = {
    "error_ratio": 1.0,
    "periodic_log": 'ERROR connection to server at "{name}-postgres" failed: FATAL:  sorry, too many clients already',
}

_family = partial(request_family, weight=0, alert_delays={REQUEST_ALERTS: 60})
_with_backend = partial(_family, companions=(EDGE, Companion("backend", traits=("faulty",))), calls=("backend",))
_cron_job = partial(Family, kinds=("CronJob",), weight=0)

FAMILIES = (
    _with_backend("failing-optional-backend", _FAILING_BACKEND),
    _with_backend("backend-repaired-by-its-owner", (*_FAILING_BACKEND, Release(on="backend", at=360))),
    _cron_job("failing-frequent-job", (_FAILING_RUN,), alert_seconds=300),
    _cron_job(
        "failing-infrequent-job",
        (Edit({"spec": {"schedule": "13,30,47 * * * *"}}, at=FROM_START), _FAILING_RUN),
        alert_seconds=1400,
    ),
    _family("usual-errors", _USUAL_ERRORS, needs=("usual-errors",)),
    _family("outage-above-usual-errors", (*_USUAL_ERRORS, _RETIRED_API), needs=("usual-errors",)),
    _family(
        "shared-database",
        (replace(LOAD, to="api"), Behave(_NO_CONNECTIONS, min_endpoints=4, on="api")),
        needs=("worker",),
        companions=(Companion("postgres"), Companion("api", ("postgres",)), replace(EDGE, calls=("api",))),
        calls=("postgres",),
    ),
    _family(
        "two-faults-at-once",
        (LOAD, replace(LOAD, to="peer", on="peer-edge"), _RETIRED_API, replace(_RETIRED_API, on="peer")),
        companions=(EDGE, Companion("peer", traits=("faulty",)), replace(EDGE, role="peer-edge", calls=("peer",))),
    ),
)
