"""People are told what was changed last, by whom, and how long before."""

import asyncio
from collections.abc import Sequence
from datetime import datetime, timedelta

import pytest

from incident_commander._adapters.destinations.content import build_content
from incident_commander._core.ports import Object, Version
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._processes.notifier import last_change as module
from incident_commander._processes.notifier.last_change import (
    LastChanges,
    describe_last_edits,
    find_change_cause,
    last_changes,
)
from incident_commander._processes.notifier.messages import build_notice
from incident_commander.api.kinds import DEPLOYMENT, Kind
from tests.unit.processes.notifier.story import NOON, OPENED, incident

REF = "Deployment/shop/web"


def version(image: str, minutes: int, name: str = "web", **labels: str) -> Version:
    container = {"name": "web", "image": image}
    content: Object = {
        "metadata": {"labels": labels},
        "spec": {"template": {"spec": {"containers": [container]}}},
    }
    at = NOON - timedelta(minutes=minutes)
    return Version(DEPLOYMENT, "shop", name, "u", at, "kubectl-set", content, digest=f"{image}{labels}")


def test_the_change_of_the_target_is_told_first_in_the_words_of_a_plan() -> None:
    other = ObjectChange(version("db:2", 1, "db"), version("db:1", 90, "db"))
    ours = ObjectChange(version("web:1.5", 2), version("web:1.4", 90))
    assert [*describe_last_edits([other, ours], REF, NOON)] == [
        "image 1.4 → 1.5, by kubectl set 2 min before the first alert",
        "Deployment db: image 1 → 2, by kubectl set 1 min before the first alert",
    ]


def test_a_new_label_is_no_new_program() -> None:
    edit = ObjectChange(version("web:1", 2, tier="1"), version("web:1", 90))
    assert next(describe_last_edits([edit], REF, NOON)).startswith("its labels or annotations, ")


def with_cause(edit: Version, cause: str) -> Version:
    edit.content["metadata"]["annotations"] = {"kubernetes.io/change-cause": cause}
    return edit


@pytest.mark.parametrize(("earlier", "expected"), [("by bob", "by alice"), ("by alice", "")])
def test_a_change_cause_belongs_to_the_edit_that_wrote_it(earlier, expected):
    edit = ObjectChange(with_cause(version("web:2", 2), "by alice"), with_cause(version("web:1", 90), earlier))
    assert find_change_cause([edit], REF) == expected


def test_an_older_deployment_is_not_named_for_a_later_edit():
    deployed = ObjectChange(with_cause(version("web:2", 40), "by alice"), version("web:1", 90))
    edited = ObjectChange(version("db:2", 1, "db"), version("db:1", 90, "db"))
    assert find_change_cause([deployed, edited], REF) == ""


@pytest.mark.parametrize(
    ("cause", "shown", "link"),
    [
        ("by alice, https://ci.example.org/runs/7", "by alice", "https://ci.example.org/runs/7"),
        ("by <!channel> javascript:alert(1)", "by \uff1c!channel\uff1e javascript:alert(1)", None),
    ],
)
def test_a_message_names_the_deployer_as_text_and_links_the_pipeline(cause, shown, link):
    opened = incident((NOON, OPENED))
    notice = build_notice(opened, opened.status.timeline[0].serial, "Opened", NOON, {}, LastChanges((), cause))
    assert f"Change cause: {shown}" in build_content(notice).text().splitlines()
    assert dict(notice.links).get("Pipeline") == link


class Slow:
    async def since(self, namespace: str | None, moment: datetime) -> Sequence[Version]:
        await asyncio.sleep(60)
        return ()

    async def versions(self, kind: Kind, namespace: str | None, name: str) -> Sequence[Version]:
        return ()

    async def findings(self, moment: datetime) -> Sequence[str]:
        return ()


async def test_no_message_waits_for_a_slow_journal(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "_TIMEOUT_SECONDS", 0.01)
    assert await last_changes(Slow(), incident((NOON, OPENED))) == LastChanges()
