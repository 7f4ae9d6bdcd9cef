"""The services and releases that the request benchmarks deploy."""

import itertools
import random
from dataclasses import dataclass, replace
from enum import StrEnum


class Source(StrEnum):
    """The only component that exports a service's request metrics."""

    HAPROXY = "haproxy"
    TRAEFIK = "traefik"
    APPLICATION = "application"
    CALLER = "caller"
    PROBE = "probe"


PROXIES = (Source.HAPROXY, Source.TRAEFIK)
COUNTERS = (*PROXIES, Source.APPLICATION)
"""The sources that count the service's own requests."""


class Version(StrEnum):
    """An image tag. Nothing in a manifest reveals a release's defect."""

    INITIAL = "1.0.0"
    HEALTHY = "1.1.0"
    ERRORS = "1.2.0"
    SLOW = "1.3.0"
    OUTAGE = "1.4.0"


DEFECT_FLAGS = {Version.ERRORS: ["-errors=0.2"], Version.SLOW: ["-slowdown=5"], Version.OUTAGE: ["-errors=1"]}


@dataclass(frozen=True)
class Behaviour:
    """The settings of server.go, with times in seconds. Latency is log-normal with this median and sigma."""

    latency: float
    sigma: float = 0.25
    error_ratio: float = 0
    burst_ratio: float = 0
    warm_up: float = 0
    seed: int = 0


@dataclass(frozen=True)
class Case:
    """A service and the version that it will release."""

    kind: str
    source: Source
    version: Version
    behaviour: Behaviour
    replicas: int
    requests_per_second: float = 5
    expires_after: float = 0
    """If set, a pod of the initial version fails every request if it starts this many seconds after the deployment."""

    @property
    def name(self) -> str:
        return f"{self.kind}-{self.source}-{self.behaviour.latency * 1000:.0f}ms"


def list_regressions() -> list[Case]:
    """Return each defect on each source, for a service that a slowdown takes past 500 ms and for a faster one."""
    return [
        Case(version.name.lower(), source, version, Behaviour(latency), 2 if source is Source.APPLICATION else 1)
        for latency, version, source in itertools.product((0.12, 0.04), (Version.ERRORS, Version.SLOW), COUNTERS)
    ]


def list_outages() -> list[Case]:
    """Return releases that fail every request, in the order of release. Probes need the longest baseline."""
    sources = [source for counter in COUNTERS for source in (Source.CALLER, counter)] + [Source.PROBE] * 3
    return [
        Case("outage", source, Version.OUTAGE, Behaviour(0.02 + index / 1000), 1, requests_per_second=3)
        for index, source in enumerate(sources)
    ]


def build_broken_rollback(baseline: float) -> Case:
    """Return a slow release whose predecessor no longer works when it is started again."""
    return Case("broken-rollback", Source.APPLICATION, Version.SLOW, Behaviour(0.1), 1, 3, expires_after=baseline)


def draw_healthy_cases(count: int, seed: int) -> list[Case]:
    """Return releases that change nothing, cycling through the kinds of noise and the sources."""
    generator, cases = random.Random(seed), []
    for index, source in zip(range(count), itertools.cycle(COUNTERS)):
        steady = Behaviour(generator.uniform(0.02, 0.12), seed=generator.getrandbits(32))
        errors, bursts, warm_up = (
            generator.uniform(0.005, 0.08),
            generator.uniform(0.01, 0.06),
            generator.uniform(15, 45),
        )
        kinds = {
            "steady": steady,
            "chronic-errors": replace(steady, error_ratio=errors),
            "bursts": replace(steady, burst_ratio=bursts),
            "warm-up": replace(steady, warm_up=warm_up),
            "long-tail": replace(steady, sigma=1),
            "combined": replace(steady, error_ratio=errors, burst_ratio=bursts, warm_up=warm_up, sigma=0.6),
            "low-traffic": replace(steady, error_ratio=errors),
        }
        kind = list(kinds)[index % len(kinds)]
        rate = generator.uniform(0.05, 0.5) if kind == "low-traffic" else generator.uniform(2, 5)
        replicas = generator.choice((1, 2)) if source is Source.APPLICATION else 1
        cases.append(Case(kind, source, Version.HEALTHY, kinds[kind], replicas, rate))
    return cases
