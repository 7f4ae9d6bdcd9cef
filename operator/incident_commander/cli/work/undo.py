"""undo: a person has the last change taken back, and is told before what comes of it."""

from __future__ import annotations

from collections.abc import Iterator

from incident_commander.api.incident import Attempt, CheckResult, Incident
from incident_commander.api.plan import Verb
from incident_commander.cli.render.incident import table_of
from incident_commander.cli.render.text import styled
from incident_commander.cli.work.decide import explain_refusals, record_decision
from incident_commander.cli.work.session import Desk
from incident_commander.decisions.preflight import check_undo
from incident_commander.decisions.rules import (
    Action,
    DecisionRequest,
    get_undoable_attempt,
)
from incident_commander.errors import ClusterError
from incident_commander.executor.breaker import BreakerRule, once_undone, select_attempts
from incident_commander.guards.breaker import list_tripped_namespaces
from incident_commander.guards.gather import attempts_of, read_breaker, read_history
from incident_commander.guards.permission import allowing
from incident_commander.history.reports.verdicts import measured
from incident_commander.history.words.differences import changes
from incident_commander.history.words.plans import restarts, undo_rows

_RULE = BreakerRule()


async def undo(desk: Desk, name: str, operator_namespace: str, *, digest: str | None, reason: str, yes: bool) -> None:
    """Ask for the last change to be taken back, after showing what that would write."""
    _, incident = await desk.incident(name)
    desk.trying(f"undo what was done for Incident {incident.key}")
    with explain_refusals(desk, incident):
        attempt = get_undoable_attempt(incident, digest)
        await check_undo(desk.cluster, attempt)
    failed, scope = await _failed_with_it(desk, incident, operator_namespace)
    careful = [*_broken_then(incident, attempt), *_breaker(failed, scope)]
    warnings = [("" if place else "Careful", said) for place, said in enumerate(careful)]
    desk.out.print(table_of([*undo_rows(attempt), *warnings]))
    desk.confirm(f"Take back attempt {attempt.id} of {incident.key}?", yes=yes)
    request = DecisionRequest(Action.UNDO, await desk.username(), attempt.plan_digest, reason=reason)
    change = await record_decision(desk, incident, request)
    desk.out.print(styled(f"{change.confirmation} Follow it with `{desk.program} show {name} {desk.flag()}`."))
    for command in dict.fromkeys(allowing(step.target) for step in attempt.steps if step.undo_possible):
        desk.tell_command("It stays so until a person allows changes again", command)
    if failed is not None and failed >= _RULE.failures - 1:
        when = "All fixes stop now;" if failed >= _RULE.failures else "Should the next one stop all fixes,"
        reset = f"{desk.program} breaker reset --reason ...{f' -n {scope}' if scope else ''}"
        desk.tell_command(f"{when} this closes the circuit breaker", reset)


def _broken_then(incident: Incident, attempt: Attempt) -> Iterator[str]:
    """What the diagnosis had found broken, where the undo makes it so again. Nothing where the fix did not help."""
    status = incident.status
    patched = [step for step in attempt.steps if step.verb is Verb.PATCH and step.undo_possible]
    written = [change for step in patched for change in changes(step.operations, step.pre_image)]
    if not status.hypotheses or restarts(written) or measured(incident, attempt) is CheckResult.FAIL:
        return
    cause = status.plan.cause if status.plan is not None and status.plan.digest == attempt.plan_digest else None
    found = next((one for one in status.hypotheses if one.cause is cause), status.hypotheses[0])
    yield f"this brings back what was broken at the time: {found.summary} ({found.cause}, {found.confidence}%)"


async def _failed_with_it(desk: Desk, incident: Incident, operator_namespace: str) -> tuple[int | None, str | None]:
    """Return the failure count after this undo, and the namespace (None: cluster), of the breaker nearest to tripping.

    The count is 0 if the cluster's breaker is already tripped, and None if it cannot be read.
    """
    tried, namespace = desk.tried, incident.metadata.namespace
    desk.trying("read which fixes failed lately")
    try:
        state, _ = await read_breaker(desk.cluster, operator_namespace)
        history = await read_history(desk.cluster, operator_namespace)
    except ClusterError:
        return None, namespace  # to take something back is worth more than to know this
    finally:
        desk.trying(tried)
    now = desk.now()
    after = once_undone(history, attempts_of(incident)[-1], now)
    stopped = list_tripped_namespaces(state)
    scopes = [] if state.tripped else [scope for scope in (None, namespace) if scope not in stopped]
    counts = [(len(select_attempts(after, state, scope, now=now, rule=_RULE).bad), scope) for scope in scopes]
    return max(counts, key=lambda pair: pair[0], default=(0, None))


def _breaker(failed: int | None, scope: str | None) -> Iterator[str]:
    """Whether it brings the circuit breaker near, or trips it."""
    where = f"namespace {scope}" if scope else "the cluster"
    until = "until a person closes the circuit breaker"
    within = f"within {_RULE.window.total_seconds() / 3600:.0f} h"
    if failed is None:
        yield f"{_RULE.failures} fixes that fail or are taken back {within} stop all fixes in {where}, {until}"
    elif failed >= _RULE.failures:
        number = f"it is number {failed} that failed or was taken back {within}"
        yield f"this stops all fixes in {where}, {until}: {number}"
    elif failed == _RULE.failures - 1:
        yield (
            f"this is number {failed} of {_RULE.failures} that failed or were taken back {within}: one more stops all "
            f"fixes in {where}, {until}"
        )
