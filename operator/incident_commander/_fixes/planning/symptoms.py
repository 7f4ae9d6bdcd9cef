"""Matching of a Runbook on an alert and PromQL preconditions. Pure; the caller queries Prometheus."""

import re
from collections.abc import Iterator, Mapping, Sequence

from pydantic import ValidationError

from incident_commander._facts.promql.queries import escape
from incident_commander._facts.promql.selectors import inject_label_matchers, parse_selectors
from incident_commander._facts.workloads.health import assess_workload_health
from incident_commander._fixes.planning.promql import find_syntax_error
from incident_commander._fixes.planning.template import ALERT_LABELS, LABEL_REFERENCE
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Alert, AlertStatus, Incident
from incident_commander.api.kinds import find_kind, find_kind_by_name
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import (
    STANDING_ACTIONS,
    ActionName,
    MatchedSymptom,
    Plan,
    PromQLCheck,
    VerificationPlan,
    is_custom_action,
)
from incident_commander.api.runbook import Runbook, RunbookStep
from incident_commander.errors import QueryRefused, Refusal

_NAMESPACE_LABELS = ("exported_namespace", "namespace")
_NEGATIONS = {"<": ">=", "<=": ">", ">": "<=", ">=": "<", "==": "!=", "!=": "=="}
_LITERAL = re.compile(r"""(?P<matcher>=\s*"[^"\\\n]*")|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`|#[^\r\n]*""")
_TEMPLATE = re.compile(r"\$\{\w+\.")
_TRAILING_COMPARISON = re.compile(r"(?:[<>]=?|[=!]=)\s*-?[\d.]+(?:e[+-]?\d+)?\s*$")


def list_used_labels(runbook: Runbook) -> list[str]:
    """Return the names of the alert labels that the Runbook's steps and queries refer to."""
    text = runbook.spec.model_dump_json(
        include={"match", "steps", "verification"}, exclude={"steps": {"__all__": {"patch"}}}
    )
    return sorted(set(LABEL_REFERENCE.findall(text)))


def drop_unknown_cause(runbook: Runbook) -> Runbook:
    """Treat ``causes: [Unknown]`` with a query like no causes.

    The unused ``minConfidence`` is cleared, so that the other spelling's entry in ``autoRunbooks`` does not apply.
    """
    match = runbook.spec.match
    if match.causes != [Cause.UNKNOWN] or not match.promql:
        return runbook
    match = match.model_copy(update={"causes": [], "min_confidence": 0})
    return runbook.model_copy(update={"spec": runbook.spec.model_copy(update={"match": match})})


def needs_symptom(runbook: Runbook) -> bool:
    """Return True if the Runbook applies only after Prometheus has confirmed its alert."""
    match = runbook.spec.match
    is_offered_for_alert = any(map(_is_custom_fix, runbook.spec.steps))
    return bool(match.promql or (match.alerts and (is_offered_for_alert or list_used_labels(runbook))))


def list_matching_alerts(incident: Incident, runbook: Runbook) -> list[Alert]:
    """Return the Incident's alerts that the Runbook names, firing ones first. Another target's do not match."""
    targets = runbook.spec.match.targets
    if targets and str(apply_default_target(incident, runbook).spec.target_ref) not in targets:
        return []
    named = (alert for alert in incident.spec.alerts if alert.name in runbook.spec.match.alerts)
    return sorted(named, key=lambda alert: alert.status is not AlertStatus.FIRING)


def apply_default_target(incident: Incident, runbook: Runbook) -> Incident:
    """Return the Incident with the Runbook's default target, unless it has its own."""
    kind_name, _, name = (runbook.spec.default_target or "").partition("/")
    if not name or (kind := find_kind_by_name(kind_name)) is None:
        return incident
    namespace = incident.metadata.namespace
    return _fill_target(
        incident, TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=namespace, name=name)
    )


def apply_plan_target(incident: Incident, plan: Plan | None) -> Incident:
    """Return the Incident with the default target that a plan uses, which selects the policy and the health check."""
    if plan is None or not plan.is_symptom_only:
        return incident
    return _fill_target(incident, plan.object) if plan.object.namespace == incident.metadata.namespace else incident


