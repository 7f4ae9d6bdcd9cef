"""Verification that a plan derives from its Runbook, for the executor, which has no diagnosis. Pure.

Fact values (``${facts.x}``) are inferred from the plan, and must agree wherever the Runbook uses them.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from itertools import count, takewhile

from incident_commander._fixes.actions.restore.rollout_settings import WITH_SETTINGS
from incident_commander._fixes.actions.restore.span import VERSIONS
from incident_commander._fixes.planning import template
from incident_commander._fixes.planning.change_steps import OWN_PARAMETERS, number_step
from incident_commander._fixes.planning.custom_fixes import require_offered
from incident_commander._fixes.planning.deployments import get_action, is_added
from incident_commander._fixes.planning.symptoms import (
    apply_default_target,
    build_symptom,
    list_matching_alerts,
    needs_symptom,
)
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.api.reasons import Reason
from incident_commander.api.runbook import Runbook, RunbookStep
from incident_commander.errors import Refusal

BY_FACT: Mapping[str, tuple[Kind, str]] = {
    "Pod": (kinds.POD, "pod"),
    "ConfigMap": (kinds.CONFIG_MAP, "changedConfigMap"),
    "Deployment": (kinds.DEPLOYMENT, "movableDeployment"),
}
"""The ``actOn`` values other than Target and Object: a kind in the object's namespace, and the fact with its name."""
_SEPARATOR = "\x00"
"""Separates the texts that are matched together. It cannot occur in a parameter."""


def require_provenance(incident: Incident, plan: Plan, runbook: Runbook | None) -> None:
    """Raise ``Refusal`` (``RunbookDiffers``) unless some diagnosis could yield this plan from the current Runbook.

    ``runbook`` is None if the Runbook no longer exists.
    """
    if runbook is None:
        raise _build_refusal(plan, "the Runbook does not exist")
    match, incident = runbook.spec.match, apply_default_target(incident, runbook)
    is_substitute = plan.is_delegated and not plan.is_written_by_approver  # It replaces any Runbook's revert.
    if plan.cause not in match.causes and not is_substitute and (match.causes or not plan.is_symptom_only):
        raise _build_refusal(plan, f"the Runbook does not cover cause {plan.cause}")
    if match.kinds and plan.object.kind not in match.kinds:
        raise _build_refusal(plan, f"the Runbook does not cover kind {plan.object.kind}")
    if match.alerts and not {alert.name for alert in incident.spec.alerts} & set(match.alerts):
        raise _build_refusal(plan, "the Runbook covers other alerts")
    if match.targets and str(incident.spec.target_ref) not in match.targets:
        raise _build_refusal(plan, "the Runbook covers other targets")
    require_offered(incident, plan, runbook)
    if not _matches_symptom(incident, plan, runbook):
        raise _build_refusal(plan, "the Runbook has other PromQL preconditions or uses other alert labels")
    facts: list[tuple[str, str]] = []
    _require_added_steps(plan)
    remaining = [step for step in plan.steps if not is_added(step)]
    for expected in _list_expected_steps(runbook, plan):
        if not remaining or not _matches_step(remaining[0], expected):
            actual = f"{remaining[0].name} ({remaining[0].action})" if remaining else "nothing"
            raise _build_refusal(plan, f"step {expected.name} should be {expected.action}, but the plan has {actual}")
        step = remaining.pop(0)
        facts += _pair_parameters(incident, plan, expected, step)
        if step.action is ActionName.DRAIN_NODE:
            remaining = remaining[_count_evictions(remaining) :]
    # Each replacement is checked against the live pod before it is written.
    if remaining := [step for step in remaining if not step.replaces_stuck_pod]:
        raise _build_refusal(
            plan, f"the Runbook has no step {remaining[0].name} ({remaining[0].action} on {remaining[0].target})"
        )
    _require_facts(incident, plan, facts)


def _require_added_steps(plan: Plan) -> None:
    """Raise ``Refusal`` unless the steps that revert more of a deployment extend a revert, within its namespace."""
    own = {get_action(step) for step in plan.steps if not is_added(step)}
    is_revert = not plan.is_symptom_only and own & {ActionName.REVERT_CHANGE, ActionName.ROLLBACK_ROLLOUT}
    for step in filter(is_added, plan.steps):
        is_plain = step.parameters.keys() <= {"action", "toRevision", VERSIONS, WITH_SETTINGS}
        if not (is_revert and is_plain and step.target.namespace == plan.object.namespace):
            raise _build_refusal(plan, f"the Runbook has no step {step.name} ({step.action} on {step.target})")


def _matches_symptom(incident: Incident, plan: Plan, runbook: Runbook) -> bool:
    """Return True if one of the Incident's alerts yields the plan's symptom, or if neither side has one."""
    if plan.symptom is None:
        return not needs_symptom(runbook)
    namespace = incident.metadata.namespace if plan.symptom.scope else None
    for alert in list_matching_alerts(incident, runbook):
        with suppress(Refusal):
            if build_symptom(runbook, alert, namespace) == plan.symptom:
                return True
    return False


def _list_expected_steps(runbook: Runbook, plan: Plan) -> Iterator[RunbookStep]:
    """Yield the Runbook's steps, repeating those that act on a change as often as the plan does."""
    names = {step.name for step in plan.steps}
    for step in runbook.spec.steps:
        if step.on == "Change":
            yield from takewhile(lambda copy: copy.name in names, map(partial(number_step, step), count()))
        else:
            yield step


