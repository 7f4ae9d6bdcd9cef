"""Size the mildest change that buys enough time, and apply the policy's opt-in for acting on a forecast. Pure."""

import math
from collections.abc import Iterable, Mapping, Sequence
from itertools import takewhile
from statistics import fmean

from incident_commander._core.ports import Object
from incident_commander._facts.forecasting.catalogue import _RestartRule, find_resource
from incident_commander._facts.forecasting.result import Status
from incident_commander._facts.forecasting.runway import RESIZE_COOLDOWN_SECONDS, Runway, SeriesRunway
from incident_commander._facts.kube import fields
from incident_commander._fixes.planning.preventive_revert import APPROVAL_REASON, is_preventive_revert
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.plan import ActionName, Plan, Risk
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal

OBSTACLE = "obstacle"
"""The fact that explains why no preventive change is appropriate now."""
_SHORT_OF_TIME = "shortOfTime"
"""The fact that lifts the obstacle under ``prevention: Approve``, because an approver needs time to decide."""
_EXPANSION_PERCENTS = (25, 50, 100)
_VOLUME_RUNWAY_SECONDS = 24 * 3600
_MAX_FILESYSTEM_TO_CLAIM = 1.1
_MAX_HPA_GROWTH = 1.5
_MIN_RESTART_USAGE_RATIO_AFTER_OOM = 0.8
"""A healthy first rise looks like a leak. Only an earlier OOM kill shows that the growth does not level off."""
_SUSTAINED_SAMPLES = 3
_GROWTH_SAMPLES = 4
_NO_STEADY_GROWTH = "the forecast does not show steady growth with enough confidence"
_MIN_WINDOW_SECONDS = 240


def size_prevention(runway: Runway) -> dict[str, str]:
    """Return the parameters of a preventive change, such as a volume's growth or an HPA's new ``maxReplicas``.

    The result is empty for a restart, which needs none. If no change is justified, ``obstacle`` holds the reason.
    """
    series, rule = runway.at_risk, _find_restart_rule(runway.resource)
    if not runway.measures_target or not (rule or runway.resource in ("volume", "hpa", "served-certificate")):
        return {OBSTACLE: "there is no preventive action for this resource"}
    if not runway.healthy:
        return {OBSTACLE: "the target is not healthy"}
    if runway.resource == "served-certificate" and series and series.prediction.status is Status.WARNING:
        return {} if runway.renewed else {OBSTACLE: "no renewed certificate was found in the pods' Secrets"}
    if rule and series:
        return _judge_restart(runway, series, rule)
    growth = series.prediction.growth_per_second if series else None
    if series is None or series.prediction.status is not Status.WARNING or not growth or not series.limit:
        return {OBSTACLE: _NO_STEADY_GROWTH}
    if runway.resource == "volume":
        return _size_volume(series, series.limit, growth, runway.claim_bytes)
    needed = min(series.current + 2 * growth * runway.horizon_seconds, series.limit * _MAX_HPA_GROWTH)
    return {"suggestedMaxReplicas": str(math.ceil(max(needed, series.limit + 1)))}


def _find_restart_rule(name: str) -> _RestartRule | None:
    resource = find_resource(name)
    return resource.restart if resource else None


def _judge_restart(runway: Runway, most_urgent: SeriesRunway, rule: _RestartRule) -> dict[str, str]:
    """Return no facts if any container justifies a restart, and otherwise the obstacle.

    A short time left is enough only with approval. If the restart could be automatic, the policy decides that.
    """
    if not all(_find_restart_obstacle(series, rule) for series in runway.series):
        return {}
    facts = {OBSTACLE: _find_restart_obstacle(most_urgent, rule)}
    if any(_is_short_of_time(series, rule, runway.at.timestamp()) for series in runway.series):
        return facts | {_SHORT_OF_TIME: "true"} if rule.automatic else {}
    return facts


def _find_restart_obstacle(series: SeriesRunway, rule: _RestartRule) -> str:
    """Return why one container's usage does not justify a restart, or an empty string."""
    if series.prediction.status is not Status.WARNING or not series.prediction.growth_per_second or not series.limit:
        return _NO_STEADY_GROWTH
    if series.current - series.lowest < series.headroom:
        return "a restart would not yet double the time left"
    ratio = min(rule.usage_ratio, _MIN_RESTART_USAGE_RATIO_AFTER_OOM) if series.oom_killed else rule.usage_ratio
    threshold = ratio * series.limit
    if not (series.current > threshold if series.is_collected else _is_sustained(series.samples, threshold)):
        return f"usage has not stayed above {ratio:.0%} of the limit and may still level off"
    return "" if _is_still_growing(series) else "usage did not grow in the last minute"


def _is_short_of_time(series: SeriesRunway, rule: _RestartRule, now: float) -> bool:
    """Return True if the container is about to fail, and a restart would at least double the time left."""
    growth, seconds_left = series.prediction.growth_per_second, series.exhausted_at - now
    if series.prediction.status is not Status.WARNING or not growth or seconds_left > rule.lead_seconds:
        return False
    return series.current - series.lowest >= growth * seconds_left and _is_still_growing(series)


def _is_still_growing(series: SeriesRunway) -> bool:
    """Return True if the last minute's average exceeds the one before. A heap stays level between collections."""
    earlier, latest = series.samples[-2 * _GROWTH_SAMPLES : -_GROWTH_SAMPLES], series.samples[-_GROWTH_SAMPLES:]
    return series.is_collected or (bool(earlier) and fmean(latest) > fmean(earlier))


