"""The recorded versions around one or more changes, as a step's parameter names them."""

import re
from collections.abc import Sequence
from dataclasses import dataclass

from incident_commander._core.ports import Version
from incident_commander._fixes.actions.restore.table import ChangeType, Reverter, find_reverter
from incident_commander.api.incident import StepRecord
from incident_commander.api.plan import ActionName, Plan, Step, Verb
from incident_commander.errors import Refusal

VERSIONS, RETRY = "versions", "retry"
"""Parameters of RevertChange."""
_ABSENT = "none"


@dataclass(frozen=True, slots=True)
class Span:
    """Two versions of an object, identified by UID and digest because the journals' times may differ."""

    before: str
    after: str

    @classmethod
    def between(cls, before: Version | None, after: Version | None) -> Span:
        """Return the span of two versions. None or a deletion means that the object did not exist."""
        return cls(_identify(before), _identify(after))

    @classmethod
    def parse(cls, text: str) -> Span:
        """Parse ``BEFORE..AFTER``, or raise ``Refusal`` (``BadParameter``)."""
        match = re.fullmatch(r"([0-9a-f]{8}|none)\.\.([0-9a-f]{8}|none)", text)
        if match is None:
            raise Refusal("BadParameter", f"{VERSIONS} is {text[:64]!r}; name two versions, as in 1a2b3c4d..5e6f7a8b")
        return cls(match[1], match[2])

    def __str__(self) -> str:
        """Format as ``BEFORE..AFTER``."""
        return f"{self.before}..{self.after}"

    @property
    def change_type(self) -> ChangeType:
        """The net effect of the changes."""
        if self.before == _ABSENT:
            return ChangeType.CREATED
        return ChangeType.DELETED if self.after == _ABSENT else ChangeType.EDITED

    def select(self, versions: Sequence[Version]) -> tuple[Version | None, Version]:
        """Return the newest matching pair of an object's versions, which are newest first.

        Raises ``Refusal`` (``NothingRemembered``) unless both journals have them and every edit since.
        """
        after = None
        for version in versions:
            if not version.confirmed:
                break
            if after is not None and _identify(version) == self.before != _ABSENT:
                return version, after
            if after is None and _identify(version) == self.after:
                after = version
            if after is not None and self.before == _ABSENT and version.created and version.uid == after.uid:
                return None, after
            if version.gap and not version.only_scalings:
                raise Refusal("NothingRemembered", f"{version.name} cannot be restored: {version.gap.explanation}")
        raise Refusal("NothingRemembered", f"the change journals lack the versions {self}, or disagree about them")


def _identify(version: Version | None) -> str:
    return _ABSENT if version is None or version.is_deletion else version.fingerprint


def _is_revert(step: Step) -> bool:
    return ActionName.REVERT_CHANGE in (step.action, step.parameters.get("action"))


def get_span(step: Step) -> Span | None:
    """Return the versions that a step or GitOps proposal restores, or None if it names none."""
    return Span.parse(step.parameters[VERSIONS]) if _is_revert(step) and VERSIONS in step.parameters else None


def is_retry(step: Step) -> bool:
    """Return True if the step only makes a workload's controller try again to create its pods."""
    return _is_revert(step) and RETRY in step.parameters


def recreates_target(step: Step | StepRecord) -> bool:
    """Return True if the step creates its own target, which was deleted. The target's UID is the deleted object's."""
    if step.delegation and (revert := step.delegation.revert):
        return revert.change_type == ChangeType.DELETED and str(revert.object) == str(step.target)
    return step.action is ActionName.REVERT_CHANGE and step.verb is Verb.CREATE


def is_target_recreated(step: Step, plan: Plan | None) -> bool:
    """Return True if any step of the plan creates this step's target, which may therefore be absent."""
    steps = plan.steps if plan else ()
    return any(recreates_target(other) and str(other.target) == str(step.target) for other in steps)


def reads_journal(step: Step) -> bool:
    """Return True if deriving the step needs its target's recorded versions."""
    return get_span(step) is not None or recreates_target(step)


def needs_approver(step: Step) -> bool:
    """Return True if the step needs ``executor.revertObjects``, and an approver who could make the same write."""
    span, ref = get_span(step), step.target
    return span is not None and find_reverter(ref.kind, ref.namespace, span.change_type) is not Reverter.EXECUTOR