def _fill_target(incident: Incident, target: TargetRef) -> Incident:
    if incident.spec.target_ref is not None:
        return incident
    return incident.model_copy(update={"spec": incident.spec.model_copy(update={"target_ref": target})})


def build_symptom(runbook: Runbook, alert: Alert, namespace: str | None) -> MatchedSymptom:
    """Bind the Runbook's preconditions to an alert and confine them to a namespace. Raises ``Refusal``.

    ``namespace`` is None for an Incident in the operator's namespace, whose queries are not confined.
    """
    used = list_used_labels(runbook)
    if missing := [name for name in used if not alert.labels.get(name)]:
        known = ", ".join(sorted(alert.labels))
        raise Refusal("MissingLabel", f"alert {alert.name} has no label {missing[0]}; its labels are {known}")
    scope = {}
    if namespace is not None:
        scope[next((n for n in _NAMESPACE_LABELS if alert.labels.get(n) == namespace), "namespace")] = namespace
    labels = {name: alert.labels[name] for name in used}
    checks = _bind_checks(runbook.spec.match.promql, labels, scope)
    try:
        return MatchedSymptom(alert=alert.name, labels=labels, scope=scope, promql=checks)
    except ValidationError:
        message = f"a Runbook can use at most 16 labels of alert {alert.name}, of 256 characters each"
        raise Refusal("ParameterTooLong", message) from None


def build_verification(runbook: Runbook, symptom: MatchedSymptom | None, target: TargetRef | None) -> VerificationPlan:
    """Return the Runbook's verification, plus a check that each precondition has stopped holding."""
    verification = runbook.spec.verification
    if symptom is None:
        return verification
    checks = [check.model_copy(update={"operator": _NEGATIONS[check.operator]}) for check in symptom.promql]
    checks += _bind_checks(verification.promql, symptom.labels, symptom.scope)
    lacks_health = bool(symptom.promql and target and not _has_health_check(target))
    return verification.model_copy(
        update={"promql": checks, "workload_healthy": verification.workload_healthy and not lacks_health}
    )


def _has_health_check(target: TargetRef) -> bool:
    is_built_in = find_kind(target.api_version, target.kind) is not None
    return is_built_in and assess_workload_health(target, {}).reason != "KindNotJudged"


def confine_checks(checks: Sequence[PromQLCheck], namespace: str) -> list[PromQLCheck]:
    """Limit literal checks to the series of a namespace. Raises ``Refusal`` (``InvalidQuery``)."""
    for check in checks:
        problem = "references are not expanded; write the value" if _TEMPLATE.search(check.query) else ""
        if problem := problem or _find_query_error(check.query):
            raise Refusal("InvalidQuery", f"{check.name}: {problem}")
    return _bind_checks(checks, {}, {"namespace": namespace})


def _bind_checks(
    checks: Sequence[PromQLCheck], labels: Mapping[str, str], scope: Mapping[str, str]
) -> list[PromQLCheck]:
    bound = []
    for check in checks:
        query = LABEL_REFERENCE.sub(lambda reference: escape(labels[reference[1]]), check.query)
        try:
            bound.append(PromQLCheck(**check.model_dump() | {"query": inject_label_matchers(query, scope)}))
        except QueryRefused as error:
            raise Refusal("InvalidQuery", f"{check.name}: {error}") from error
        except ValidationError:
            message = f"{check.name}: the query is too long with its label values; use a recording rule"
            raise Refusal("InvalidQuery", message) from None
    return bound


