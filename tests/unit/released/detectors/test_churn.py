"""Workloads that a tool rolls out every few minutes."""

from __future__ import annotations

import pytest

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import deployment, evidence, merged, pod, replica_set, template
from tests.unit.released.detectors.calling import detect

RELOADED = "reloader.stakater.com/last-reloaded-from"


@pytest.mark.parametrize(
    ("mark", "minutes", "images", "restless"),
    [(RELOADED, 7, 1, True), ("example.com/checked-at", 7, 1, True), (RELOADED, 90, 1, False), (RELOADED, 7, 5, False)],
    ids=["Reloader", "any tool", "now and then", "releases"],
)
def test_repeatedly_changed_annotation(mark: str, minutes: int, images: int, restless: bool) -> None:
    def revision(n: int) -> dict[str, object]:
        noted = {mark: f'{{"kind":"SECRET","name":"issued","observedAt":{n}}}'}
        revised = merged(template("web"), {"metadata": {"annotations": noted}})
        revised["spec"]["containers"][0]["image"] = f"web:{n % images}"
        return revised

    web = deployment(revision=5, template=revision(5))
    sets = [
        replica_set(
            web,
            f"6d{n}",
            revision=n,
            replicas=2 * (n == 5),
            ready=2 * (n == 5),
            age=60 * minutes * (6 - n),
            template=revision(n),
        )
        for n in range(1, 6)
    ]
    snapshot = evidence(None, web, *sets, pod(sets[-1], "aaaaa", age=60), pod(sets[-1], "bbbbb", age=60))
    findings = detect("infrastructure.churn:restless", snapshot)
    assert [f.cause for f in findings] == [Cause.REMOVED_BY_CONTROLLER] * restless
    assert not restless or "updates SECRET issued" in findings[0].facts["remedy"]


def test_reverted_variable_is_not_churn() -> None:
    def revision(n: int) -> dict[str, object]:
        revised = template("web")
        revised["spec"]["containers"][0]["env"] = [] if n % 2 else [{"name": "WORKERS", "value": str(n)}]
        return revised

    web = deployment(revision=5, template=revision(5))
    sets = [
        replica_set(
            web, f"6d{n}", revision=n, replicas=n // 5 * 2, ready=n // 5 * 2, age=420 * (6 - n), template=revision(n)
        )
        for n in range(1, 6)
    ]
    snapshot = evidence(None, web, *sets, pod(sets[-1], "aaaaa", age=60), pod(sets[-1], "bbbbb", age=60))
    assert all(
        finding.cause is not Cause.REMOVED_BY_CONTROLLER
        for finding in detect("infrastructure.churn:restless", snapshot)
    )


@pytest.mark.parametrize(
    ("minutes_ago", "scheduled"), [((20, 15, 10, 5), False), ((40, 22, 19, 8, 2), False), ((40, 20, 15, 10, 5), True)]
)
def test_manual_restarts_are_not_churn(minutes_ago: tuple[int, ...], scheduled: bool) -> None:
    restarts = [{"kubectl.kubernetes.io/restartedAt": str(minutes)} for minutes in minutes_ago[1:]]
    templates = [merged(template("web"), {"metadata": {"annotations": marks}}) for marks in ({}, *restarts)]
    web = deployment(revision=len(templates), template=templates[-1])
    sets = [
        replica_set(web, f"6d{n}", revision=n + 1, age=60 * minutes, template=templates[n])
        for n, minutes in enumerate(minutes_ago)
    ]
    snapshot = evidence(None, web, *sets, pod(sets[-1], "aaaaa", age=60), pod(sets[-1], "bbbbb", age=60))
    assert (
        any(
            finding.cause is Cause.REMOVED_BY_CONTROLLER
            for finding in detect("infrastructure.churn:restless", snapshot)
        )
        is scheduled
    )
