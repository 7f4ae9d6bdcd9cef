"""Generation of a day-long trial from a seed."""

import random
from collections.abc import Iterator
from dataclasses import replace

from incident_rehearsal._campaign.day.events import EVENTS
from incident_rehearsal._campaign.day.shop import API, CLIENTS, DATABASE, DAY_SECONDS, MAILER, REPORTS
from incident_rehearsal._campaign.model import Fault, Trial

AFTERMATH_SECONDS = 3600.0
"""A trial ends this long after its last event, so that a shrunk one is shorter."""
_EPISODE_SERVICES = (*[API.key] * 5, *[MAILER.key] * 2, REPORTS.key)
_FIRST_EPISODE_SECONDS, _EPISODE_SECONDS = 3600, 9900
_GAPS_SECONDS = ((60, 300), (600, 1200), (1200, 2400))
"""The next event comes during the fix of the previous one, around its verdict, or after it."""


def generate_day(seed: int) -> Trial:
    """Draw a day of episodes, each with up to three events in one service. The day ends with a good release."""
    rng = random.Random(f"day/{seed}")
    api = replace(API, traits=(*API.traits, *rng.choice(((), ("wide-hpa",)))))
    faults: list[Fault] = []
    for index, service in enumerate(rng.sample(_EPISODE_SERVICES, len(_EPISODE_SERVICES))):
        faults += _generate_episode(rng, service, _FIRST_EPISODE_SECONDS + index * _EPISODE_SECONDS)
    faults.append(Fault("good-release", API.key, DAY_SECONDS - AFTERMATH_SECONDS))
    return Trial(seed, (api, MAILER, REPORTS, DATABASE, CLIENTS), tuple(faults))


def _generate_episode(rng: random.Random, service: str, at: int) -> Iterator[Fault]:
    weights = {name: event.weight for name, event in EVENTS.items() if service in event.services}
    for name in rng.choices(list(weights), list(weights.values()), k=min(len(weights), rng.randint(2, 3))):
        at += rng.randint(*rng.choice(_GAPS_SECONDS))
        yield Fault(name, service, at)
