"""The reference of everything that may happen without an approval."""

from collections.abc import Iterable
from enum import Flag

from generators.reference.decision_tables import format_conditions, format_facts
from incident_commander._core.consensus.autonomy.recency import MAX_VOTE_AGE, REVOTE_AFTER
from incident_commander._core.consensus.autonomy.record import format_name
from incident_commander._core.tables.autonomy.facts import AutonomyFacts, WayBack
from incident_commander._core.tables.autonomy.proofs import PROOF_TABLE
from incident_commander._core.tables.autonomy.rules import ApprovalRule, Caution, Condition, LateRule, Permission, Veto
from incident_commander._core.tables.autonomy.table import AUTONOMY_TABLE
from incident_commander._core.tables.autonomy.way_back_facts import WayBackFacts
from incident_commander.api.autonomy import AutonomyDecision

_DECISIONS = {
    AutonomyDecision.WITHDRAW: "withdraw",
    AutonomyDecision.REPORT: "report",
    AutonomyDecision.ASK: "ask",
    AutonomyDecision.APPLY: "**apply**",
}
_PAGE = """\
# What runs without approval

<!-- Made by `make generate` from operator/incident_commander/_core/tables/autonomy/; change that. -->

**In mode Auto, a write is automatic only if it has a [proof](#proofs), or the workload's owner has
[declared](../rollbacks.md#declare-that-a-rollback-is-safe) its deployments safe to roll back.** It must also meet the
[conditions](#conditions), and no [veto](#vetoes) may apply. Everything else asks, and nothing is written because nobody
answered. No setting waives anything on this page.

Every voting agent derives the answer for itself. Immediately before it writes, the executor checks again everything
that the objects show. It reads no logs or metrics, and relies on the votes for those. [Guards](guards.md), budgets,
freeze windows and GitOps ownership apply as well.

## Proofs

Each write of a plan is reduced to [a few facts](#facts-of-a-write), and **the first row that matches decides**. The
least safe write decides for the plan, and `status.plan.autonomy.proof` holds its row. A restart that only loads what
the same plan restores belongs to that revert.

| Code | Reason | When | Way back |
|---|---|---|---|
{proofs}

## Conditions

The harm must be measured, or a rollout must have failed. The plan also asks if any of these applies:

{conditions}

## Vetoes

A declaration replaces missing evidence, but never overrides evidence. Addresses, credentials and notes are recognised
by English names and common ports, so use `ask` or `never` for a deployment that must stay.

{vetoes}

## Permissions

{permissions}

These rules need the attempt history, other Incidents or the vote. The executor repeats the first two.

{late_rules}

## Cautions

A request also quotes these doubts. They do not override a declaration.

{cautions}

## The autonomy table

The proofs and rules give the [facts of a plan](#facts-of-a-plan), and the first row that matches decides. Mode Approve
asks where the table would apply, and mode Observe only recommends. [Policies](../policies.md#what-it-does-by-itself)
explains the four answers. `status.plan.autonomy` holds the row's code and the facts.

| When | Decision | Code | Reason |
|---|---|---|---|
{rows}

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

## Facts of a write

{write_facts}
## Facts of a plan

{plan_facts}"""


def page() -> str:
    """Render the page."""
    proofs = (
        f"| `{format_name(row.rule)}` | {row.rule.value} | {format_conditions(row)} | {_format_answer(row.decision)} |"
        for row in PROOF_TABLE
    )
    rows = (
        f"| {format_conditions(row)} | {_DECISIONS[row.decision]} | `{format_name(row.rule)}` | {row.rule.value} |"
        for row in AUTONOMY_TABLE
    )
    return _PAGE.format(
        proofs="\n".join(proofs),
        conditions=_format_rules(Condition),
        vetoes=_format_rules(Veto),
        permissions=_format_rules(Permission),
        late_rules=_format_rules(LateRule),
        cautions="\n".join(f"- `{format_name(rule)}`: {rule.value.description}" for rule in Caution),
        rows="\n".join(rows),
        revote=REVOTE_AFTER.seconds,
        max_age=MAX_VOTE_AGE.seconds,
        write_facts=format_facts(WayBackFacts),
        plan_facts=format_facts(AutonomyFacts),
    )


def _format_answer(way_back: WayBack) -> str:
    name = format_name(way_back).lower()
    return f"**{name}**" if way_back in WayBack.SAFE | WayBack.DECLARED else name


def _format_rules(rules: Iterable[ApprovalRule]) -> str:
    rows = (f"| `{format_name(r)}` | {r.value.description} | {_format_value(r.value.value)} |" for r in rules)
    return "\n".join(["| Rule | Applies when | Evidence for |", "|---|---|---|", *rows])


def _format_value(value: Flag) -> str:
    return f"{type(value).__name__} `{format_name(value)}`"