def iter_match_errors(runbook: Runbook) -> Iterator[tuple[str, str]]:
    """Yield the field path and problem for each mistake in the Runbook's use of alerts and preconditions."""
    match = runbook.spec.match
    if not match.causes and not match.promql:
        yield "spec.match.causes", "list at least one cause, or set both spec.match.alerts and spec.match.promql"
    if match.causes and runbook.spec.default_target:
        yield "spec.defaultTarget", "applies only without spec.match.causes; remove one of them"
    acts = any(not (step.action is ActionName.ESCALATE or _is_custom_fix(step)) for step in runbook.spec.steps)
    if match.causes == [Cause.UNKNOWN] and acts:
        yield "spec.match.promql", "without a known cause, a fix needs an alert and a query that measures the symptom"
    yield from _iter_named_object_errors(runbook)
    if not match.promql and not list_used_labels(runbook):
        return
    if not match.alerts:
        yield "spec.match.alerts", f"name the alert; spec.match.promql and ${{{ALERT_LABELS}NAME}} need one"
    if Cause.UNKNOWN in match.causes:
        yield "spec.match.causes", "remove Unknown, or list no other cause and set spec.match.promql"
    yield from () if match.causes else _iter_undiagnosed_step_errors(runbook.spec.steps)
    names = set()
    for field, checks in (("match", match.promql), ("verification", runbook.spec.verification.promql)):
        for index, check in enumerate(checks):
            if check.name in names:
                yield f"spec.{field}.promql[{index}].name", f"there are two checks called {check.name!r}; rename one"
            names.add(check.name)
            if problem := _find_query_error(check.query):
                yield f"spec.{field}.promql[{index}].query", problem


def _iter_named_object_errors(runbook: Runbook) -> Iterator[tuple[str, str]]:
    """Confine patches, and steps on a named built-in object, to standing Runbooks for named targets."""
    match, steps = runbook.spec.match, runbook.spec.steps
    if not all(re.fullmatch(r"[A-Z]\w+/[a-z0-9-]+/[a-z0-9.-]+", target) for target in match.targets or ()):
        yield "spec.match.targets", "write Kind/namespace/name, for example Deployment/shop/web"
    for index, step in enumerate(steps):
        if (step.action is ActionName.PATCH_OBJECT) != bool(step.patch):
            yield f"spec.steps[{index}].patch", "set it for the action PatchObject, and only for that"
        if (step.patch or step.names_built_in_object) and (match.causes or not match.targets):
            yield (
                f"spec.steps[{index}]",
                "a patch or a built-in resource needs spec.match.targets, and no spec.match.causes",
            )
    is_config = [step.resource is not None and step.resource.kind == "ConfigMap" for step in steps]
    if is_config != sorted(is_config, reverse=True):
        yield "spec.steps", "change ConfigMaps first, so that the replaced pods read the new data"


def _iter_undiagnosed_step_errors(steps: Sequence[RunbookStep]) -> Iterator[tuple[str, str]]:
    for index, step in enumerate(steps):
        if _is_custom_fix(step) or (index and step.action is ActionName.ESCALATE):
            continue
        if step.action not in STANDING_ACTIONS:
            advice = f"name it in spec.match.causes, or use a custom fix or one of {', '.join(STANDING_ACTIONS)}"
            yield f"spec.steps[{index}].action", f"this {step.action} step needs a diagnosed cause; {advice}"
        elif step.on not in ("Target", "Object"):
            yield f"spec.steps[{index}].actOn", f"only a diagnosis identifies the {step.on}; use Target"


def _is_custom_fix(step: RunbookStep) -> bool:
    return is_custom_action(step.action, runs_template=step.runs_template)


def _find_query_error(query: str) -> str:
    rest = _LITERAL.sub(lambda part: LABEL_REFERENCE.sub("", part[0]) if part["matcher"] else part[0], query)
    if _TEMPLATE.search(rest):
        return f'a query can refer only to alert labels, in a = or != matcher: db="${{{ALERT_LABELS}db}}"'
    if problem := find_syntax_error(query):
        return problem
    if _TRAILING_COMPARISON.search(query):
        return "a comparison returns no data once it is false; move it to the fields operator and threshold"
    try:
        inject_label_matchers(query, {"namespace": "default"})
    except QueryRefused as error:
        return str(error)
    return "" if parse_selectors(query) else "the query reads no metric; select the series that shows the symptom"
