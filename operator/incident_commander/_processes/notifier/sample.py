"""A test notification about a fictional Incident, for checking a destination and its buttons. Pure."""

from datetime import datetime, timedelta

from incident_commander._core.ports import Notice
from incident_commander._processes.notifier.schedule import EXAMPLES
from incident_commander.api.notification_policy import NotificationEvent as Event
from incident_commander.api.statement import Severity

DIGEST = "test"
"""The plan digest that marks a test. Real digests start with ``sha256:``."""
_BUTTONS = {Event.APPROVAL_REQUIRED: ("Approve", "Reject", "Claim", "Snooze"), Event.ESCALATED: ("Claim", "Snooze")}


def build_sample(event: Event, severity: Severity, now: datetime) -> Notice:
    """Build a notice that is clearly labelled as a test."""
    phase, outcome, _ = EXAMPLES[event]
    needs_approval = event is Event.APPROVAL_REQUIRED
    return Notice(
        event=event,
        namespace="test",
        name="this-is-a-test",
        uid=f"test/{now:%Y%m%dT%H%M%S}",
        severity=severity,
        phase=phase or "",
        outcome=outcome or "",
        target="Deployment/example",
        alert="KubeContainerWaiting",
        cause="ImageNotFound",
        message="This is a test, and nothing is wrong. Example cause: image example:1.5 does not exist in "
        "its registry; the newest revision changed it from example:1.4",
        plan="Deployment/test/example back to revision 4: image 1.5 → 1.4",
        plan_digest=DIGEST,
        policy="",
        at=now,
        act_by=now + timedelta(minutes=15) if needs_approval else None,
        wanted="Press a button to test it; nothing is recorded." if event in _BUTTONS else "No action needed.",
        evidence=("Failed to pull image example:1.5: not found (event Failed about Pod/test/example-7d8f)",),
        changed=("image 1.4 → 1.5, by Helm 2 min before the first alert",),
        votes="6 of 6 approve, 4 needed" if needs_approval else "",
        decisions=_BUTTONS.get(event, ()),
        test=True,
    )


def build_test_reply(user: str | None, person: str) -> str:
    """Return the reply to a button press on a test notification."""
    identity = (
        f"Your Kubernetes user is {user}"
        if user is not None
        else (
            f"Your chat account is not mapped to a Kubernetes user: an administrator can add {person} to "
            "notifications.people"
        )
    )
    return f"This was a test: the button works, and nothing was recorded. {identity}."
