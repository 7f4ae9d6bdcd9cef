"""People learn of it in twelve products, and approve by a button: each is told once, Resolved."""

from __future__ import annotations

from e2e.harness.channels import Channels
from e2e.harness.stage import Stage
from e2e.harness.waiting import NotYet, wait_for
from tests.unit.adapters.destinations.products.slack import Actions, Button, Message

LETTER = "M"
MESSAGES = True
EVENTS = 4
"""That the policy asks for, all of which happen here."""
TAKE_FILES = ("slack-app", "email", "ses")
APPROVER, STRANGER, UNKNOWN = "U1", "U3", "U9"


async def play(stage: Stage) -> None:
    channels = stage.channels
    assert channels is not None
    await stage.deploy("web")
    sound = await stage.snapshot("web")
    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"])
    broken = await stage.snapshot("web")
    name = await stage.incident()
    incident = await stage.phase(name, ["AwaitingApproval"])
    await _told(stage, channels, "that approval is needed", EVENTS - 2)
    key = incident["metadata"]["uid"]
    alerts = (channels.pagerduty.alerts.get(key), channels.opsgenie.alerts.get(key, [])[:1])
    stage.check(alerts == ("trigger", ["create"]), "pagers call people", str(alerts))

    for member, answer in ((UNKNOWN, "is not mapped"), (STRANGER, "lacks permission")):
        told = await _press(stage, channels, "approve", member)
        stage.check(answer in told, f"who may not approve is told so: {told[:60]}…", told)
    await stage.untouched("web", broken)
    told = await _press(stage, channels, "approve", APPROVER)
    stage.check(f"Approve by {stage.people.approver_name}" in told, "a press approves as who pressed", told)

    incident = await stage.ended(name, "Resolved", "Remediated")
    decided = incident["status"]["approval"].get("decidedBy")
    stage.check(decided == stage.people.approver_name, f"decided by {decided}", f"decided by {decided}")
    await stage.as_before("web", sound, "the rollout")
    await _told(stage, channels, "that it is over", EVENTS)
    _nothing_twice(stage, channels)
    await _reported(stage, channels, f"{name}.pdf")
    alerts = (channels.pagerduty.alerts.get(key), channels.opsgenie.alerts.get(key, [])[-1:])
    stage.check(alerts == ("resolve", ["close"]), "pagers are silent again", str(alerts))
    report = (await stage.cli("report", name, "--output", "markdown")).out.replace("\\", "")
    stage.check(f"1** person decided ({decided})" in report, "a report can be written, and says who decided", report)


async def _told(stage: Stage, channels: Channels, what: str, messages: int) -> None:
    async def ask() -> None:
        missing = {n: len(read) for n, read in channels.read(stage.namespace).items() if len(read) < messages}
        story = _story(stage, channels)
        if missing or len(story) < messages:
            raise NotYet(f"messages of {messages}: {missing}; in the thread: {', '.join(story)}")

    await wait_for(f"every product to say {what}", ask, seconds=30, say=stage.say, every=0.2)


def _shown(stage: Stage, channels: Channels) -> list[Message]:
    """What stands in the channel about this scenario; replies are in threads."""
    return [m for m in channels.slack.messages.values() if not m.thread_ts and stage.namespace in m.text]


def _story(stage: Stage, channels: Channels) -> list[str]:
    """What happened, as the threads tell it."""
    replies = [one for one in channels.slack.messages.values() if one.thread_ts and stage.namespace in one.text]
    return [one.text.partition(":")[0] for one in replies]


async def _press(stage: Stage, channels: Channels, action: str, member: str) -> str:
    """The answer to who pressed that button of the message."""
    (message,) = _shown(stage, channels)
    buttons: list[Button] = [b for block in message.blocks if isinstance(block, Actions) for b in block.elements]
    (button,) = [button for button in buttons if button.action_id == action]
    await channels.slack.press(action, button.value, user=member)

    async def answered() -> str:
        if channels.slack.told.empty():
            raise NotYet("no answer")
        return channels.slack.told.get_nowait()[1]

    return await wait_for(f"an answer to {member}", answered, seconds=20, say=stage.say, every=0.1)


async def _reported(stage: Stage, channels: Channels, name: str) -> None:
    """The file of its report, beside the story."""

    async def ask() -> None:
        files = {product: [n for n, _ in channels.products[product].files].count(name) for product in TAKE_FILES}
        if set(files.values()) != {1}:
            raise NotYet(f"{name}: {files}")

    await wait_for("the report, where files can be", ask, seconds=60, say=stage.say, every=0.2)


def _nothing_twice(stage: Stage, channels: Channels) -> None:
    # The mail with the report may be there already.
    read = {n: [t for t in texts if not t.startswith("Report")] for n, texts in channels.read(stage.namespace).items()}
    wrong = {name: texts for name, texts in read.items() if len(texts) != EVENTS or len({*texts}) != EVENTS}
    stage.check(not wrong, f"{len(read)} products were told of {EVENTS} events, of each once", str(wrong))
    shown, story = len(_shown(stage, channels)), _story(stage, channels)
    expected = ["New incident", "Approval needed", "Applying fix", "Fixed"]
    stage.check(
        (shown, story) == (1, expected), "the chat has one message, its story in the thread", f"{shown} {story}"
    )
