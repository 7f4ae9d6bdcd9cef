"""Slack shows one message for each Incident, with its story below it."""

from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path

import pytest
from aiohttp import web

from incident_commander._adapters.chat.slack import iter_presses
from incident_commander._adapters.destinations.slack_app import DRIVER, SlackApp
from incident_commander._core.ports import File
from incident_commander.errors import NotDelivered
from tests.unit.adapters.destinations.products.slack import CHANNEL, Actions, Header, Message, Slack
from tests.unit.adapters.destinations.test_destinations import KEY, NOTICE

FIXED = replace(NOTICE, event="Ended", outcome="Remediated", decisions=("Undo",))


@pytest.fixture
async def slack() -> AsyncIterator[Slack]:
    made = Slack()
    async with made.serving():
        yield made


def app(slack: Slack, folder: Path, **more: str) -> SlackApp:
    return DRIVER.make({**slack.options(folder, slack.key), **more})


def title(message: Message) -> str:
    return next((block.text.text for block in message.blocks if isinstance(block, Header)), "")


async def test_the_message_is_edited_and_its_thread_tells_the_story(slack: Slack, tmp_path: Path) -> None:
    to = app(slack, tmp_path)
    thread = await to.send(NOTICE, KEY)
    assert thread == f"{CHANNEL}:{next(iter(slack.messages))}"
    assert await to.send(replace(NOTICE, event="Escalated"), KEY, thread) == thread
    assert await to.send(FIXED, KEY, thread) == thread
    first, *story = slack.messages.values()
    assert title(first) == "\N{LARGE GREEN CIRCLE} Fixed: ImageNotFound, Deployment/web in shop"
    assert [(one.text.partition(":")[0], one.reply_broadcast) for one in story] == [
        ("Approval needed", False),
        ("Action required", True),  # an edit wakes nobody
        ("Fixed", False),
    ]
    assert {one.thread_ts for one in story} == {thread.partition(":")[2]}


async def test_buttons_say_what_is_decided_and_about_which_plan(slack: Slack, tmp_path: Path) -> None:
    to = app(slack, tmp_path, appTokenFile="/run/app")
    thread = await to.send(NOTICE, KEY)
    message, _ = slack.messages.values()
    buttons = [one for block in message.blocks if isinstance(block, Actions) for one in block.elements]
    assert [(one.action_id, one.text.text) for one in buttons] == [
        ("approve", "Approve"),
        ("reject", "Reject"),
        ("claim", "Take over"),
    ]
    assert {one.value for one in buttons} == {"shop/web-down/sha256:4f1c"}
    assert "kubectl incident approve" not in slack.read[-1]
    await to.send(replace(NOTICE, event="Acting", decisions=()), KEY, thread)
    assert not any(isinstance(block, Actions) for one in slack.messages.values() for block in one.blocks)


async def test_without_a_listener_people_type(slack: Slack, tmp_path: Path) -> None:
    await app(slack, tmp_path).send(NOTICE, KEY)
    message, _ = slack.messages.values()
    assert not any(isinstance(block, Actions) for block in message.blocks)
    assert "kubectl incident approve web-down -n shop" in slack.read[-1]


async def test_a_message_that_was_deleted_begins_anew(slack: Slack, tmp_path: Path) -> None:
    to = app(slack, tmp_path)
    thread = await to.send(NOTICE, KEY)
    slack.messages.clear()
    slack.messages["1700000099.000100"] = Message(channel=CHANNEL, text="hi", blocks=[], link_names=False, parse="none")
    other = await to.send(FIXED, KEY, thread)
    assert other != thread
    assert title(slack.messages[other.partition(":")[2]]).endswith("Fixed: ImageNotFound, Deployment/web in shop")
    assert await to.send(FIXED, KEY, "C0000000000:1.2") != "C0000000000:1.2", "the channel is gone"


async def test_where_old_messages_cannot_be_edited_the_thread_goes_on(slack: Slack, tmp_path: Path) -> None:
    to = app(slack, tmp_path)
    thread = await to.send(NOTICE, KEY)
    slack.edits = False
    assert await to.send(FIXED, KEY, thread) == thread
    assert len(slack.messages) == 3


async def test_an_outage_of_one_call_makes_no_second_message(slack: Slack, tmp_path: Path) -> None:
    to = app(slack, tmp_path)
    thread = await to.send(NOTICE, KEY)
    slack.trouble, slack.broken_at = "broken", "chat.postMessage"
    with pytest.raises(NotDelivered) as problem:
        await to.send(FIXED, KEY, thread)
    assert not problem.value.final
    slack.trouble, slack.broken_at = "busy", "chat.update"
    with pytest.raises(NotDelivered, match="ratelimited"):
        await to.send(FIXED, KEY, thread)
    slack.trouble = ""
    assert await to.send(FIXED, KEY, thread) == thread
    assert [bool(message.thread_ts) for message in slack.messages.values()] == [False, True, True]


async def test_a_thread_that_takes_nothing_tells_nobody_twice(slack: Slack, tmp_path: Path) -> None:
    slack.replies = False
    assert await app(slack, tmp_path).send(NOTICE, KEY)
    assert len(slack.messages) == 1


class Relay(Slack):
    def answer(self, request: web.Request, body: bytes) -> web.Response:
        return web.json_response({"ok": True})


async def test_a_relay_that_does_not_say_where_the_message_is_has_taken_it(tmp_path: Path) -> None:
    relay = Relay()
    async with relay.serving():
        assert await app(relay, tmp_path).send(NOTICE, KEY) == ""


async def test_a_refusal_says_how_to_mend_it(slack: Slack, tmp_path: Path) -> None:
    with pytest.raises(NotDelivered, match=r"channel_not_found .*the app was not invited") as problem:
        await app(slack, tmp_path, channel="C0000000000").send(NOTICE, KEY)
    assert problem.value.final


async def test_without_the_right_to_add_files_it_says_which_one_is_missing(slack: Slack, tmp_path: Path) -> None:
    to = app(slack, tmp_path)
    thread = await to.send(NOTICE, KEY)
    slack.takes_files = False
    with pytest.raises(NotDelivered, match="files:write") as problem:
        await to.attach(File("a.pdf", "application/pdf", b"%PDF", "A"), NOTICE, KEY, thread)
    assert problem.value.final


async def test_press_identifies_the_incident_and_its_cluster(slack: Slack, tmp_path: Path) -> None:
    await app(slack, tmp_path, appTokenFile="unused").send(replace(NOTICE, cluster="cluster=arn:eks/east"), KEY)
    [block] = [block for block in next(iter(slack.messages.values())).blocks if isinstance(block, Actions)]
    action = block.elements[0].model_dump() | {"block_id": block.block_id}
    [press] = iter_presses({"type": "block_actions", "user": {"id": "U1", "team_id": "T1"}, "actions": [action]})
    assert (press.uid, press.cluster, press.plan_digest) == (NOTICE.uid, "cluster=arn:eks/east", NOTICE.plan_digest)
