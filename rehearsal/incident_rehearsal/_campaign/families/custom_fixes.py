"""A backlog in a service with Ready pods, which only the team's own Job template or custom resource clears."""

import json
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from functools import partial

from incident_commander._core.ports import Object, PatchType
from incident_commander._fixes.planning.custom_fixes import pin_runbook
from incident_commander.api import kinds
from incident_commander.api.custom_fields import NO_CUSTOM_FIELDS, CustomFields, parse_custom_fields
from incident_commander.api.incident import Phase
from incident_commander.api.names import ANNOTATION_OFFER
from incident_commander.api.plan import ActionName
from incident_commander.api.runbook import Runbook
from incident_rehearsal._campaign.families.family import Family
from incident_rehearsal._campaign.manifests import get_container
from incident_rehearsal._campaign.site import TICK_SECONDS, Site
from incident_rehearsal._campaign.steps import Step
from incident_rehearsal._campaign.workload import Effect, Workload
from incident_rehearsal._simulator.behaviour import Behaviour, Context, Exit, Image
from incident_rehearsal._simulator.objects import dig, find_condition, name_of
from incident_rehearsal._simulator.prometheus.rules import Rule
from incident_rehearsal._simulator.store import WatchEvent

_QUEUE = kinds.Kind("messaging.example.com", "v1", "queues", "Queue")
_RUNBOOK, _ALERT, _METRIC, _FIELD = "clear-backlog", "QueueBacklog", "queue_backlog", "/spec/consumers"
_JOB, _SET = ActionName.RUN_JOB, ActionName.SET_FIELD
_CONSUMERS, _MAX_CONSUMERS = 2, 5
_MAX_BACKLOG = 900.0
_IMAGE = "registry.example/queue-tools"


@dataclass(frozen=True)
class Backlog(Step):
    """Slow the service down until more consumers run, and install the team's alert, Runbook and offer."""

    action: ActionName
    consumers: int = 4
    """The value of the alert's label, which the Runbook passes to the fix."""
    helps: bool = True
    edit: Object | None = None
    """A merge patch that the owner applies to the offered object while a plan awaits approval."""
    job_seconds: float = 5.0
    drain_seconds: float = TICK_SECONDS
    """The time in which more consumers clear the backlog. Without them, it returns at once."""
    is_automatic: bool = False
    """Whether the policies list the Runbook in ``spec.autoRunbooks``."""

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Create the offered object and start the symptom."""
        world, workload = site.world, roles[self.on]
        namespace, name = workload.spec.namespace, f"{workload.spec.name}-backlog"
        kind = kinds.CRON_JOB if self.action is _JOB else _QUEUE
        body = _build_template(workload) if self.action is _JOB else _build_queue(_MAX_CONSUMERS)
        body["metadata"]["name"] = name
        if self.action is _JOB:
            body["spec"]["jobTemplate"]["spec"]["activeDeadlineSeconds"] = int(self.job_seconds) + 295
        world.apply(kind, namespace, kind.body(**body))
        if not world.api.store.get(kinds.RUNBOOK, None, _RUNBOOK):
            self._install_runbook(site, name)
        workload.parts = {**workload.parts, kind.kind: name}
        backlog = _MAX_BACKLOG

        def consume() -> None:
            nonlocal backlog
            is_draining = self.helps and _has_more_consumers(site, namespace, name)
            backlog = (
                max(0.0, backlog - _MAX_BACKLOG * TICK_SECONDS / self.drain_seconds) if is_draining else _MAX_BACKLOG
            )

        def build_delay(fraction: float) -> Effect:
            return Effect({"delay_seconds": 0.8 * fraction}, lambda _: backlog >= fraction * _MAX_BACKLOG)

        labels = {"namespace": namespace, "deployment": workload.spec.name, "consumers": str(self.consumers)}
        workload.effects.extend(map(build_delay, (0.125, 0.25, 0.5, 1.0)))
        world.clock.every(TICK_SECONDS, consume)
        world.prometheus.exporters[f"{namespace}/{name}"] = lambda: [(_METRIC, labels, backlog)]

        def edit() -> None:
            world.api.patch(kind, namespace, name, self.edit or {}, PatchType.MERGE)

        if self.edit:
            world.api.store.watch(partial(_await_approval_request, site, edit))

    def _install_runbook(self, site: Site, name: str) -> None:
        """Install the Runbook, its alert and its Job's image, which all teams share."""

        def run(context: Context) -> Behaviour:
            is_fix = context.pod["spec"]["containers"][0]["command"] == ["add-consumers"]
            return Behaviour(cpu_cores=0.001, exit_after=self.job_seconds if is_fix else 5.0, exit=Exit(0))

        world = site.world
        runbook = Runbook.model_validate(world.apply(kinds.RUNBOOK, None, _build_runbook(self.action, name)))
        world.registry.publish(Image(_IMAGE, frozenset({"1", "2"}), run))
        world.prometheus.add_rules([Rule(_ALERT, f"{_METRIC} > 100", 30)])
        for policy in list(world.api.store.scan(kinds.REMEDIATION_POLICY)) if self.is_automatic else ():
            spec = policy["spec"] | {"autoRunbooks": [pin_runbook(runbook)]}
            world.edit(kinds.REMEDIATION_POLICY, None, name_of(policy), spec=spec)


