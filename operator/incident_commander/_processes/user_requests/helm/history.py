"""Find the certified upgrade in a release's history, and the revision to which it is rolled back."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import timedelta

from incident_commander._core.ports import Object
from incident_commander._core.ports.helm import Helm
from incident_commander._facts.kube import fields
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.helm.records import Record, parse_record
from incident_commander._fixes.helm.revisions import is_rendered_as
from incident_commander._fixes.planning.recompute import confirm_step
from incident_commander._fixes.planning.replacement.order import find_restored_revision
from incident_commander.api.plan import Plan, Step
from incident_commander.errors import Refusal

_MAX_CLOCK_SKEW = timedelta(seconds=10)
_MAX_DISCARDED_REVISIONS = 10


@dataclass(frozen=True, slots=True)
class Revisions:
    """The revision to return to, and the later ones, newest first."""

    wanted: Record
    discarded: Sequence[Record]

    @property
    def current(self) -> Record:
        """The last revision."""
        return self.discarded[0]


async def read_record(helm: Helm, revision: int = 0) -> Record:
    """Return a revision, by default the last one. Raises ``HelmFailed`` or ``Refusal``."""
    record = parse_record(await helm.read_record(revision), helm.namespace, helm.release)
    if revision and record.revision != revision:
        raise Refusal("InvalidRelease", f"the record of revision {revision} has another number")
    return record


def require_settled(current: Record) -> None:
    """Raise ``Refusal`` if the release is between two revisions. ``helm rollback`` itself does not check that."""
    if current.status.startswith("pending"):
        problem = f"revision {current.revision} is {current.status}, so a Helm command is running or was interrupted"
        raise Refusal("ReleasePending", problem)
    if current.is_rollback and current.status == "failed":
        raise Refusal("ReleaseChanged", f"revision {current.revision} is a rollback that failed")


async def find_upgrade(
    helm: Helm, current: Record, plan: Plan, workloads: Sequence[tuple[Step, Situation]]
) -> Revisions:
    """Return the newest revision with the certified pod templates. A failed upgrade may have served for weeks."""
    templates = [(step.target, get_restored_template(plan, step, situation)) for step, situation in workloads]
    discarded = [current]
    for number in [n for n in await helm.list_revisions() if n < current.revision][:_MAX_DISCARDED_REVISIONS]:
        record = await read_record(helm, number)
        for step, situation in workloads if len(discarded) == 1 else ():
            _require_rollout(current, record, step, situation)
        if all(is_rendered_as(record.find_template(target), template) for target, template in templates):
            return Revisions(record, discarded)
        discarded.append(record)
    names = " and ".join(target.short_ref for target, _ in templates)
    raise Refusal("NoSuchRevision", f"no earlier revision has the planned pod template of {names}")


async def find_undo(helm: Helm, current: Record, plan: Plan) -> Revisions:
    """Return the revision that the plan's rollback replaced."""
    if current.is_rollback and current.revision > 1:
        replaced = await read_record(helm, current.revision - 1)
        if replaced.updated is not None and replaced.updated <= plan.issued_at + _MAX_CLOCK_SKEW:
            return Revisions(replaced, [current])
    raise Refusal("ReleaseChanged", "it was changed again after the rollback")


def get_restored_template(plan: Plan, step: Step, situation: Situation) -> Object:
    """Return the pod template that the quorum voted for. Raises ``Refusal`` if the workload has changed since."""
    confirm_step(plan, step, situation, Bounds())
    restored = find_restored_revision(step, situation)
    return restored.template if restored else {}


def _require_rollout(current: Record, previous: Record, step: Step, situation: Situation) -> None:
    rendered, live = current.find_template(step.target), fields.mapping(situation.target, "spec", "template")
    annotations = {"metadata": {"annotations": fields.mapping(rendered, "metadata", "annotations")}}
    if not rendered or rendered == previous.find_template(step.target) or not is_rendered_as(annotations, live):
        problem = (
            f"it was upgraded again: revision {current.revision} did not make the rollout of {step.target.short_ref}"
        )
        raise Refusal("ReleaseChanged", problem)
