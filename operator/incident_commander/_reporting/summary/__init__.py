"""The summary of an Incident in any phase: its problem, its cause, the operator's work and the next step. Pure.

The terminal, notifications, the console, reports and the model's brief show it. A table chooses the next step.
"""

import re
from dataclasses import replace

from incident_commander._core.ports.destination import Summary
from incident_commander._core.tables.next_step.table import NEXT_STEP_TABLE
from incident_commander._core.tables.row import find_row
from incident_commander._facts.text.phrases import join_sentences, shorten_clauses
from incident_commander._reporting.summary.advice import list_open_reverts
from incident_commander._reporting.summary.assess import read_facts
from incident_commander._reporting.summary.cause import describe_cause, select_subject
from incident_commander._reporting.summary.opinion import describe_opinion
from incident_commander._reporting.summary.options import iter_options
from incident_commander._reporting.summary.problem import describe_problem
from incident_commander._reporting.summary.request import describe_cautions, describe_reason
from incident_commander._reporting.summary.steps import describe_step
from incident_commander._reporting.summary.subject import Subject
from incident_commander._reporting.summary.work import describe_work
from incident_commander._reporting.views.blockers import describe_switches
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.phrases import strip_namespace
from incident_commander.api.statement import Hypothesis

_MAX_PROBLEM_LENGTH, MAX_PART_LENGTH = 500, 1000


def summarise(incident: Incident, program: str = "kubectl incident", obstacle: str = "") -> Summary:
    """Return the unredacted summary, whose commands start with ``program``.

    ``obstacle`` is a reason why no plan can be applied that the caller has found outside the Incident.
    """
    subject = Subject(incident, program, obstacle)
    facts = read_facts(subject)
    step = find_row(NEXT_STEP_TABLE, facts).rule
    cause = _render(incident, describe_cause(subject))
    reason = _render(incident, describe_reason(subject, facts.stage))
    caution = _render(incident, describe_cautions(subject, facts.stage, cause, reason))
    next_step = _render(incident, [_strip_repeated_cause(text, cause) for text in describe_step(step, subject)])
    done, offers = _render(incident, describe_work(subject)), [*filter(None, iter_options(step, facts, subject))]
    offers += describe_switches(incident, " ".join((done, caution, next_step, *offers)))
    options = (_render(incident, [option]) for option in offers)
    return Summary(
        problem=_render(incident, describe_problem(subject), _MAX_PROBLEM_LENGTH),
        cause=cause,
        done=done,
        next=next_step,
        subject=select_subject(subject),
        options=tuple(option for option in dict.fromkeys(options) if not _is_repeated(option, next_step)),
        opinion=_render(incident, opinion) if (opinion := describe_opinion(incident)) else None,
        reason=reason or None,
        caution=caution or None,
    )


def suggest_manual_fix(incident: Incident, hypotheses: list[Hypothesis]) -> str:
    """Return the next step that the Incident will have once it is escalated with these hypotheses."""
    status = incident.status.model_copy(update={"phase": Phase.ESCALATED, "hypotheses": hypotheses, "timeline": []})
    summary = summarise(incident.model_copy(update={"status": status}))
    return " ".join(replace(summary, options=()).steps)


def list_reverts(incident: Incident) -> tuple[str, ...]:
    """Return the commands that revert the suspected change, if that is still advisable."""
    return tuple(list_open_reverts(Subject(incident)))


def _is_repeated(option: str, next_step: str) -> bool:
    return any(text in next_step for text in (option.rstrip("."), *re.findall("`[^`]+`", option)))


def _strip_repeated_cause(advice: str, cause: str) -> str:
    opening, _, rest = advice.partition(". ")
    return rest if rest and opening.lower() in cause.lower() else advice


def _render(incident: Incident, sentences: list[str], limit: int = MAX_PART_LENGTH) -> str:
    return shorten_clauses(strip_namespace(join_sentences(sentences), incident.metadata.namespace or ""), limit)
