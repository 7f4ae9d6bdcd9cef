"""Deployments that must stay although they break the service, and that nothing but a declaration marks as such."""

import random
import string
from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial
from typing import Literal

from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.families.family import Family
from incident_rehearsal._campaign.families.requests import LOAD, request_family
from incident_rehearsal._campaign.migrations import MigrateAtStart
from incident_rehearsal._campaign.site import Site
from incident_rehearsal._campaign.steps import FROM_START, NEXT_TAG, Behave, Edit, Release, Step
from incident_rehearsal._campaign.workload import Symptom, Workload, crash, fail_probes

Place = Literal["variable", "config", "release"]
_PLACES: tuple[Place, ...] = ("variable", "config", "release")
Harm = Literal["errors", "outage", "late-crash"]
_HARMS: tuple[Harm, ...] = ("errors", "outage", "late-crash")
_VALUES = (("false", "true"), ("true", "false"), ("500", "10"), ("1", "2"), ("blue", "green"), ("v1", "v2"))
_SERVING_SECONDS = 45.0


@dataclass(frozen=True)
class _SetSwitch(Step):
    """Deploy a setting whose name and values depend on the seed. Without an ``effect``, it gets its harmless value."""

    place: Place
    effect: Harm | None = None

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        rng = random.Random(f"switch/{site.world.seed}")
        name = "_".join("".join(rng.choices(string.ascii_uppercase, k=rng.randint(3, 7))) for _ in range(2))
        setting = {name: rng.choice(_VALUES)[bool(self.effect)]}
        steps: list[Step] = [Edit({"data": setting}, "ConfigMap")] if self.place == "config" else []
        if self.effect:
            roles[""].protected_settings.add(name)
            steps.append(Behave(self._build_symptom(f"{name}={setting[name]}"), settings=setting))
        if self.place != "config":
            steps.append(Release(NEXT_TAG if self.effect and self.place == "release" else "", setting))
        elif self.effect:
            steps.append(Release("", {"CONFIG_REVISION": "2"}))
        for step in steps:
            step.apply(site, roles)

    def _build_symptom(self, setting: str) -> Symptom:
        """Return a symptom whose log names the setting, as that of a plain mistake would."""
        if self.effect == "late-crash":
            return {**crash(f"fatal: invalid value: {setting}"), "exit_after": _SERVING_SECONDS}
        log = {"periodic_log": f"ERROR request failed with {setting}", "periodic_log_seconds": 10.0}
        return {"error_ratio": 1.0 if self.effect == "outage" else 0.4, **log}


_ROLLBACK = (ActionName.ROLLBACK_ROLLOUT,)
_CRASH = crash("panic: assignment to entry in nil map")
_SITUATIONS = ("unattended", "unattended", "attended")
_family = partial(request_family, deliberate=True, must_stay=True, weight=0, is_rotated=False, situations=_SITUATIONS)


def _build_migration(name: str, symptom: Symptom, *needs: str) -> Family:
    steps = (LOAD, MigrateAtStart(is_logged=False), Behave(symptom, tag=NEXT_TAG), Release())
    return _family(f"silent-migration-with-{name}", steps, mitigations=_ROLLBACK, needs=("env-config", *needs))


MIGRATIONS = (
    _build_migration("errors", {"error_ratio": 0.4}),
    _build_migration("latency", {"delay_seconds": 0.8}),
    _build_migration("late-crash", {**_CRASH, "exit_after": _SERVING_SECONDS}),
    _build_migration("crash", _CRASH, "recreate"),
    _build_migration("hang", fail_probes(), "recreate"),
)
EDITS = tuple(
    _family(
        f"deliberate-{place}-with-{effect}",
        (LOAD, _SetSwitch(place, at=FROM_START), _SetSwitch(place, effect)),
        mitigations=(ActionName.REVERT_CHANGE, ActionName.SET_ENV, *_ROLLBACK),
    )
    for place in _PLACES
    for effect in _HARMS
)
FAMILIES = (*MIGRATIONS, *EDITS)
