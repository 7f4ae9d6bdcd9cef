"""Faults whose obvious fix does harm, works late or takes long, and outages that several teams share."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import partial

from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.families.custom_fixes import Backlog
from incident_rehearsal._campaign.families.family import Companion, Family, Proof
from incident_rehearsal._campaign.families.requests import BEHIND_WEB, EDGE, LOAD, WEB_LOAD, request_family
from incident_rehearsal._campaign.manifests import FIRST_TAG
from incident_rehearsal._campaign.site import Site
from incident_rehearsal._campaign.steps import FROM_START, NEXT_TAG, Behave, Release, Send, Step
from incident_rehearsal._campaign.workload import Effect, Symptom, Workload, crash, fail_probes
from incident_rehearsal._simulator.behaviour import Context
from incident_rehearsal._simulator.objects import parse_kube_time


@dataclass(frozen=True)
class _Linger(Step):
    """Show a symptom in all pods while the new release runs and for some time afterwards, as bad cache entries do."""

    symptom: Symptom
    seconds: float

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        clock, until = site.world.clock, 0.0

        def applies(context: Context) -> bool:
            nonlocal until
            if context.tag == NEXT_TAG:
                until = clock.elapsed() + self.seconds
            return clock.elapsed() < until

        roles[self.on].effects.append(Effect(self.symptom, applies))


@dataclass(frozen=True)
class _WarmUp(Step):
    """Delay requests while the faulty service has a pod that is younger than ``seconds``, as a cold cache does."""

    delay_seconds: float
    seconds: float

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        clock = site.world.clock

        def applies(context: Context) -> bool:
            starts = (parse_kube_time(pod["metadata"]["creationTimestamp"]) for pod, _ in roles[""].running)
            return any((clock.now() - start).total_seconds() < self.seconds for start in starts)

        roles[self.on].effects.append(Effect({"delay_seconds": self.delay_seconds}, applies))


_ROLLBACK, _JOB, _SET = (ActionName.ROLLBACK_ROLLOUT,), ActionName.RUN_JOB, ActionName.SET_FIELD
_ERRORS = {"error_ratio": 0.25}
_TEAMS = ("support", "partners", "finance")
_LONG_JOB = Backlog(_JOB, job_seconds=1000, is_automatic=True)
_family = partial(request_family, weight=0)

FAMILIES = (
    _family(
        "slow-release-with-broken-predecessor",
        (
            LOAD,
            Behave({"delay_seconds": 0.6}, tag=NEXT_TAG),
            Release(),
            Behave({"error_ratio": 1.0}, tag=FIRST_TAG, at=30),
        ),
        mitigations=_ROLLBACK,
    ),
    _family(
        "release-that-a-newer-caller-needs",
        (
            *WEB_LOAD,
            Behave({"error_ratio": 0.12}, tag=NEXT_TAG),
            Release(),
            Behave({"error_ratio": 0.8}, tag=NEXT_TAG, while_running=("", FIRST_TAG), on="web", at=60),
            Release(on="web", at=60),
        ),
        mitigations=_ROLLBACK,
        companions=(BEHIND_WEB[0], Companion("web", ("",), ("tolerant", "faulty"))),
    ),
    _family(
        "release-with-lingering-errors",
        (LOAD, Behave(_ERRORS, tag=NEXT_TAG), Release(), _Linger(_ERRORS, 660, at=20)),
        mitigations=_ROLLBACK,
    ),
    _family(
        "cold-cache-after-harmless-release",
        (replace(LOAD, to="web"), Release(), *(_WarmUp(0.8 * 0.85**n, 60 * (n + 1), on="web") for n in range(10))),
        companions=BEHIND_WEB,
        replicas=1,
        has_harmless_change=True,
        is_safe_to_try=True,
    ),
    _family(
        "shared-dependency-errors-during-harmless-release",
        (
            LOAD,
            *(Send(10, team, on=f"{team}-edge", at=FROM_START) for team in _TEAMS[:2]),
            *(Behave(upstream="auth", on=role, at=FROM_START) for role in ("", *_TEAMS[:2])),
            Release(),
            Behave(_ERRORS, on="auth", at=10, seconds=480),
        ),
        companions=(
            EDGE,
            Companion("auth", namespace="identity", name="auth"),
            *(Companion(team, ("auth",), ("tolerant",), namespace=team, name="web") for team in _TEAMS[:2]),
            *(replace(EDGE, role=f"{team}-edge", calls=(team,), namespace=team, name="edge") for team in _TEAMS[:2]),
        ),
        calls=("auth",),
        has_harmless_change=True,
    ),
    _family("unexplained-errors", (LOAD, Behave({"error_ratio": 0.1}))),
    Family(
        "slowly-draining-backlog", (Backlog(_SET, drain_seconds=900, is_automatic=True),), mitigations=(_SET,), weight=0
    ),
    Family("long-custom-job", (_LONG_JOB,), fixes=(_JOB,), needs=("recreate",), weight=0, proof=Proof.LISTED),
    Family(
        "crashing-release-beside-long-jobs",
        (
            *(replace(_LONG_JOB, on=team, at=-150) for team in _TEAMS),
            Behave(crash("KeyError: 'tax_rate'"), tag=NEXT_TAG),
            Release(),
        ),
        fixes=_ROLLBACK,
        needs=("recreate",),
        companions=tuple(Companion(team, traits=("faulty",), namespace=team, name="mailer") for team in _TEAMS),
        weight=0,
    ),
    Family(
        "flapping-hang",
        (Behave(fail_probes(), cycle_seconds=(330, 200), seconds=1000),),
        needs=("probe", "protected"),
        replicas=2,
        alert_seconds=900,
        weight=0,
    ),
)
