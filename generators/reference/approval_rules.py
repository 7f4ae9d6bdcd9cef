"""The reference of the autonomy table and its approval rules."""

from enum import Flag

from generators.reference.decision_tables import format_conditions, format_facts
from incident_commander._core.consensus.autonomy.late_rules import LATE_RULES
from incident_commander._core.consensus.autonomy.recency import MAX_VOTE_AGE, REVOTE_AFTER
from incident_commander._core.consensus.autonomy.record import format_name
from incident_commander._core.tables.autonomy.facts import AutonomyFacts
from incident_commander._core.tables.autonomy.table import AUTONOMY_TABLE
from incident_commander._fixes.planning.approval.table import RULES, PlanRule, WriteRule
from incident_commander.api.autonomy import AutonomyDecision

_DECISIONS = {
    AutonomyDecision.WITHDRAW: "withdraw",
    AutonomyDecision.REPORT: "report",
    AutonomyDecision.ASK: "ask",
    AutonomyDecision.APPLY: "**apply**",
}
_PAGE = r"""\# Autonomy table and approval rules

<!-- Made by `make generate` from operator/incident_commander/_core/tables/autonomy/; change that. -->

One table decides who applies a plan in mode Auto. The planner reduces the plan to the [facts](#facts) below, and **the
first row that matches decides**. Mode Approve asks where the table would apply, and mode Observe only recommends.
[Policies](../policies.md#what-it-does-by-itself) explains the four answers. `status.plan.autonomy` holds the row's
code and the facts.

| When | Decision | Code | Reason |
|---|---|---|---|
{rows}

Every voting agent derives the answer for itself, and objects to a plan that is more automatic than its own.
[Guards](guards.md), budgets, freeze windows and GitOps ownership apply to every answer.

## Approval rules

Each rule that applies is evidence for one fact, and can only make that fact worse. Every rule applies under
every policy, and no setting waives one. The executor repeats the rules that need only the objects,
immediately before each write.

| Rule | Applies when | Evidence for | Repeated by the executor |
|---|---|---|---|
{rules}

These rules need the attempt history, other Incidents or the vote. The executor repeats the first two.

| Rule | Applies when | Evidence for |
|---|---|---|
{late_rules}

## Writes that have waited

A decision holds for the evidence on which it was made. If a revert or a pod replacement has
waited for more than {revote} seconds, or its workload has become available since the vote, the agents vote on the same
plan again. The executor does not start it on votes
that are more than {max_age} seconds old. The approval stays valid, and the extra round does not count towards
the limit of rounds.

In that vote, each agent diagnoses again and measures the last minute's requests. Nothing is written if the failure has
ended or become mild, or if the way back has a doubt that the request did not show, such as a Job that has run since. A
plan that is still needed is then requested again. An automatic undo that has waited for more than {max_age} seconds
follows a new [verdict](verdicts.md) in the same way.

## Facts

{facts}"""


def page() -> str:
    """Render the page."""
    rows = (
        f"| {format_conditions(row)} | {_DECISIONS[row.decision]} | `{format_name(row.rule)}` | {row.rule.value} |"
        for row in AUTONOMY_TABLE
    )
    return _PAGE.format(
        rows="\n".join(rows),
        rules="\n".join(map(_format_rule, RULES)),
        late_rules="\n".join(f"| {r.code} | {r.description} | {_format_value(r.value)} |" for r in LATE_RULES),
        revote=REVOTE_AFTER.seconds,
        max_age=MAX_VOTE_AGE.seconds,
        facts=format_facts(AutonomyFacts),
    )


def _format_rule(rule: WriteRule | PlanRule) -> str:
    evidence = " ".join((rule.weigh.__doc__ or "").split()).split(". ", 1)[-1] if rule.weigh else ""
    cells = (evidence or _format_value(rule.value), "yes" if isinstance(rule, WriteRule) else "no")
    return f"| {rule.code} | {rule.description} | {' | '.join(cells)} |"


def _format_value(value: Flag) -> str:
    return f"{type(value).__name__} `{format_name(value)}`"
