"""Verify several exported Incidents, with a summary and one line each."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from rich.console import Console, Group
from rich.padding import Padding
from rich.text import Text

from incident_commander._cli.options import Output
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.session import read_as
from incident_commander._core.consensus.audit import NOT_COVERED, audit, has_no_decision
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander.api.agent import Agent
from incident_commander.api.incident import Incident
from incident_commander.api.policy import ConsensusPolicy


@dataclass(frozen=True, slots=True)
class _Verdict:
    """The result for one Incident. ``failure`` is the first failed check, or empty if all passed."""

    incident: str
    failure: str


def verify_all(
    out: Console,
    stored: Sequence[Object],
    agents: Sequence[Agent],
    policy_of: Callable[[Incident], ConsensusPolicy | None],
    note: str,
    output: Output,
) -> ExitCode:
    """Verify each certified or executed Incident, and count the undecided ones.

    Raises ``CommandError`` if a policy is missing.
    """
    verdicts: list[_Verdict] = []
    undecided_keys: list[str] = []
    for item in stored:
        try:
            incident = read_as(Incident, item, "read it")
        except CommandError as error:
            key = f"{fields.namespace(item) or '?'}/{fields.name(item) or '?'}"
            verdicts.append(_Verdict(key, f"not readable: {error.problem}"))
            continue
        if has_no_decision(incident):
            undecided_keys.append(incident.key)
            continue
        findings = audit(incident, agents, policy_of(incident))
        failure = next((f for f in findings if not f.passed), None)
        verdicts.append(_Verdict(incident.key, f"{failure.claim}: {failure.detail}" if failure else ""))
    if not verdicts:
        return report_no_decision(out, undecided_keys, output)
    failed = sum(bool(v.failure) for v in verdicts)
    if output is not Output.TABLE:
        results: list[Any] = [
            {"incident": v.incident, "verified": not v.failure, "firstFalse": v.failure} for v in verdicts
        ]
        print_data(
            out,
            {
                "verified": not failed,
                "incidents": results,
                "undecided": undecided_keys,
                "notCovered": "; ".join(NOT_COVERED),
            },
            output,
        )
        return ExitCode.NO if failed else ExitCode.DONE
    count = f"{len(verdicts) - failed} of {len(verdicts)} verified"
    head = ("VERIFIED", "bold green") if not failed else ("NOT VERIFIED", "bold red")
    out.print(
        Text.assemble(
            head, f"  {count}" + (f"; {len(undecided_keys)} more without a decision" if undecided_keys else "")
        )
    )
    if note:
        out.print(Text.assemble(("note: ", "bold"), note))
    for verdict in verdicts:
        mark = ("✗ NOT VERIFIED  ", "bold red") if verdict.failure else ("✓ VERIFIED  ", "green")
        detail = f"  {verdict.failure}" if verdict.failure else ""
        out.print(Text.assemble(mark, styled(verdict.incident, "bold"), styled(detail)), soft_wrap=True)
    out.print(render_limitations())
    return ExitCode.NO if failed else ExitCode.DONE


def render_limitations() -> Group:
    """Render the list of things that verification does not cover."""
    lines = (Padding(Text(f"· {line}"), (0, 0, 0, 2), expand=False) for line in NOT_COVERED)
    return Group(Text("not covered by the signatures:", "bold"), *lines)


def report_no_decision(out: Console, keys: Sequence[str], output: Output) -> ExitCode:
    """Report that there is no decision to verify, which is neither a success nor a failure."""
    if output is not Output.TABLE:
        print_data(out, {"verified": None, "incidents": [], "undecided": list(keys)}, output)
        return ExitCode.UNDECIDED
    what = keys[0] if len(keys) == 1 else f"{len(keys)} Incidents"
    out.print(Text.assemble(styled(what, "bold"), "  ", ("NOTHING DECIDED YET", "bold yellow")))
    out.print("No plan was certified or applied, so there is nothing to verify. This is not an error.")
    return ExitCode.UNDECIDED
