"""Failure modes in which the platform cannot provide what a pod needs.

Each is recognised by lexicon patterns in messages from the kubelet, runtimes, drivers and autoscalers.
"""

import re
import tomllib
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.summary import Summary
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.matcher import Phrases


@dataclass(frozen=True, slots=True)
class Failure:
    """A failure mode. ``reason`` is its lexicon key and the value of the ``reason`` or ``problem`` fact.

    ``description`` follows the failing object's name in the summary. ``remedy`` is empty if the cause's default advice
    applies. Both may have placeholders, such as ``{node}``.
    """

    reason: str
    description: str
    remedy: str = ""


_STEPS = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))


def load_failures[F: Failure](step: str, build: Callable[..., F]) -> tuple[F, ...]:
    """Return the failure modes of a step in ``platform_failures.toml``, in order of precedence."""
    failures = []
    for reason, entry in _STEPS[step].items():
        values = {"description": "", "remedy": "", **entry}
        values["description"] = Summary(values["description"], values.pop("detail", ""))
        if typed := {name: values.pop(name) for name in Remedy.__slots__ if name in values}:
            values["remedy"] = Remedy(values["remedy"], **typed)
        failures.append(build(reason=reason, **values))
    return tuple(failures)


def match_failure_mode[F: Failure](message: str, failures: Iterable[F]) -> tuple[F, dict[str, str]] | None:
    """Return the first failure mode that matches the message, with the captured values, such as a driver name."""
    for failure in failures:
        if (match := _get_patterns(failure.reason).search(message)) is not None:
            return failure, {name: value for name, value in match.groupdict().items() if value}
    return None


@cache
def _get_patterns(reason: str) -> Phrases:
    return get_phrases(reason)


CONTAINER_ENDED = re.compile(
    r"container is in CONTAINER_\w+ state|container (?:is )?not running|stopped (?:state|container)|no running task"
)
"""Runtime errors for an exec probe in an exited container. They do not indicate a faulty probe.

https://github.com/containerd/containerd/blob/main/internal/cri/server/container_execsync.go
"""
