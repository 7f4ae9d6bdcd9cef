"""RollbackHelmRelease: Helm rolls back a whole upgrade, as the team's lent account or as the approver."""

from dataclasses import replace

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions import RESTART_ANNOTATIONS, Revision, has_same_template
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.applications import Tool, find_application
from incident_commander._fixes.actions import rollouts
from incident_commander._fixes.actions.action import Action, Parameters, StepRequest
from incident_commander._fixes.actions.fields import pointer
from incident_commander._fixes.actions.ownership import find_declared_owner
from incident_commander._fixes.actions.restore.diff import diff_or_replace
from incident_commander._fixes.actions.rollback_rollout import get_template
from incident_commander._fixes.actions.steps import build_patch_step, check, parse_whole_number
from incident_commander._fixes.actions.values import parse_count
from incident_commander.api.delegation import Delegation
from incident_commander.api.plan import ActionName, Step, Undo, Verb
from incident_commander.errors import Refusal

_TEMPLATE = pointer("spec", "template")


class RollbackHelmRelease(Action):
    """Run `helm rollback`, which restores every object of an upgrade, including its Secrets.

    The Helm runner does that if the team has lent its account. Otherwise `kubectl incident approve` runs the approver's
    own Helm, so the plan always needs approval. There is one step for each workload that the upgrade rolled out. Its
    operations are the pod template that the rollback must bring back, which the executor observes but never writes.
    Only `kubectl incident undo` undoes it.

    Use it in a step with ``actOn: Change``. The planner adds the lent ``account``, and ``toRevision``, the workload's
    earlier revision. In a proposed fix, that defaults to the previous one.
    """

    name = ActionName.ROLLBACK_HELM_RELEASE
    takes = Parameters(optional=("toRevision", "account"), parsers={"toRevision": parse_count})
    kinds = frozenset({"Deployment", "StatefulSet", "DaemonSet"})

    def step(self, request: StepRequest) -> Step:
        """Build the step. Refuse a workload that a GitOps tool manages, or that belongs to no release."""
        target, situation = check(request), request.situation
        release = _find_release(request)
        if "toRevision" not in request.parameters:
            previous = str(_find_previous_revision(request).number)
            request = replace(request, parameters={**request.parameters, "toRevision": previous})
        number = parse_whole_number(request, "toRevision")
        revision = next((r for r in situation.revision_history.revisions if r.number == number), None)
        if revision is None:
            raise Refusal("NoSuchRevision", f"{reference(target)} has no revision {number} any more")
        live = fields.mapping(target, "spec", "template")
        values, pins = diff_or_replace(_TEMPLATE, live, _predict_template(live, revision))
        delegation = Delegation(helm_release=release, account=request.parameters.get("account"))
        how = f"as ServiceAccount {delegation.account}" if delegation.account else "with the approver's Helm"
        summary = f"roll back {delegation.description} {how}, for {reference(target)}"
        risk = rollouts.assess_rollout_risk(target)
        step = build_patch_step(request, values=values, pins=pins, risk=risk, summary=summary)
        return step.model_copy(update={"verb": Verb.DELEGATE, "delegation": delegation, "undo": Undo(possible=True)})


def _find_release(request: StepRequest) -> str:
    target = request.situation.target
    if (owner := find_declared_owner(target, request.situation.related)[1]).reverts:
        raise Refusal("OwnedByGitOps", f"{reference(target)} is managed by {owner}; revert the change there")
    application = find_application(target)
    if application is None or application.tool is not Tool.HELM:
        raise Refusal("NotAHelmRelease", f"{reference(target)} belongs to no Helm release")
    if application.release_namespace != fields.namespace(target):
        raise Refusal("OtherNamespace", f"{application} is stored in another namespace; run helm rollback yourself")
    return application.name


def _find_previous_revision(request: StepRequest) -> Revision:
    """Return the newest revision that differs by more than a restart. A changed checksum is such a difference."""
    revisions = request.situation.revision_history.revisions
    previous = next((r for r in revisions[1:] if not has_same_template(r, revisions[0], content=True)), None)
    if previous is None:
        name = reference(request.situation.target)
        message = f"no upgrade has rolled out {name}, so its rollback could not be observed; run helm rollback yourself"
        raise Refusal("NoPreviousRevision", message)
    return previous


def _predict_template(live: Object, revision: Revision) -> Object:
    """Return the pod template after the rollback. Helm keeps the mark of a restart, which no chart sets."""
    template = get_template(revision)
    metadata = template.setdefault("metadata", {})
    earlier, current = metadata.pop("annotations", None) or {}, fields.mapping(live, "metadata", "annotations")
    annotations = {key: value for key, value in earlier.items() if key not in RESTART_ANNOTATIONS}
    annotations |= {key: value for key, value in current.items() if key in RESTART_ANNOTATIONS}
    return template | {"metadata": metadata | ({"annotations": annotations} if annotations else {})}
