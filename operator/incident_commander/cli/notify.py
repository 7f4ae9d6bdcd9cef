"""notify --dry-run, notify --test."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Sequence
from datetime import datetime, timedelta
from pathlib import Path

from incident_commander.adapters.destinations.content import content
from incident_commander.api import kinds
from incident_commander.api.notification_policy import NotificationEvent, NotificationPolicy, named
from incident_commander.api.statement import Severity
from incident_commander.cli.doctor.destinations import links_in, names_of
from incident_commander.cli.render.text import duration, styled
from incident_commander.cli.work.failure import CommandError, ExitCode
from incident_commander.cli.work.files import read_objects
from incident_commander.cli.work.session import Desk, read_as
from incident_commander.errors import ConfigurationError, NotDelivered, NotFound
from incident_commander.notifier.messages import notice_of
from incident_commander.notifier.policies import mistakes, otherwise, understood, unknown_in
from incident_commander.notifier.preview import example, just_now, preview
from incident_commander.notifier.sample import sample
from incident_commander.notifier.schedule import REMINDER, Rules
from incident_commander.ports import Notice
from incident_commander.runtime.destinations import configured
from incident_commander.runtime.senders import build_senders
from incident_commander.settings import Settings

_SHOWN_FOR = timedelta(days=1)


async def dry_run(
    desk: Desk,
    name: str | None,
    happens: NotificationEvent | None,
    severity: Severity,
    operator_namespace: str,
    file: Path | None,
) -> ExitCode:
    """Who would be told what, and when, of the latest that happened to the Incident, and whether policies are wrong.

    ``file``: policies that count as if they were applied.
    """
    given = _policies(file) if file is not None else []
    if name is not None:
        _, incident = await desk.incident(name)
    else:
        incident = example(happens or NotificationEvent.ESCALATED, severity, desk.namespace, desk.now())
    desk.trying("read who is told")
    try:
        stored = await desk.cluster.list(kinds.NOTIFICATION_POLICY)
    except NotFound:
        if not given:
            raise
        (found, unread), names = understood([]), _destinations(given)
        desk.out.print(styled(f"Nothing is installed there; taken as destinations: {', '.join(names)}", "yellow"))
    else:
        found, unread = understood(stored)
        names = await names_of(desk.cluster, operator_namespace)
    replaced = {policy.metadata.name for policy in given}
    found = [*(policy for policy in found if policy.metadata.name not in replaced), *given]
    links = await links_in(desk.cluster, operator_namespace)
    now = desk.now()
    wrong = [f"{policy.metadata.name}: {one}" for policy in found for one in mistakes(policy, names, now)]
    wrong += [f"{name_} cannot be understood, and does not count" for name_ in unread if name_ not in replaced]
    for one in wrong:
        desk.out.print(styled(f"NotificationPolicy {one}", "yellow"))
    code = ExitCode.WRONG_POLICY if wrong else ExitCode.DONE
    missing = list(dict.fromkeys(name for policy in found for name in unknown_in(policy, names)))
    fresh = just_now(incident, [*names, *missing], now)
    if fresh is None:
        desk.out.print("Nothing has happened yet of which people can be told.")
        return code
    rules = Rules(tuple(found), otherwise(names))
    everybody = [*names, *missing]
    heard = [(at, to, call) for to in everybody for at, call in preview(rules, fresh, to, now, now + _SHOWN_FOR)]
    heard.sort(key=lambda one: one[0])
    if not any(to in names for _, to, _ in heard):
        desk.out.print(styled("Nobody is told." if names else "Nobody is told: there is no destination.", "bold"))
    if not heard:
        return code
    width = max(len(to) for _, to, _ in heard)
    reminders = Counter((to, call.policy) for _, to, call in heard if call.event == REMINDER)
    for at, to, call in heard:
        again = reminders.pop((to, call.policy), 0) if call.event == REMINDER else 1
        if not again:
            continue  # counted with the first one
        when = f"after {duration(at - now)}" if at > now else "at once"
        by = f"NotificationPolicy {call.policy}" if call.policy else "no policy matches"
        more = f", {again - 1} more within a day" if again > 1 else ""
        nowhere = ", but there is no such destination" if to in missing else ""
        line = f"{when:13} {to:{width}}  {call.event:16}  {by}{nowhere or more}"
        desk.out.print(styled(line, "yellow" if nowhere else ""))
    first = heard[0][2]
    desk.out.print()
    for line in content(notice_of(fresh, first.serial, first.event, now, links)).text().splitlines():
        desk.out.print(styled(f"  {line}"), soft_wrap=True)
    return code


def _policies(file: Path) -> list[NotificationPolicy]:
    """Those in a file. Raises ``CommandError``."""
    tried = f"read {file}"
    found = [item for item in read_objects(file) if item.get("kind") == "NotificationPolicy"]
    if not found:
        raise CommandError(tried, "there is no NotificationPolicy in it", "see docs/notifications.md", ExitCode.USAGE)
    try:
        return [read_as(NotificationPolicy, item, tried) for item in found]
    except CommandError as error:
        raise CommandError(tried, error.found, "correct the field", ExitCode.WRONG_POLICY) from error


def _destinations(policies: Sequence[NotificationPolicy]) -> list[str]:
    """Without an installation: those that are set here, or else all that the policies name."""
    here = configured(Settings.from_environment(os.environ))
    return list(here or dict.fromkeys(name for policy in policies for name in named(policy)))


async def test(desk: Desk, destination: str, event: NotificationEvent | None, severity: Severity) -> None:
    """Send one message that says what it is; with an event, one that looks as it would in earnest."""
    desk.trying(f"send a test message to {destination}")
    found, problems = build_senders(Settings.from_environment(os.environ))
    if problem := problems.get(destination) or (destination not in found and problems.get("")):
        raise ConfigurationError(problem)
    if destination not in found:
        there = f"here are {', '.join(found)}" if found else "no destination is set here"
        advice = "run it where the addresses are: kubectl exec -n incident-commander deploy/coordinator -- " + (
            f"incident-commander notify --test {destination}"
        )
        raise CommandError(desk.tried, there, advice, ExitCode.NOT_FOUND)
    notice = sample(event, severity, desk.now()) if event is not None else _plain(destination, desk.now())
    try:
        await found[destination].send(notice, notice.uid)
    except NotDelivered as error:
        raise CommandError(desk.tried, str(error), "mend what is named, then repeat", ExitCode.NO) from error
    desk.out.print(styled(f"{destination} took the message."))


def _plain(destination: str, now: datetime) -> Notice:
    return Notice(
        event="Test",
        namespace="",
        name="",
        uid=f"test/{now:%Y%m%dT%H%M%S}",
        severity=Severity.INFO.value,
        phase="",
        outcome="",
        target=f"destination {destination}",
        alert="",
        cause="",
        message="This is a test of Incident Commander's messages. Nothing is wrong.",
        plan="",
        plan_digest="",
        policy="",
        at=now,
        wanted="Nothing is wanted of you.",
    )
