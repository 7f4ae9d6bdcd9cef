"""Likely mistakes in a valid Runbook, for ``doctor`` and ``runbook check``. Pure.

They are only warnings, because promql-parser rejects some MetricsQL and a policy can lengthen the verification.
"""

import re
import warnings
from collections.abc import Iterator
from contextlib import suppress
from itertools import pairwise

from incident_commander._cli.checks.finding import Finding, warn
from incident_commander._facts.metrics.symptoms.tree import list_selectors
from incident_commander._facts.promql.lookback import measure_lookback
from incident_commander._facts.promql.syntax import PromQLError, parse
from incident_commander._facts.promql.tokens import tokenize
from incident_commander._fixes.planning.promql import find_syntax_error
from incident_commander.api.plan import VerificationPlan
from incident_commander.api.runbook import Runbook

with warnings.catch_warnings():
    # Python deprecates how this extension defines its types, and a program may treat warnings as errors.
    warnings.filterwarnings("ignore", "type promql_parser", DeprecationWarning)
    import promql_parser
from incident_commander._fixes.planning.template import LABEL_REFERENCE

_ALERT_TEMPLATE = re.compile(r"\{\{.*?\}\}|\$labels\.\w+")
_VARIABLE = re.compile(rf"{_ALERT_TEMPLATE.pattern}|\$\{{?[a-zA-Z_][\w.]*\}}?")
_WILDCARD = re.compile(r"\.[*+]|\d\.\.")
_TEMPLATE_ADVICE = "write the value, or ${alert.labels.NAME} for a label of the alert"
_MAX_WINDOW_SECONDS = 7200


def lint_runbook(runbook: Runbook) -> Iterator[Finding]:
    """Yield a warning for each field that will probably keep the fix from matching or from being verified."""
    where, spec = f"Runbook {runbook.metadata.name}: spec", runbook.spec
    for field, checks in (("match", spec.match.promql), ("verification", spec.verification.promql)):
        for index, query in enumerate(check.query for check in checks):
            if find_syntax_error(query):  # Already reported as an error.
                continue
            problems = (*_lint_syntax(query), *_lint_matchers(query), *_lint_lookback(query, spec.verification))
            for problem, advice in problems:
                yield warn("Runbooks", f"{where}.{field}.promql[{index}].query: {problem}", advice)
    for index, step in enumerate(spec.steps):
        for name, value in step.parameters.items():
            if template := _ALERT_TEMPLATE.search(value):
                problem = f"{where}.steps[{index}].parameters.{name}: {template[0]} is not expanded"
                yield warn("Runbooks", problem, _TEMPLATE_ADVICE)


def _lint_syntax(query: str) -> Iterator[tuple[str, str]]:
    try:
        expression = promql_parser.parse(query)
    except ValueError as error:
        yield _explain_rejection(query, str(error)), "correct it, unless your server extends PromQL as MetricsQL does"
        return
    while isinstance(expression, promql_parser.ParenExpr):
        expression = expression.expr
    if isinstance(expression, promql_parser.MatrixSelector | promql_parser.SubqueryExpr):
        yield "the result is a range vector", "apply a function such as rate() or max_over_time()"


def _explain_rejection(query: str, message: str) -> str:
    """Name the offending token of a grammar error, which promql-parser omits."""
    if message == "invalid promql query":
        try:
            with suppress(RecursionError):
                parse(query)
        except PromQLError as error:
            return str(error)
    return message


def _lint_matchers(query: str) -> Iterator[tuple[str, str]]:
    for operator, value in pairwise(tokenize(query)):
        if value.kind != "string" or operator.text not in ("=", "!=", "=~", "!~"):
            continue
        if variable := _VARIABLE.search(LABEL_REFERENCE.sub("", value.text)):
            yield f"{variable[0]} is not expanded", _TEMPLATE_ADVICE
        elif operator.text.endswith("=") and _WILDCARD.search(value.text):
            yield f"{value.text} is compared as literal text", f"use {operator.text[0]}~ for a regular expression"


def _lint_lookback(query: str, plan: VerificationPlan) -> Iterator[tuple[str, str]]:
    seconds = measure_lookback(query).total_seconds()
    with suppress(PromQLError, RecursionError):  # An offset on only some selectors is a baseline.
        seconds += min((selector.offset_seconds for selector in list_selectors(parse(query))), default=0)
    if seconds > plan.window_seconds:
        needed = seconds + plan.settle_seconds
        alternative = f", or raise windowSeconds to {needed:.0f}" if needed <= _MAX_WINDOW_SECONDS else ""
        yield (
            f"it looks back {seconds:.0f} s but spec.verification.windowSeconds is {plan.window_seconds}, "
            "so a working fix may end Inconclusive",
            f"shorten the range or offset{alternative}",
        )
