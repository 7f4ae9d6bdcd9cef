"""Find the recorded change that a proposed step reverts, and decide whose credentials write its revert. Pure."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander._core.ports import Version
from incident_commander._facts.changes.edited import ObjectChange, is_shared, list_edits
from incident_commander._facts.workloads.dependents import CLUSTER_DNS
from incident_commander._fixes.actions.delegated.revert import CHANGE, format_change
from incident_commander._fixes.actions.edits import MAX_EDIT_AGE
from incident_commander._fixes.actions.restore.compute import Obstacle, RestoreRefused
from incident_commander._fixes.actions.restore.preview import Preview, preview_revert
from incident_commander._fixes.actions.restore.span import VERSIONS
from incident_commander._fixes.actions.restore.table import EXECUTOR_KINDS, Reverter, find_reverter
from incident_commander._fixes.planning.template import MAX_LENGTH
from incident_commander.api import kinds
from incident_commander.api.delegation import MAX_CHANGE_IDS
from incident_commander.api.fix_proposal import ProposedStep, StepTarget
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName
from incident_commander.api.runbook import RunbookStep
from incident_commander.errors import Refusal

_REDACTED_ADVICE = (
    "a user must apply its manifest again. Making its volume or variables optional would start the pods without it"
)


@dataclass(frozen=True, slots=True)
class ProposedRevert:
    """One entry of an object's history, which is newest first. ``audience`` is the FixProposal's namespace."""

    history: Sequence[ObjectChange]
    position: int
    audience: str

    @property
    def change(self) -> ObjectChange:
        """The entry to revert."""
        return self.history[self.position]

    @property
    def target(self) -> TargetRef:
        """The changed object."""
        return Preview([self.change], None).target

    @property
    def reverter(self) -> Reverter:
        """The identity that may revert the change. A custom resource can have the name of a built-in kind."""
        ref, change_type = self.target, Preview([self.change], None).span.change_type
        reverter = find_reverter(ref.kind, ref.namespace, change_type)
        return reverter if reverter is Reverter.NOBODY or self._is_readable else Reverter.USER

    @property
    def _is_readable(self) -> bool:
        """Whether admission has checked that the author may read the object."""
        ref = self.target
        is_built_in = kinds.find_kind(ref.api_version, ref.kind) is not None
        return is_built_in and ref.kind in EXECUTOR_KINDS and ref.namespace == self.audience

    def to_executor_step(self, name: str) -> RunbookStep:
        """Return the step with which the executor writes the revert. The action checks it against the live object."""
        if self.change.version.is_deletion and self.position == 0 and self.target.kind == kinds.CONFIG_MAP.kind:
            self._preview()
        span = Preview([self.change], None).span
        return RunbookStep(name=name, action=ActionName.REVERT_CHANGE, parameters={VERSIONS: str(span)})

    def to_approver_step(self, name: str, proposed_at: datetime | None) -> RunbookStep:
        """Return the step with which the approver writes the revert. Raises ``Refusal``."""
        command = f"a user can run {self.change.revert_command}"
        if proposed_at and proposed_at - self.change.version.at > MAX_EDIT_AGE:
            raise Refusal("ChangedLongAgo", f"{self.target} was changed more than a day ago; {command}")
        preview = self._preview()
        if len(preview.entries) > MAX_CHANGE_IDS or len(entry := format_change(preview)) > MAX_LENGTH:
            raise Refusal("ParameterTooLong", f"a plan cannot hold the changes of {self.target}; {command}")
        return RunbookStep(name=name, action=ActionName.REVERT_AS_APPROVER, parameters={CHANGE: entry})

    def _preview(self) -> Preview:
        """Run the checks of the approver's command. A refusal names no field that the author may not read."""
        try:
            return preview_revert(self.history, self.position, self.position, is_autoscaled=False)
        except RestoreRefused as refusal:
            reason, problem = refusal.reason, str(refusal)
            if refusal.obstacle is Obstacle.NOTHING_TO_CHANGE:
                problem = "it was already reverted, or changed no setting"
            elif not self._is_readable:
                reason = "NothingRemembered"
                problem = f"a user who may read the object gets the reason from {self.change.revert_command}"
            elif refusal.obstacle is Obstacle.REDACTED:
                problem = f"{problem}; {_REDACTED_ADVICE}"
            raise Refusal(reason, f"change {self.change.id} of {self.target} cannot be reverted: {problem}") from None


def is_shared_object(ref: TargetRef, audience: str | None) -> bool:
    """Return True if other tenants rely on the object, or if it grants access."""
    kind = kinds.find_kind(ref.api_version, ref.kind)
    return ref.namespace != audience or (kind is not None and is_shared(kind, ref.namespace, audience))


def list_locations(target: StepTarget, namespace: str) -> list[tuple[Kind, str | None]]:
    """Return the places of a built-in object whose change a fix in this namespace may revert."""
    kind = kinds.find_kind_by_name(target.kind)
    if kind is None or (kind == kinds.NAMESPACE and target.name != namespace):
        return []
    dns = [(kind, home) for dns_kind, home, name in CLUSTER_DNS if (dns_kind, name) == (kind, target.name)]
    return [(kind, namespace if kind.namespaced else None), *dns]


def list_custom_locations(target: StepTarget, recorded: Sequence[Version]) -> list[tuple[Kind, str | None]]:
    """Return the places of the recorded custom resources with the target's kind, in any case, and name."""
    named = (v for v in recorded if (v.kind.kind.lower(), v.name) == (target.kind.lower(), target.name))
    custom = (v for v in named if kinds.find_kind(v.kind.api_version, v.kind.kind) is None)
    return list(dict.fromkeys((version.kind, version.namespace) for version in custom))


def locate_revert(step: ProposedStep, versions: Sequence[Version], namespace: str) -> ProposedRevert:
    """Return the step's change among its object's versions, or raise ``Refusal``."""
    subject, history = f"change {step.revert} of {step.target.kind}/{step.target.name}", list_edits(versions)
    if step.target.kind == kinds.SECRET.kind:
        advice = "if a Helm upgrade changed it, propose the action RollbackHelmRelease on the workload"
        raise Refusal("KindNotSupported", f"the values of a Secret are never recorded; {advice}")
    position = next((index for index, edit in enumerate(history) if edit.id == step.revert), None)
    if position is None:
        message = f"the change journals lack {subject}, or disagree about it; see kubectl incident changes"
        raise Refusal("NothingRemembered", message)
    if obstacle := history[position].obstacle:
        raise Refusal("NothingRemembered", f"{subject} cannot be reverted: {obstacle}")
    return ProposedRevert(history, position, namespace)
