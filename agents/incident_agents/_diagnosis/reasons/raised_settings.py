"""Detection of batch, pool, worker or cache sizes that the newest revision increased."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields

_SIZE_SETTING_NAME = re.compile(
    r"size|batch|worker|thread|concurren|parallel|pool|cache|buffer|prefetch|fetch|queue|inflight|in[_-]flight|shards"
    r"|heap|mem|max|limit|replicas|jobs|process",
    re.IGNORECASE,
)
_NUMBER = re.compile(r"(?P<amount>\d{1,12})(?P<unit>[a-zA-Z]{0,3})")
_OPTION = re.compile(r"(?P<name>--?[A-Za-z][\w.-]{1,60})(?:[= ](?P<value>\d{1,12}[a-zA-Z]{0,3}))(?!\S)")
_MIN_INCREASE_FACTOR = 1.5


@dataclass(frozen=True, slots=True)
class Raised:
    """An environment variable or option with its previous and current value."""

    name: str
    before: str
    now: str


def find_raised_setting(
    workload: Workload, container: str, names: re.Pattern[str] = _SIZE_SETTING_NAME
) -> Raised | None:
    """Return the setting that a recent rollout increased most, or None if none increased substantially."""
    if not workload.recent_rollout:
        return None
    old, new = _read_settings(workload.previous_container(container)), _read_settings(workload.template_of(container))
    increases = [
        (factor, Raised(name, old[name], value))
        for name, value in new.items()
        if name in old and names.search(name) and (factor := _increase_factor(old[name], value)) >= _MIN_INCREASE_FACTOR
    ]
    return max(increases, key=lambda pair: (pair[0], "max" in pair[1].name.lower()))[1] if increases else None


def _read_settings(spec: Mapping[str, Any]) -> dict[str, str]:
    variables = {
        fields.text(variable, "name"): fields.text(variable, "value") for variable in fields.items(spec, "env")
    }
    text = " ".join((*fields.get_strings(spec, "command"), *fields.get_strings(spec, "args")))
    return variables | {option["name"]: option["value"] for option in _OPTION.finditer(text)}


def _increase_factor(before: str, now: str) -> float:
    old, new = _NUMBER.fullmatch(before), _NUMBER.fullmatch(now)
    if old is None or new is None or old["unit"] != new["unit"] or not int(old["amount"]):
        return 0.0
    return int(new["amount"]) / int(old["amount"])
