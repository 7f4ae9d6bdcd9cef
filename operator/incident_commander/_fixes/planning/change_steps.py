"""The objects of a Runbook step with ``actOn: Change``, as the facts of a hypothesis list them. Pure."""

import enum
import textwrap
from collections.abc import Iterable, Mapping, Sequence
from itertools import chain, count, takewhile
from typing import NamedTuple

from incident_commander._fixes.actions.delegated.revert import CHANGE
from incident_commander._fixes.actions.restore.span import RETRY, VERSIONS, Span
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName
from incident_commander.api.runbook import RunbookStep
from incident_commander.api.statement import Hypothesis

MEASURED_HARM = "measuredHarm"
LAST_WORKING_STATE, FAILURE_LINK, SUSPECTED_CHANGE = "lastWorkingState", "failureLink", "suspectedChange"
NEXT_REMEDY, REVERT_EFFECTS, UNUSUAL_EDIT = "nextRemedy", "revertEffects", "unusualEdit"
REQUEST_HARM, CHANGE_FIT = "requestHarm", "changeFit"
REQUESTS_DOUBTED = "requestsDoubted"
"""Set by a voter whose own measurement does not show that the previous pods serve."""
CHANGE_SET, FAILING_WORKLOADS = "changeSet", "failingWorkloads"
MIN_BULK_WORKLOADS = 3
"""The same edit of this many workloads is one change, which gets one plan."""
FACT_BY_ACTION: Mapping[ActionName, str] = {
    ActionName.REVERT_CHANGE: "editedObjects",
    ActionName.ROLLBACK_ROLLOUT: "releasedWorkloads",
    ActionName.RESTART_ROLLOUT: "restartedWorkloads",
    ActionName.SUSPEND_JOB: "runningJobs",
}
APPROVER_REVERTS, HELM_ROLLBACKS = "approverReverts", "helmRollbacks"
DELEGATED_FACTS: Mapping[ActionName, str] = {
    ActionName.REVERT_AS_APPROVER: APPROVER_REVERTS,
    ActionName.ROLLBACK_HELM_RELEASE: HELM_ROLLBACKS,
}
"""The writes of an approver. Each list is a whole way back, as those of ``FACT_BY_ACTION`` are together."""
CHANGE_FACTS: Mapping[ActionName, str] = {**FACT_BY_ACTION, **DELEGATED_FACTS}
DEPLOY_ACCOUNT, LENT_ROLLBACKS = "deployAccount", "lentRollbacks"
"""The account that the team has lent for the suspected Helm upgrade, and all of that upgrade's rollouts."""
OWN_PARAMETERS = ("toRevision", "account", VERSIONS, RETRY, CHANGE)
"""The parameters that differ between the objects of one Runbook step."""
_MAX_FACT_LENGTH = 256


class ChangeFit(enum.StrEnum):
    """The values of the fact ``changeFit``. It is absent if the failure may have another cause."""

    FITTING = "Fitting"
    REFUSALS = "Refusals"


class Reversal(NamedTuple):
    """One write that takes back a part of a change."""

    action: ActionName
    target: TargetRef
    argument: str = ""
    """The stored form of ``parameters``."""

    @classmethod
    def restore(cls, target: TargetRef, span: Span) -> Reversal:
        """Return the write that takes back everything between two recorded versions."""
        return cls(ActionName.REVERT_CHANGE, target, str(span))

    @classmethod
    def retry(cls, workload: TargetRef) -> Reversal:
        """Return the write that ends the backoff of a controller whose pods were refused."""
        return cls(ActionName.REVERT_CHANGE, workload, RETRY)

    @property
    def parameters(self) -> dict[str, str]:
        """The step parameters that are specific to the object."""
        if self.action in (ActionName.ROLLBACK_ROLLOUT, ActionName.ROLLBACK_HELM_RELEASE):
            return {"toRevision": self.argument}
        if self.action is ActionName.REVERT_AS_APPROVER:
            return {CHANGE: self.argument}
        if self.action is not ActionName.REVERT_CHANGE or not self.argument:
            return {}
        return {RETRY: "true"} if self.argument == RETRY else {VERSIONS: self.argument}


def blames_deletion(hypotheses: Sequence[Hypothesis]) -> bool:
    """Return True if the target is gone, and the offer is to create it again."""
    offer = find_offer(hypotheses)
    return offer is not None and any(
        h.cause is Cause.TARGET_GONE and str(h.object) == str(offer.object) for h in hypotheses
    )


def find_offer(hypotheses: Iterable[Hypothesis]) -> Hypothesis | None:
    """Return the hypothesis that leads back to the last working state. It ranks below one that names the failure."""
    return next((hypothesis for hypothesis in hypotheses if LAST_WORKING_STATE in hypothesis.facts), None)


