"""RevertAsApprover: the approver reverts a recorded change that the executor may not write."""

import re
from urllib.parse import quote, unquote

from incident_commander._fixes.actions.action import Action, Parameters, StepRequest
from incident_commander._fixes.actions.restore.preview import Preview
from incident_commander._fixes.actions.restore.table import ChangeType, Method, Reverter, find_reverter, get_rules
from incident_commander._fixes.actions.steps import build_step, check
from incident_commander.api.delegation import MAX_CHANGE_IDS, Delegation, RecordedRevert
from incident_commander.api.jobs import TEMPLATE_TARGET_KINDS
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Risk, Step, Undo, Verb
from incident_commander.errors import Refusal

CHANGE = "change"
_ID = "[0-9a-f]{12}"
_ENTRY = re.compile(
    r"(?P<type>Edited|Created|Deleted)/(?P<group>[a-z0-9.-]*)/(?P<version>[a-z0-9]+)/(?P<plural>[a-z0-9-]+)"
    r"/(?P<kind>[A-Za-z0-9]+)/(?P<namespace>[a-z0-9-]*)/(?P<name>[\w.~%-]+)"
    rf"/(?P<ids>{_ID}(?:\+{_ID}){{0,{MAX_CHANGE_IDS - 1}}})"
)


def format_change(preview: Preview) -> str:
    """Return the value of the parameter ``change`` for one object's entries."""
    version = preview.entries[0].version
    kind, ids = version.kind, "+".join(entry.id for entry in preview.entries)
    address = (kind.group, kind.version, kind.plural, kind.kind, version.namespace or "", quote(version.name, safe=""))
    return "/".join((preview.span.change_type, *address, ids))


def parse_change(text: str) -> RecordedRevert:
    """Parse the result of ``format_change``, or raise ``ValueError``."""
    if (match := _ENTRY.fullmatch(text)) is None:
        raise ValueError("only the planner sets it, in a step with actOn: Change")
    ref = TargetRef(
        api_version=f"{match['group']}/{match['version']}".removeprefix("/"),
        kind=match["kind"],
        namespace=match["namespace"] or None,
        name=unquote(match["name"]),
    )
    ids = match["ids"].split("+")
    return RecordedRevert(object=ref, plural=match["plural"], change_type=match["type"], changes=ids)


def describe_hazard(revert: RecordedRevert) -> str:
    """Return what the write can break, as far as the object's kind shows it."""
    rules = get_rules(revert.object.kind)
    methods = {ChangeType.CREATED: rules.removal, ChangeType.DELETED: Method.CREATE}
    return rules.hazards.get(methods.get(ChangeType(revert.change_type), Method.PATCH), "")


class RevertAsApprover(Action):
    """The approver reverts a change to a shared object, RBAC or a custom resource, or the deletion of a workload.

    `kubectl incident approve` computes the write from the change journals and makes it with the approver's
    credentials. The step acts on the failing workload, whose policy and guards apply, and it stores only the IDs of
    the changes. It always needs approval, and only `kubectl incident undo` undoes it.

    Use it in a step with ``actOn: Change``. The planner adds the parameter ``change`` for each object.
    """

    name = ActionName.REVERT_AS_APPROVER
    takes = Parameters(optional=(CHANGE,), parsers={CHANGE: parse_change})
    kinds = frozenset({*TEMPLATE_TARGET_KINDS, "CronJob", "Job", "Ingress", "HTTPRoute"})
    accepts_deleted = True

    def step(self, request: StepRequest) -> Step:
        """Build the step. Refuse a change that no user can revert."""
        check(request)
        if CHANGE not in request.parameters:
            raise Refusal("MissingParameter", f"{self.name} needs a step with actOn: Change")
        revert = parse_change(request.parameters[CHANGE])
        ref = revert.object
        if find_reverter(ref.kind, ref.namespace, ChangeType(revert.change_type)) is Reverter.NOBODY:
            raise Refusal("KindNotSupported", f"{revert.description} cannot be reverted from the change journals")
        return build_step(
            request,
            Verb.DELEGATE,
            delegation=Delegation(revert=revert),
            undo=Undo(possible=True),
            risk=Risk.MEDIUM if ref.namespace == request.situation.target["metadata"].get("namespace") else Risk.HIGH,
            summary=f"revert {revert.description} with the approver's credentials",
        )
