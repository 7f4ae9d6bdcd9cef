"""The RemediationPolicy change that enables mode Auto for some actions in one namespace, and for nothing else."""

from collections.abc import Collection, Sequence
from fnmatch import fnmatchcase
from itertools import chain, count

import yaml

from incident_commander._fixes.planning.policy import select_policy
from incident_commander._reporting.views.base import View
from incident_commander.api.kinds import REMEDIATION_POLICY
from incident_commander.api.names import LABEL_MANAGED
from incident_commander.api.plan import ActionName, PromQLCheck
from incident_commander.api.policy import FreezeWindow, Mode, PolicyMatch, RemediationPolicy, RemediationPolicySpec
from incident_commander.api.statement import Severity


class PolicyChange(View):
    """A suggestion for a user to review. The operator never applies it."""

    manifest: str
    """RemediationPolicies as YAML. Empty if no change can be suggested."""
    notes: list[str]


def suggest_policy_change(
    namespace: str, actions: Collection[ActionName], policies: Sequence[RemediationPolicy]
) -> PolicyChange:
    """Return the change. It keeps the limits, freeze windows and other settings that apply to the namespace."""
    matching = [p for p in policies if any(fnmatchcase(namespace, glob) for glob in p.spec.match.namespaces or "*")]
    broad = [p for p in matching if p.spec.match == PolicyMatch(namespaces=p.spec.match.namespaces)]
    notes = [
        f"RemediationPolicy {policy.metadata.name} also selects some targets here; the stricter setting wins."
        for policy in matching
        if policy not in broad
    ]
    effective = select_policy(broad, namespace=namespace, labels={}, severity=Severity.WARNING, target_kind="")
    current = effective.spec if effective else RemediationPolicySpec()
    if _allows(current, actions):
        return PolicyChange(manifest="", notes=["Auto is already enabled.", *notes])
    allowed = sorted({*actions, *(current.actions if current.mode is Mode.AUTO else ())})
    update = {
        "mode": Mode.AUTO,
        "match": PolicyMatch(namespaces=[namespace]),
        "actions": allowed,
        "freeze_windows": _deduplicate_names(current.freeze_windows),
        "verification": current.verification.model_copy(
            update={"promql": _deduplicate_names(current.verification.promql)}
        ),
        "prevention": min(current.prevention, current.mode, key=list(Mode).index),
    }
    spec = current.model_copy(update=update)
    own = [policy.metadata.name for policy in broad if policy.spec.match.namespaces == [namespace]]
    notes += [
        f"RemediationPolicy {policy.metadata.name} is stricter and shared with other namespaces. This change takes "
        f"effect once its spec.match.namespaces no longer matches {namespace}."
        for policy in broad
        if policy.metadata.name not in own and not _allows(policy.spec, allowed)
    ]
    if current.mode is not Mode.AUTO:
        notes.append("A policy has one mode, so Incidents that need any other action will be escalated.")
        notes.append(f"The namespace or its workloads also need the label {LABEL_MANAGED}=true.")
    manifests = [
        REMEDIATION_POLICY.body(
            metadata={"name": name}, spec=spec.model_dump(mode="json", by_alias=True, exclude_defaults=True)
        )
        for name in own or [_choose_name(f"{namespace}-auto", {policy.metadata.name for policy in policies})]
    ]
    if spec.prevention is not current.prevention:
        for manifest in manifests:  # kubectl apply may keep a stored value that the manifest omits.
            manifest["spec"]["prevention"] = spec.prevention.value
    return PolicyChange(manifest=yaml.safe_dump_all(manifests, sort_keys=False), notes=notes)


def _allows(spec: RemediationPolicySpec, actions: Collection[ActionName]) -> bool:
    return spec.mode is Mode.AUTO and set(actions) <= set(spec.actions)


def _deduplicate_names[Named: (FreezeWindow, PromQLCheck)](items: Sequence[Named]) -> list[Named]:
    """Rename items from different policies that share a name, which the API server would reject."""
    unique: list[Named] = []
    for item in items:
        unique.append(item.model_copy(update={"name": _choose_name(item.name, {other.name for other in unique})}))
    return unique


def _choose_name(stem: str, taken: Collection[str]) -> str:
    return next(name for name in chain([stem], (f"{stem}-{number}" for number in count(2))) if name not in taken)
