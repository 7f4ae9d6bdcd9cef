"""Twelve destinations are each notified once per event, and a user approves the fix in chat."""

from e2e.harness.channels import Channels
from e2e.harness.stage import Stage
from e2e.harness.waiting import NotYet, wait_for
from tests.unit.adapters.destinations.products.slack import Actions, Button, Message

LETTER = "M"
MESSAGES = True
EVENTS = 4
"""The number of events that the NotificationPolicy selects. All of them occur in this scenario."""
FILE_DESTINATIONS = ("slack-app", "email", "ses")
APPROVER, STRANGER, UNKNOWN = "U1", "U3", "U9"


async def play(stage: Stage) -> None:
    channels = stage.channels
    assert channels is not None
    await stage.deploy("web")
    healthy = await stage.snapshot("web")
    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"])
    broken = await stage.snapshot("web")
    name = await stage.incident()
    incident = await stage.phase(name, ["AwaitingApproval"])
    await _wait_for_messages(stage, channels, "the approval request", EVENTS - 2)
    key = incident["metadata"]["uid"]
    alerts = (channels.pagerduty.alerts.get(key), channels.opsgenie.alerts.get(key, [])[:1])
    stage.check(alerts == ("trigger", ["create"]), "PagerDuty and Opsgenie open a page", str(alerts))

    for member, expected in ((UNKNOWN, "is not mapped"), (STRANGER, "lacks permission in namespace")):
        response = await _press_button(stage, channels, "approve", member)
        stage.check(expected in response, f"an unauthorised user is rejected: {response[:60]}…", response)
    await stage.untouched("web", broken)
    response = await _press_button(stage, channels, "approve", APPROVER)
    stage.check(
        f"Approve by {stage.people.approver_name}" in response, "the approval is attributed to the chat user", response
    )

    incident = await stage.ended(name, "Resolved", "Remediated")
    approver = incident["status"]["approval"].get("decidedBy")
    stage.check(approver == stage.people.approver_name, f"decided by {approver}", f"decided by {approver}")
    await stage.as_before("web", healthy, "the rollout")
    await _wait_for_messages(stage, channels, "the resolution", EVENTS)
    _check_no_duplicates(stage, channels)
    await _wait_for_report(stage, channels, f"{name}.pdf")
    alerts = (channels.pagerduty.alerts.get(key), channels.opsgenie.alerts.get(key, [])[-1:])
    stage.check(alerts == ("resolve", ["close"]), "both pages are resolved", str(alerts))
    report = (await stage.cli("report", name, "--output", "markdown")).out.replace("\\", "")
    stage.check(f"1** person decided ({approver})" in report, "the report names the approver", report)


async def _wait_for_messages(stage: Stage, channels: Channels, what: str, messages: int) -> None:
    async def require_messages() -> None:
        missing = {n: len(read) for n, read in channels.read(stage.namespace).items() if len(read) < messages}
        titles = _list_reply_titles(stage, channels)
        if missing or len(titles) < messages:
            raise NotYet(f"fewer than {messages} messages: {missing}; in the thread: {', '.join(titles)}")

    await wait_for(f"every destination to receive {what}", require_messages, seconds=30, say=stage.say, every=0.2)


def _list_posts(stage: Stage, channels: Channels) -> list[Message]:
    """Return this scenario's top-level Slack messages."""
    return [m for m in channels.slack.messages.values() if not m.thread_ts and stage.namespace in m.text]


def _list_reply_titles(stage: Stage, channels: Channels) -> list[str]:
    """Return the titles of this scenario's Slack thread replies."""
    replies = [reply for reply in channels.slack.messages.values() if reply.thread_ts and stage.namespace in reply.text]
    return [reply.text.partition(":")[0] for reply in replies]


async def _press_button(stage: Stage, channels: Channels, action: str, member: str) -> str:
    """Press a button as a chat user and return the response."""
    (message,) = _list_posts(stage, channels)
    buttons: list[Button] = [b for block in message.blocks if isinstance(block, Actions) for b in block.elements]
    (button,) = [button for button in buttons if button.action_id == action]
    await channels.slack.press(action, button.value, user=member)

    async def read_response() -> str:
        if channels.slack.told.empty():
            raise NotYet("no response")
        return channels.slack.told.get_nowait()[1]

    return await wait_for(f"a response to {member}", read_response, seconds=20, say=stage.say, every=0.1)


async def _wait_for_report(stage: Stage, channels: Channels, name: str) -> None:
    """Wait until each destination that accepts files has received the report once."""

    async def require_files() -> None:
        files = {product: [n for n, _ in channels.products[product].files].count(name) for product in FILE_DESTINATIONS}
        if set(files.values()) != {1}:
            raise NotYet(f"{name}: {files}")

    await wait_for("the report attachment", require_files, seconds=60, say=stage.say, every=0.2)


def _check_no_duplicates(stage: Stage, channels: Channels) -> None:
    # The email with the report may already have arrived.
    received = {
        n: [t for t in texts if not t.startswith("Report")] for n, texts in channels.read(stage.namespace).items()
    }
    wrong = {name: texts for name, texts in received.items() if len(texts) != EVENTS or len({*texts}) != EVENTS}
    stage.check(not wrong, f"{len(received)} destinations received each of {EVENTS} events once", str(wrong))
    posts, titles = len(_list_posts(stage, channels)), _list_reply_titles(stage, channels)
    expected = ["New incident", "Approval needed", "Applying fix", "Fixed"]
    stage.check(
        (posts, titles) == (1, expected), "Slack has one message, with the updates in its thread", f"{posts} {titles}"
    )