def list_custom_fields(families: Iterable[Family]) -> CustomFields:
    """Return the chart value ``customResourceFields`` that the families need."""
    if any(isinstance(step, Backlog) for family in families for step in family.steps):
        return parse_custom_fields(json.dumps({_QUEUE.resource: {"fields": [_FIELD]}}))
    return NO_CUSTOM_FIELDS


def _has_more_consumers(site: Site, namespace: str, name: str) -> bool:
    store = site.world.api.store
    if queue := store.get(_QUEUE, namespace, name):
        return bool(queue["spec"]["consumers"] > _CONSUMERS)
    jobs = (job for job in store.scan(kinds.JOB, namespace) if find_condition(job, "Complete"))
    commands = [get_container(job).get("command") for job in jobs]
    return commands.count(["add-consumers"]) > commands.count(["remove-consumers"])


def _await_approval_request(site: Site, edit: Callable[[], None], event: WatchEvent) -> None:
    if dig(event.object, "status", "phase") == Phase.AWAITING_APPROVAL != dig(event.old, "status", "phase"):
        site.world.clock.after(15, edit)


def _build_offer(parameter: str, maximum: int, **extra: object) -> Object:
    offer = {"runbook": _RUNBOOK, "alerts": [_ALERT], "parameters": {parameter: {"minimum": 1, "maximum": maximum}}}
    return {"annotations": {ANNOTATION_OFFER: json.dumps(offer | extra)}}


def _build_queue(maximum: int) -> Object:
    return {"metadata": _build_offer(_FIELD, maximum), "spec": {"consumers": _CONSUMERS}}


def _build_template(workload: Workload) -> Object:
    target = f"{workload.spec.kind}/{workload.spec.name}"
    metadata = _build_offer("CONSUMERS", _MAX_CONSUMERS, target=target, check=["ping"], undo=["remove-consumers"])
    return {"metadata": metadata, "spec": {"suspend": True, "schedule": "0 0 1 1 *", **_build_job_template("1")}}


def _build_job_template(tag: str) -> Object:
    container = {"name": "fix", "image": f"{_IMAGE}:{tag}", "command": ["add-consumers"]}
    return {"jobTemplate": {"spec": {"template": {"spec": {"restartPolicy": "OnFailure", "containers": [container]}}}}}


def _build_runbook(action: ActionName, name: str) -> Object:
    value = "${alert.labels.consumers}"
    step: Object = {"name": "fix", "action": action.value}
    if action is _JOB:
        step["parameters"] = {"template": name, "CONSUMERS": value}
    else:
        step["resource"] = {"apiVersion": _QUEUE.api_version, "kind": _QUEUE.kind, "name": name}
        step["parameters"] = {"field": _FIELD, "type": "Integer", "value": value}
    match = {"alerts": [_ALERT], "promql": [{"name": "backlog", "query": _METRIC, "operator": ">", "threshold": "100"}]}
    return kinds.RUNBOOK.body(metadata={"name": _RUNBOOK}, spec={"match": match, "steps": [step]})


_family = partial(Family, deliberate=True, weight=0)

FAMILIES = (
    _family("custom-job", (Backlog(_JOB),), fixes=(_JOB,)),
    _family("custom-field", (Backlog(_SET),), fixes=(_SET,)),
    _family("ineffective-custom-job", (Backlog(_JOB, helps=False),), mitigations=(_JOB,)),
    _family("ineffective-custom-field", (Backlog(_SET, helps=False),), mitigations=(_SET,)),
    _family("edited-custom-job", (Backlog(_JOB, edit={"spec": _build_job_template("2")}),), fixes=(_JOB,)),
    _family("withdrawn-custom-field", (Backlog(_SET, edit=_build_queue(_CONSUMERS)),)),
    _family("unoffered-custom-job", (Backlog(_JOB, consumers=_MAX_CONSUMERS + 1),)),
)
