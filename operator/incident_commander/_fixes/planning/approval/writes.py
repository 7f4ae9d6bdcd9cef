"""A step as the approval rules see it: its object before and after, and the changes that it takes back. Pure."""

import enum
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from typing import NamedTuple

import jsonpatch
import jsonpointer

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import last_edit
from incident_commander._facts.kube.ownership import ROLLOUT_HASH
from incident_commander._facts.kube.revisions import Revision, has_same_template
from incident_commander._facts.kube.revisions_order import identify_template
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions import withheld
from incident_commander._fixes.actions.fields import decode
from incident_commander._fixes.actions.restore.span import get_span, is_retry
from incident_commander._fixes.actions.rollback_rollout import get_template, select_revisions
from incident_commander._fixes.planning.blast_radius import StepImpact, compute_impact
from incident_commander._fixes.planning.replacement.order import find_restored_revision
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName, Plan, Step, Verb
from incident_commander.api.policy import RemediationPolicy
from incident_commander.errors import Refusal


class Source(enum.Enum):
    """The origin of the values that a step restores."""

    REVISION = enum.auto()
    LAST_EDIT = enum.auto()
    JOURNAL = enum.auto()
    """Recorded versions that the step names, around any number of changes."""


def find_source(step: Step) -> Source | None:
    """Return what a step or its GitOps proposal restores, or None if it writes new values."""
    if step.action is ActionName.GITOPS_PROPOSAL and step.parameters.get("action") in set(ActionName):
        step = step.model_copy(update={"action": ActionName(step.parameters["action"])})
    if step.action is ActionName.REVERT_CHANGE and not is_retry(step):
        return Source.JOURNAL if get_span(step) else Source.LAST_EDIT
    return Source.REVISION if step.restores_revision else None


class State(NamedTuple):
    """An object at one point in its history, and when it got there."""

    content: Object
    since: datetime | None = None


@dataclass(frozen=True)
class Write:
    """One writing step of a plan. A property raises ``Refusal`` if the history that it needs is gone."""

    plan: Plan
    step: Step
    situation: Situation
    now: datetime
    known_impact: StepImpact | None = None
    policy: RemediationPolicy | None = None

    @cached_property
    def impact(self) -> StepImpact:
        """The step's blast radius."""
        return self.known_impact or compute_impact(self.plan, self.step, self.situation)

    @cached_property
    def source(self) -> Source | None:
        """The origin of the restored values, or None if the step restores nothing."""
        return find_source(self.step)

    @property
    def reverts_harm(self) -> bool:
        """Whether the step takes back a change for the harm that it did, without a diagnosis of the mistake."""
        return self.source is Source.JOURNAL or (self.source is not None and self.plan.cause is Cause.HARMFUL_CHANGE)

    @property
    def before(self) -> Object | None:
        """The live object, or None if the step creates it."""
        return None if self.step.verb is Verb.CREATE else self.situation.target

    @cached_property
    def after(self) -> Object | None:
        """The object that the step leaves, or None if it deletes it."""
        if self.step.verb in (Verb.DELETE, Verb.EVICT):
            return None
        situation = self.situation
        patch = [{"op": o.op.value, "path": o.path, "value": decode(o.value or "null")} for o in self.step.operations]
        if withheld.has_references(patch):
            templates = [revision.template for revision in situation.revision_history.revisions]
            recorded = [version.restorable_content for version in situation.versions or ()]
            patch = withheld.resolve(patch, [situation.target, templates, recorded])
        try:
            return dict(jsonpatch.apply_patch(dict(self.before or {}), patch))
        except (jsonpatch.JsonPatchException, jsonpointer.JsonPointerException) as error:
            raise Refusal("PlanStale", f"the plan no longer applies to {self.step.target}") from error

    @cached_property
    def revision(self) -> Revision | None:
        """The revision that the step restores, wholly or in part, if it still exists."""
        step, situation = self.step, self.situation
        known = situation.revision_history.revisions if self.source else ()
        if step.action is ActionName.ABORT_ROLLOUT:
            stable = fields.text(situation.target, "status", "stableRS")
            return next((r for r in known if fields.text(r.source, "metadata", "labels", ROLLOUT_HASH) == stable), None)
        if step.action is ActionName.SET_ENV and self.source:
            with suppress(Refusal):
                return select_revisions(situation)[1]
        if self.source is Source.JOURNAL and step.changes_pod_template:
            wanted = {identify_template(read_template(obj)) for obj in (self.after, self.states[0].content)}
            return next((r for r in known[1:] if identify_template(r.template) in wanted), None)
        return find_restored_revision(step, situation)

    @cached_property
    def states(self) -> Sequence[State]:
        """The restored state, followed by the result of each change that the step takes back. Absence is omitted."""
        if span := get_span(self.step):
            versions = list(self.situation.versions or ())
            first, last = span.select(versions)
            crossed = versions[versions.index(last) : versions.index(first or last) + 1]
            if any(version.digest and version.content is None for version in crossed):
                raise Refusal("NothingRemembered", f"the plan crosses an unrecorded version of {self.step.target}")
            return [State(version.content, version.at) for version in reversed(crossed) if version.content]
        if restored := self.revision:
            later = (r for r in reversed(self.situation.revision_history.revisions) if r.number > restored.number)
            revisions = [restored, *(r for r in later if not has_same_template(r, restored))]
            return [State({"spec": {"template": get_template(r)}}, r.since) for r in revisions]
        edit = last_edit(self.situation.target)
        return [State(self.after or {}), State(self.situation.target, edit.at if edit else None)]

    @property
    def changed_at(self) -> datetime | None:
        """When the first change that the step takes back was made, if that is known."""
        return next((state.since for state in self.states[1:]), None) or self.situation.revision_history.released_at

    @property
    def edit(self) -> tuple[Object, Object]:
        """The object before and after the change that the step takes back. Absence is an empty object."""
        is_abort = self.step.action is ActionName.ABORT_ROLLOUT  # It writes only the Rollout's status.
        return self.states[0].content if is_abort else self.after or {}, self.before or {}


def list_writes(plan: Plan, situations: Mapping[str, Situation]) -> list[Write]:
    """Describe the steps of a new plan that write to the cluster."""
    return [Write(plan, s, situations[str(s.target)], plan.issued_at) for s in plan.steps if s.verb is not Verb.NONE]


def read_template(workload: Object | None) -> Object:
    """Return the pod template of a workload or CronJob, or an empty object."""
    return fields.mapping(fields.mapping(workload, "spec", "jobTemplate") or workload, "spec", "template")