def _is_sustained(samples: Sequence[float], threshold: float) -> bool:
    """Return True if the latest samples all exceed the threshold and are not repeats of a single scrape."""
    above = list(takewhile(lambda value: value > threshold, reversed(samples)))
    return len(above) >= _SUSTAINED_SAMPLES and len(set(above)) > 1


def _size_volume(series: SeriesRunway, size: float, growth: float, claim_bytes: float) -> dict[str, str]:
    """Choose the smallest PVC expansion that lasts a day, at most 100%, or return ``obstacle`` with a reason not to.

    ``size`` is the filesystem's capacity in bytes, and ``growth`` is in bytes per second.
    """
    if size > claim_bytes * _MAX_FILESYSTEM_TO_CLAIM:
        return {OBSTACLE: "the filesystem is larger than the claim, so it is probably shared"}
    if series.resized:
        return {OBSTACLE: "the volume was already expanded within the resize cooldown"}
    if (series.headroom + size) / growth < RESIZE_COOLDOWN_SECONDS:
        return {OBSTACLE: "even twice the size would fill within the resize cooldown; find the writer"}
    if series.current - series.lowest < series.headroom:
        return {OBSTACLE: "the growth seen so far is less than the free space, so a cleanup may still follow"}
    needed = 100 * (growth * _VOLUME_RUNWAY_SECONDS - series.headroom) / size
    return {"suggestedPercent": str(next((p for p in _EXPANSION_PERCENTS if p >= needed), _EXPANSION_PERCENTS[-1]))}


def is_preventive(incident: Incident, plan: Plan) -> bool:
    """Return True if the plan changes something because of a forecast."""
    return not plan.only_asks and (plan.cause is Cause.EXHAUSTION_PREDICTED or incident.spec.is_forecast_only)


def extend_verification(incident: Incident, plan: Plan) -> Plan:
    """Give a preventive plan a verification window that yields enough samples for a new forecast."""
    if not is_preventive(incident, plan) or plan.verification.window_seconds >= _MIN_WINDOW_SECONDS:
        return plan
    verification = plan.verification.model_copy(update={"window_seconds": _MIN_WINDOW_SECONDS})
    return plan.model_copy(update={"verification": verification})


def allows_prevention(policy: RemediationPolicy | None) -> bool:
    """Return True if the policy lets preventive plans run, with or without approval."""
    return policy is not None and Mode.OBSERVE not in (policy.spec.mode, policy.spec.prevention)


def may_be_automatic(incident: Incident) -> bool:
    """Return False if ``prevention: Auto`` does not cover a restart for the Incident's resource."""
    series = incident.spec.prediction
    rule = _find_restart_rule(series.resource) if series else None
    return rule is None or rule.automatic


def check_prevention(
    incident: Incident, plan: Plan, policy: RemediationPolicy | None, objects: Iterable[Object]
) -> str | None:
    """Return why a preventive plan needs approval, or None. Raise ``Refusal`` if it must not be proposed.

    Without the opt-in the Incident is escalated, not closed with a recommendation, so that an alert still pages.
    """
    if not is_preventive(incident, plan):
        return None
    if policy is None or not allows_prevention(policy):
        raise Refusal(
            "PreventionDisabled",
            f"set spec.mode and spec.prevention to Approve or Auto in every matching policy to {plan.summary}",
        )
    if is_preventive_revert(plan):
        return APPROVAL_REASON
    if plan.risk is Risk.HIGH:
        return "the plan interrupts a workload that has not failed yet"
    changes = [step for step in plan.steps if step.action is not ActionName.ESCALATE]
    if any(step.action is not ActionName.RESTART_ROLLOUT for step in changes):
        return "the growth may be temporary or the limit deliberate, and the change would outlast it"
    if not may_be_automatic(incident):
        return "a restart to free a heap or file descriptors always needs approval"
    restartable = {fields.text(obj, "metadata", "uid") for obj in objects if _is_stateless_and_replicated(obj)}
    if any(step.target.kind != "Deployment" or step.target.uid not in restartable for step in changes):
        return "a healthy workload restarts automatically only if it is a replicated Deployment without volume claims"
    return "the policy requires approval to act on a forecast" if policy.spec.prevention is Mode.APPROVE else None


def may_restart_automatically(incident: Incident, policy: RemediationPolicy | None, workload: Object | None) -> bool:
    """Return True unless the policy, the resource or the workload rules out a preventive restart without approval."""
    if policy is None or workload is None or ActionName.RESTART_ROLLOUT not in policy.spec.actions:
        return False
    is_auto = policy.spec.mode is Mode.AUTO and policy.spec.prevention is Mode.AUTO and may_be_automatic(incident)
    return is_auto and fields.text(workload, "kind") == "Deployment" and _is_stateless_and_replicated(workload)


def _is_stateless_and_replicated(workload: Object) -> bool:
    volumes = fields.items(workload, "spec", "template", "spec", "volumes")
    replicas = int(fields.mapping(workload, "spec").get("replicas") or 0)
    return replicas > 1 and not any("persistentVolumeClaim" in volume or "ephemeral" in volume for volume in volumes)


def find_obstacle(facts: Mapping[str, str], policy: RemediationPolicy | None) -> str | None:
    """Return why the forecast does not justify a change under this policy, or None."""
    is_lifted = _SHORT_OF_TIME in facts and policy is not None and policy.spec.prevention is Mode.APPROVE
    return None if is_lifted else facts.get(OBSTACLE)


def require_no_obstacle(hypothesis: Hypothesis, policy: RemediationPolicy | None = None) -> None:
    """Raise ``Refusal`` if the forecast does not justify a change."""
    if (obstacle := find_obstacle(hypothesis.facts, policy)) is not None:
        raise Refusal("NotPreventable", obstacle)
