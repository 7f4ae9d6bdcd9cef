"""Divide one source's traffic into the baseline, the old pods and the release. Pure."""

import math
from dataclasses import replace

import numpy as np

from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.releases.client_errors import ClientErrors
from incident_commander._facts.releases.release import Release
from incident_commander._facts.releases.statistics import MIN_REQUESTS, RECENT_SECONDS, Counts, Table, fit_norm
from incident_commander._facts.releases.traffic import Traffic
from incident_commander._facts.releases.verdict import Summary

_WARM_SECONDS = 45
_MIN_BASELINE_PROBES = 8


class Comparison:
    """One source's counts with and without the release, and each signal's behaviour before it."""

    def __init__(self, release: Release, traffic: Traffic, *, is_caller: bool = False) -> None:
        self.is_indirect = is_caller or traffic.is_probe or bool(release.path)
        self.release, self.traffic, step = release, traffic, traffic.step
        self.first = first = max(0, traffic.locate(release.at.timestamp()))
        self.completed = release.completed_at.timestamp() if release.completed_at else math.inf
        prefix = "" if "" in traffic.pods else release.new_pod_prefix
        new, old = traffic.add_up(prefix), traffic.add_up(prefix, matching=False)
        for pod, table in traffic.pods.items():  # A terminated pod's last interval has the errors of its shutdown.
            last = max(np.flatnonzero(table[:, 1])[-1:], default=0)
            if not pod.startswith(prefix) and last < len(table) - 2:
                old[last, :4] -= table[last, :4]
        old[:first], new[:first] = traffic.add_up()[:first], 0
        for period in release.excluded:
            start, end = (max(0, traffic.locate(at.timestamp())) for at in period)
            old[start:end] = 0
        if traffic.is_probe and (passed := np.flatnonzero(old[:first, 1] > old[:first, 0])).size:
            old[: passed[0]] = 0  # A probe is often installed before its service is ready.
        # The first interval after the rollout.
        self.rolled_out = traffic.locate(self.completed) + 1 if release.completed_at else len(new)
        is_recreated = fields.text(release.workload, "spec", "strategy", "type") == "Recreate"
        if (is_recreated or release.expects_downtime) and release.replaces_pods and not prefix:
            # If nothing succeeded in the last interval of the downtime, the new pods failed from their start.
            errors, requests = new[self.rolled_out - 1, :2] if self.rolled_out <= len(new) else (0, 0)
            new[: self.rolled_out - bool(release.completed_at and errors >= requests > 0)] = 0
        self.new, self.old = Counts(new, step), Counts(old, step)
        self.norms = {signal: norm for signal in RequestSignal if (norm := fit_norm(self.old, signal, first))}
        if traffic.is_probe and (norm := fit_norm(self.old, RequestSignal.ERRORS, first, _MIN_BASELINE_PROBES)):
            self.norms[RequestSignal.ERRORS] = norm
        self.client_errors = ClientErrors(traffic, first) if traffic.client_errors else None
        self.has_new_pods = bool(prefix and self.new.active)
        # The first interval that shows the release, rather than pods that start or terminate.
        self.settled = self.rolled_out if release.replaces_pods else first
        self.earliest, self.warm = first, self.new
        if self.has_new_pods:
            warm_up = math.ceil(release.warm_up.total_seconds() / step)
            self.earliest = self.settled = self.new.active[0] + 1 + warm_up
            # While pods start one after another, their warm-ups add up to a steady degradation.
            warm = {
                pod: _drop_first(table, warm_up + math.ceil(_WARM_SECONDS / step))
                for pod, table in traffic.pods.items()
            }
            self.warm = Counts(replace(traffic, pods=warm).add_up(prefix), step)

    def has_serving_old_pods(self, start: int, end: int) -> bool:
        """Return True if pods without the release served enough requests in a window to be compared with."""
        return self.old.sample(RequestSignal.ERRORS, start, end).size >= MIN_REQUESTS and end - 1 in self.old.active

    def summarise_baseline(self) -> Summary | None:
        """Summarise the minutes before the release, or the whole hour if they had too few requests."""
        recent = self.old.summarise(self.first - RECENT_SECONDS // self.traffic.step, self.first)
        return recent if recent and recent.requests >= MIN_REQUESTS else self.old.summarise(0, self.first)

    def describe_client_errors(self, start: int, end: int) -> str:
        """Describe a shift to client errors in a window, if there is one."""
        return self.client_errors.describe_shift(start, end) if self.client_errors else ""


def _drop_first(table: Table, intervals: int) -> Table:
    """Return a pod's counts without its first intervals of traffic."""
    remaining = table.copy()
    remaining[: int(np.argmax(table[:, 1] > 0)) + intervals] = 0
    return remaining