def drained_node(plan: Plan, step: Step) -> str | None:
    """Return the node whose drain this eviction belongs to, or None for any other step."""
    before = plan.steps[: plan.steps.index(step)] if step in plan.steps else []
    for index, earlier in reversed(list(enumerate(before))):
        if earlier.action is ActionName.DRAIN_NODE:
            return earlier.target.name if _count_evictions(plan.steps[index + 1 :]) >= len(before) - index else None
    return None


def _count_evictions(steps: Sequence[Step]) -> int:
    """Count the leading steps that are evictions added for a drain."""
    moving = (s.action is ActionName.EVICT_POD and s.name == eviction_name(s.target) for s in steps)
    return sum(takewhile(bool, moving))


def eviction_name(pod: TargetRef) -> str:
    """Return the name of the step that evicts a pod during a drain."""
    return f"evict {pod.namespace}/{pod.name}"


def _matches_step(step: Step, wanted: RunbookStep) -> bool:
    """Return True if the step matches the Runbook's step, directly or as a GitOps proposal."""
    proposed = step.action is ActionName.GITOPS_PROPOSAL and step.parameters.get("action") == wanted.action
    return step.name == wanted.name and (step.action is wanted.action or proposed)


def _pair_parameters(incident: Incident, plan: Plan, expected: RunbookStep, step: Step) -> Iterator[tuple[str, str]]:
    """Yield pairs of a Runbook template and the plan's value. Raises ``Refusal`` if the steps cannot match."""
    if expected.action is ActionName.ESCALATE:
        return  # Display text only.
    parameters = {k: v for k, v in step.parameters.items() if k != "action" or step.action is expected.action}
    parameters = {k: v for k, v in parameters.items() if k != WITH_SETTINGS or k in expected.parameters}
    if expected.on == "Change":
        if step.target.namespace != plan.object.namespace:
            raise _build_refusal(plan, f"step {expected.name} acts outside the namespace of {plan.object}")
        for own in set(OWN_PARAMETERS) - expected.parameters.keys():
            parameters.pop(own, None)
    elif (resource := expected.resource) is not None:
        action = expected.action if expected.names_built_in_object else ActionName.SET_FIELD
        wanted = (action, resource.api_version, resource.kind, incident.metadata.namespace)
        if (expected.action, step.target.api_version, step.target.kind, step.target.namespace) != wanted:
            raise _build_refusal(plan, f"step {expected.name} should set a field of a {resource.kind} in {wanted[-1]}")
        yield resource.name, step.target.name
    elif expected.on in BY_FACT:
        kind, fact = BY_FACT[expected.on]
        if step.target.kind != kind.kind or step.target.namespace != plan.object.namespace:
            expected_target = f"a {kind.kind} of {plan.object}"
            raise _build_refusal(plan, f"step {expected.name} should act on {expected_target}, not {step.target}")
        yield f"${{facts.{fact}}}", step.target.name
    else:
        ref = incident.spec.target_ref if expected.on == "Target" else plan.object
        if ref is None or not same_object(step.target, ref):
            raise _build_refusal(plan, f"step {expected.name} should act on {ref}, not {step.target}")
    if expected.patch:
        return  # A plan holds only the patch's result, which the executor computes again.
    if parameters.keys() != expected.parameters.keys():
        differing = ", ".join(sorted(parameters.keys() ^ expected.parameters.keys()))
        raise _build_refusal(plan, f"the plan's step {expected.name} has different parameters ({differing})")
    yield from ((text, parameters[name]) for name, text in expected.parameters.items())


def _require_facts(incident: Incident, plan: Plan, pairs: Sequence[tuple[str, str]]) -> None:
    """Raise ``Refusal`` unless each value in the plan is a possible expansion of its Runbook template.

    The templates are also matched together, so that a ``${facts.x}`` used in several of them has a single value.
    """
    known = template.build_base_values(incident, plan.object, plan.symptom)
    seen: dict[str, str] = {}
    for text, value in pairs:
        if not re.fullmatch(_build_pattern(text, known, {}), value):
            raise _build_refusal(plan, f"the Runbook specifies {text!r}, but the plan has {value!r}")
    pattern = re.escape(_SEPARATOR).join(_build_pattern(text, known, seen) for text, _ in pairs)
    if not re.fullmatch(pattern, _SEPARATOR.join(value for _, value in pairs)):
        raise _build_refusal(
            plan,
            f"parameters for {plan.object} refer to the same ${{facts.NAME}} but have conflicting values; a new plan "
            "is needed. If the Runbook was not edited, check the resolution agent's log",
        )


def _build_pattern(text: str, known: Mapping[str, str], seen: dict[str, str]) -> str:
    """Build a regular expression for a template's expansions. ``seen`` maps earlier facts to their group names."""
    parts = []
    for part in re.split(r"(\$\{[^}]*\})", text):
        name = part[2:-1] if part.startswith("${") and part.endswith("}") else None
        if name is None:
            parts.append(re.escape(part))
        elif name in known:
            parts.append(re.escape(known[name]))
        elif name in seen:
            parts.append(f"(?P={seen[name]})")
        elif not name.startswith("facts."):
            parts.append("(?!)")  # The Incident lacks this value, so nothing can match.
        else:
            seen[name] = f"f{len(seen)}"
            parts.append(f"(?P<{seen[name]}>[^{_SEPARATOR}]+)")
    return "".join(parts)


def same_object(first: TargetRef, other: TargetRef) -> bool:
    """Return True if two references have the same kind, namespace and name. UIDs are compared elsewhere."""
    return (first.kind, first.namespace, first.name) == (other.kind, other.namespace, other.name)


def _build_refusal(plan: Plan, detail: str) -> Refusal:
    return Refusal(Reason.RUNBOOK_DIFFERS, f"the plan does not match Runbook {plan.runbook}: {detail}")