def encode_reversals(reversals: Sequence[Reversal], names: Mapping[ActionName, str] = FACT_BY_ACTION) -> dict[str, str]:
    """Return the facts that list the writes, each as ``Kind/name`` or ``Kind/name/argument``."""
    facts: dict[str, str] = {}
    for action, fact in names.items():
        entries = [f"{r.target.short_ref}/{r.argument}".rstrip("/") for r in reversals if r.action is action]
        facts |= encode_list(fact, entries)
    return facts


def encode_list(fact: str, entries: Sequence[str]) -> dict[str, str]:
    """Return the facts over which a list continues: ``editedObjects``, ``editedObjects2`` and so on."""
    parts = textwrap.wrap(" ".join(entries), _MAX_FACT_LENGTH, break_long_words=False, break_on_hyphens=False)
    return {f"{fact}{number if number > 1 else ''}": part for number, part in enumerate(parts, 1)}


def iter_fact_names(hypothesis: Hypothesis, fact: str) -> Iterable[str]:
    """Yield the names of the facts that hold a list."""
    return takewhile(hypothesis.facts.get, chain([fact], (f"{fact}{number}" for number in count(2))))


def decode_list(hypothesis: Hypothesis, fact: str) -> list[str]:
    """Return the entries of a list."""
    return " ".join(hypothesis.facts[name] for name in iter_fact_names(hypothesis, fact)).split()


def decode_failing(hypothesis: Hypothesis) -> frozenset[str]:
    """Return the workloads, as ``Kind/namespace/name``, that began to fail with the hypothesis's change set."""
    namespace = hypothesis.object.namespace if hypothesis.object else ""
    return frozenset(name.replace("/", f"/{namespace}/", 1) for name in decode_list(hypothesis, FAILING_WORKLOADS))


def decode_reversals(hypothesis: Hypothesis, action: ActionName, fact: str = "") -> Iterable[Reversal]:
    """Yield the action's writes. They are always in the namespace of the hypothesis's object."""
    entries = decode_list(hypothesis, fact or CHANGE_FACTS.get(action, ""))
    if action is ActionName.REVERT_AS_APPROVER:  # The step acts on the failing workload, and names another object.
        yield from (Reversal(action, hypothesis.object, entry) for entry in entries if hypothesis.object)
        return
    for entry in entries:
        kind_name, name, argument, *_ = [*entry.split("/"), "", ""]
        if (kind := kinds.find_kind_by_name(kind_name)) and name and hypothesis.object is not None:
            namespace = hypothesis.object.namespace
            target = TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=namespace, name=name)
            yield Reversal(action, target, argument)


def list_restored_targets(hypotheses: Iterable[Hypothesis]) -> list[TargetRef]:
    """Return the objects that the hypotheses would restore to recorded versions. They may no longer exist."""
    actions = (ActionName.REVERT_CHANGE, ActionName.REVERT_AS_APPROVER)
    reversals = (r for hypothesis in hypotheses for action in actions for r in decode_reversals(hypothesis, action))
    return [reversal.target for reversal in reversals if reversal.parameters.keys() & {VERSIONS, CHANGE}]


def fits_change(steps: Iterable[RunbookStep], hypothesis: Hypothesis) -> bool:
    """Return False if the steps are for another kind of change: an edit, a running Job or an approver's write."""
    steps = list(steps)
    if needed := {DELEGATED_FACTS[step.action] for step in steps if step.action in DELEGATED_FACTS}:
        return needed <= hypothesis.facts.keys()
    suspends = {step.action is ActionName.SUSPEND_JOB for step in steps if step.on == "Change"}
    return not suspends or (FACT_BY_ACTION[ActionName.SUSPEND_JOB] in hypothesis.facts) in suspends


def expand_step(step: RunbookStep, hypothesis: Hypothesis) -> Iterable[tuple[RunbookStep, TargetRef]]:
    """Yield a copy of the step for each object of the change that its action reverts."""
    account = hypothesis.facts.get(DEPLOY_ACCOUNT) if step.action is ActionName.ROLLBACK_HELM_RELEASE else None
    for index, reversal in enumerate(decode_reversals(hypothesis, step.action, LENT_ROLLBACKS if account else "")):
        parameters = reversal.parameters | ({"account": account} if account else {}) | step.parameters
        yield number_step(step, index).model_copy(update={"parameters": parameters}), reversal.target


def number_step(step: RunbookStep, index: int) -> RunbookStep:
    """Return the step with a distinct name for each object: ``revert``, ``revert 2`` and so on."""
    return step.model_copy(update={"name": f"{step.name} {index + 1}"}) if index else step
