"""notify --dry-run, notify --test."""

import os
from collections import Counter
from collections.abc import Sequence
from datetime import datetime, timedelta
from pathlib import Path

from incident_commander._adapters.destinations.content import build_content
from incident_commander._cli.checks.destinations import read_destination_names, read_link_templates
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.files import read_objects
from incident_commander._cli.work.session import CommandContext, read_as
from incident_commander._core.ports import Notice
from incident_commander._facts.text.phrases import format_age
from incident_commander._processes.notifier.messages import build_notice
from incident_commander._processes.notifier.pages import REMINDER
from incident_commander._processes.notifier.policies import (
    build_default_policy,
    find_policy_errors,
    find_unknown_destinations,
    parse_policies,
)
from incident_commander._processes.notifier.preview import build_example, preview, replay_last_event
from incident_commander._processes.notifier.sample import build_sample
from incident_commander._processes.notifier.schedule import Rules
from incident_commander._processes.runtime.destinations import load_destinations
from incident_commander._processes.runtime.senders import build_senders
from incident_commander.api import kinds
from incident_commander.api.notification_policy import NotificationEvent, NotificationPolicy, list_destinations
from incident_commander.api.statement import Severity
from incident_commander.errors import ConfigurationError, NotDelivered, NotFound
from incident_commander.settings import Settings

_PREVIEW_PERIOD = timedelta(days=1)


async def dry_run(
    ctx: CommandContext,
    name: str | None,
    event: NotificationEvent | None,
    severity: Severity,
    operator_namespace: str,
    file: Path | None,
) -> ExitCode:
    """Print the notifications that the Incident's latest event would trigger, and any policy errors.

    The policies in ``file`` are treated as applied.
    """
    file_policies = _read_policies(file) if file is not None else []
    if name is not None:
        _, incident = await ctx.incident(name)
    else:
        incident = build_example(event or NotificationEvent.ESCALATED, severity, ctx.namespace, ctx.now())
    ctx.set_operation("read the notification configuration")
    try:
        stored = await ctx.cluster.list(kinds.NOTIFICATION_POLICY)
    except NotFound:
        if not file_policies:
            raise
        (policies, invalid), names = parse_policies([]), _assume_destinations(file_policies)
        ctx.out.print(styled(f"The operator is not installed; assuming destinations: {', '.join(names)}", "yellow"))
    else:
        policies, invalid = parse_policies(stored)
        names = await read_destination_names(ctx.cluster, operator_namespace)
    replaced = {policy.metadata.name for policy in file_policies}
    policies = [*(policy for policy in policies if policy.metadata.name not in replaced), *file_policies]
    links = await read_link_templates(ctx.cluster, operator_namespace)
    now = ctx.now()
    problems = [
        f"{policy.metadata.name}: {problem}"
        for policy in policies
        for problem in find_policy_errors(policy, names, now)
    ]
    problems += [f"{name_} is invalid and is ignored" for name_ in invalid if name_ not in replaced]
    for problem in problems:
        ctx.out.print(styled(f"NotificationPolicy {problem}", "yellow"))
    code = ExitCode.WRONG_POLICY if problems else ExitCode.DONE
    missing = list(dict.fromkeys(name for policy in policies for name in find_unknown_destinations(policy, names)))
    fresh = replay_last_event(incident, [*names, *missing], now)
    if fresh is None:
        ctx.out.print("The Incident has no event to notify about yet.")
        return code
    rules = Rules(tuple(policies), build_default_policy(names))
    destinations = [*names, *missing]
    deliveries = [
        (at, destination, call)
        for destination in destinations
        for at, call in preview(rules, fresh, destination, now, now + _PREVIEW_PERIOD)
    ]
    deliveries.sort(key=lambda delivery: delivery[0])
    if not any(destination in names for _, destination, _ in deliveries):
        ctx.out.print(styled("No notifications would be sent." if names else "No destination is configured.", "bold"))
    if not deliveries:
        return code
    width = max(len(destination) for _, destination, _ in deliveries)
    reminders = Counter((destination, call.policy) for _, destination, call in deliveries if call.event == REMINDER)
    for at, destination, call in deliveries:
        count = reminders.pop((destination, call.policy), 0) if call.event == REMINDER else 1
        if not count:
            continue  # Included in the first reminder's count.
        when = f"after {format_age(at - now)}" if at > now else "immediately"
        source = f"NotificationPolicy {call.policy}" if call.policy else "no policy matches"
        more = f", {count - 1} more within a day" if count > 1 else ""
        warning = ", but there is no such destination" if destination in missing else ""
        line = f"{when:13} {destination:{width}}  {call.event:16}  {source}{warning or more}"
        ctx.out.print(styled(line, "yellow" if warning else ""))
    first = deliveries[0][2]
    ctx.out.print()
    for line in build_content(build_notice(fresh, first.serial, first.event, now, links)).text().splitlines():
        ctx.out.print(styled(f"  {line}"), soft_wrap=True)
    return code


def _read_policies(file: Path) -> list[NotificationPolicy]:
    """Read the NotificationPolicies in a file. Raises ``CommandError``."""
    tried = f"read {file}"
    items = [item for item in read_objects(file) if item.get("kind") == "NotificationPolicy"]
    if not items:
        raise CommandError(
            tried,
            "the file contains no NotificationPolicy",
            "see `incident-commander docs notifications`",
            ExitCode.USAGE,
        )
    try:
        return [read_as(NotificationPolicy, item, tried) for item in items]
    except CommandError as error:
        raise CommandError(tried, error.problem, "correct the field", ExitCode.WRONG_POLICY) from error


def _assume_destinations(policies: Sequence[NotificationPolicy]) -> list[str]:
    """Return the locally configured destinations, or else all that the policies reference."""
    local = load_destinations(Settings.from_environment(os.environ))
    return list(local or dict.fromkeys(name for policy in policies for name in list_destinations(policy)))


async def send_test(ctx: CommandContext, destination: str, event: NotificationEvent | None, severity: Severity) -> None:
    """Send a test message. With ``event``, send a realistic sample notification."""
    ctx.set_operation(f"send a test message to {destination}")
    senders, problems = build_senders(Settings.from_environment(os.environ))
    if problem := problems.get(destination) or (destination not in senders and problems.get("")):
        raise ConfigurationError(problem)
    if destination not in senders:
        message = (
            f"unknown destination; available: {', '.join(senders)}" if senders else "no destination is configured here"
        )
        advice = "run it in the coordinator's pod: kubectl exec -n incident-commander deploy/coordinator -- " + (
            f"incident-commander notify --test {destination}"
        )
        raise CommandError(ctx.operation, message, advice, ExitCode.NOT_FOUND)
    notice = (
        build_sample(event, severity, ctx.now()) if event is not None else _build_test_notice(destination, ctx.now())
    )
    try:
        await senders[destination].send(notice, notice.uid)
    except NotDelivered as error:
        raise CommandError(ctx.operation, str(error), "fix the delivery error and retry", ExitCode.NO) from error
    ctx.out.print(styled(f"{destination} accepted the message."))


def _build_test_notice(destination: str, now: datetime) -> Notice:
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
        message="This is a test notification from Incident Commander.",
        plan="",
        plan_digest="",
        policy="",
        at=now,
        wanted="No action is required.",
    )
