"""Workloads that a tool rolls out every few minutes."""

from __future__ import annotations

import pytest

from incident_agents.diagnosis.engine import diagnose
from incident_commander.api.causes import Cause
from tests.unit.diagnosis.builders import NOW, deployment, evidence, merged, pod, replica_set, template

RELOADED = "reloader.stakater.com/last-reloaded-from"


@pytest.mark.parametrize(
    ("mark", "minutes", "images", "restless"),
    [(RELOADED, 7, 1, True), ("example.com/checked-at", 7, 1, True), (RELOADED, 90, 1, False), (RELOADED, 7, 5, False)],
    ids=["Reloader", "any tool", "now and then", "releases"],
)
def test_a_template_in_which_one_mark_is_changed_again_and_again(
    mark: str, minutes: int, images: int, restless: bool
) -> None:
    def revision(n: int) -> dict[str, object]:
        noted = {mark: f'{{"kind":"SECRET","name":"issued","observedAt":{n}}}'}
        made = merged(template("web"), {"metadata": {"annotations": noted}})
        made["spec"]["containers"][0]["image"] = f"web:{n % images}"
        return made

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
    held = evidence(None, web, *sets, pod(sets[-1], "aaaaa", age=60), pod(sets[-1], "bbbbb", age=60))
    top = diagnose(held, None, NOW).hypotheses[0]
    assert (top.cause is Cause.REMOVED_BY_CONTROLLER) is restless
    assert not restless or "updates SECRET issued" in top.facts["remedy"]


def test_a_variable_that_was_set_and_taken_back_twice_is_not_the_work_of_a_tool() -> None:
    def revision(n: int) -> dict[str, object]:
        made = template("web")
        made["spec"]["containers"][0]["env"] = [] if n % 2 else [{"name": "WORKERS", "value": str(n)}]
        return made

    web = deployment(revision=5, template=revision(5))
    sets = [
        replica_set(
            web, f"6d{n}", revision=n, replicas=n // 5 * 2, ready=n // 5 * 2, age=420 * (6 - n), template=revision(n)
        )
        for n in range(1, 6)
    ]
    held = evidence(None, web, *sets, pod(sets[-1], "aaaaa", age=60), pod(sets[-1], "bbbbb", age=60))
    assert all(one.cause is not Cause.REMOVED_BY_CONTROLLER for one in diagnose(held, None, NOW).hypotheses)


@pytest.mark.parametrize(
    ("minutes_ago", "scheduled"), [((20, 15, 10, 5), False), ((40, 22, 19, 8, 2), False), ((40, 20, 15, 10, 5), True)]
)
def test_manual_restarts_are_not_attributed_to_a_controller(minutes_ago: tuple[int, ...], scheduled: bool) -> None:
    restarts = [{"kubectl.kubernetes.io/restartedAt": str(minutes)} for minutes in minutes_ago[1:]]
    templates = [merged(template("web"), {"metadata": {"annotations": marks}}) for marks in ({}, *restarts)]
    web = deployment(revision=len(templates), template=templates[-1])
    sets = [
        replica_set(web, f"6d{n}", revision=n + 1, age=60 * minutes, template=templates[n])
        for n, minutes in enumerate(minutes_ago)
    ]
    held = evidence(None, web, *sets, pod(sets[-1], "aaaaa", age=60), pod(sets[-1], "bbbbb", age=60))
    assert any(one.cause is Cause.REMOVED_BY_CONTROLLER for one in diagnose(held, None, NOW).hypotheses) is scheduled
