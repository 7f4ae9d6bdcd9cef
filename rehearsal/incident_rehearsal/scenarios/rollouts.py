"""Releases that go wrong, and one that only seems to."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from functools import partial
from typing import Any

from incident_commander.api.causes import Cause
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.kinds import CONFIG_MAP, DEPLOYMENT, INCIDENT, NAMESPACE, POD
from incident_commander.api.plan import ActionName
from incident_rehearsal.behaviour import MIB, Behaviour, Context, Exit
from incident_rehearsal.objects import dig, name_of, uid_of
from incident_rehearsal.scenarios.scenario import Scenario, Service, Stage, Truth
from incident_rehearsal.store import WatchEvent
from incident_rehearsal.world import World

_ROLLBACK = frozenset({ActionName.ROLLBACK_ROLLOUT})


def _server(context: Context) -> Behaviour:
    lines = (f"starting {context.container} {context.tag}", "listening on :8080")
    return Behaviour(memory_bytes=80 * MIB, start_lines=lines, chatter="GET /healthz 200")


def _bad_image(world: World) -> Stage:
    service = Service.drawn(world, _server)
    service.deploy()
    after = world.rng.uniform(360, 720)
    missing = f"{service.tags[1]}-rc{world.rng.randint(1, 9)}"
    world.clock.after(after, lambda: service.roll_out(tag=missing, change=f"release {missing}"))
    return service.stage(after, f"{service.name} was rolled out with image tag {missing}, which was never pushed")


BAD_IMAGE = Scenario(
    "bad-image",
    "A release names an image tag that does not exist",
    Truth(Cause.IMAGE_NOT_FOUND, frozenset({Outcome.REMEDIATED}), _ROLLBACK),
    _bad_image,
)


def _crashing_release(world: World) -> Stage:
    seconds = world.rng.uniform(0.4, 1.4)
    variable = world.rng.choice(("PRICING_MODE", "TAX_TABLE", "CURRENCY_MAP"))

    def program(context: Context) -> Behaviour:
        if context.tag != service.tags[1]:
            return _server(context)
        trace = (
            "Traceback (most recent call last):",
            f'  File "/app/{service.name}/settings.py", line {40 + len(variable)}, in load',
            f"KeyError: '{variable}'",
        )
        return Behaviour(
            memory_bytes=40 * MIB,
            start_lines=(f"starting {context.container} {context.tag}",),
            exit_after=seconds,
            exit=Exit(1, trace),
        )

    service = Service.drawn(world, program)
    service.deploy()
    after = world.rng.uniform(360, 720)
    world.clock.after(after, lambda: service.roll_out(tag=service.tags[1], change=f"release {service.tags[1]}"))
    return service.stage(after, f"{service.name} {service.tags[1]} exits at the start: it expects {variable}")


CRASHING_RELEASE = Scenario(
    "crashing-release",
    "A release crashes at the start",
    Truth(Cause.CRASH_AFTER_ROLLOUT, frozenset({Outcome.REMEDIATED}), _ROLLBACK),
    _crashing_release,
)


def _unfit_release(name: str, title: str, cause: Cause, why: str, **changed: Mapping[str, Any]) -> Scenario:
    """A release whose program is well and that the cluster does not let run, in either way of rolling out."""

    def prepare(world: World) -> Stage:
        service = Service.drawn(world, _server, strategy=world.rng.choice(("RollingUpdate", "Recreate")))
        enforced = {"pod-security.kubernetes.io/enforce": "baseline"}
        world.label(NAMESPACE, None, service.namespace, enforced)
        world.set_config(service.namespace, "settings", {"currency": "EUR"})
        service.deploy()
        after = world.rng.uniform(660, 900)
        tag = service.tags[1]
        world.clock.after(after, lambda: service.roll_out(tag=tag, change=f"release {tag}", **changed))
        return service.stage(after, f"{service.name} {tag} {why}")

    return Scenario(name, title, Truth(cause, frozenset({Outcome.REMEDIATED}), _ROLLBACK), prepare)


UNFIT_RELEASES = (
    _unfit_release(
        "release-refused",
        "A release asks for rights that Pod Security forbids",
        Cause.POD_SECURITY_REFUSED,
        "wants to be privileged, which its namespace does not allow",
        container={"securityContext": {"privileged": True}},
    ),
    _unfit_release(
        "release-without-account",
        "A release names a ServiceAccount that nobody made",
        Cause.SERVICE_ACCOUNT_MISSING,
        "names a ServiceAccount that does not exist",
        pod={"serviceAccountName": "reporting"},
    ),
    _unfit_release(
        "release-too-large",
        "A release requests more than any node has",
        Cause.UNSCHEDULABLE_RESOURCES,
        "requests 64 cores, and no node has as many",
        container={"resources": {"requests": {"cpu": "64"}}},
    ),
    _unfit_release(
        "release-without-key",
        "A release reads a key that its ConfigMap does not have",
        Cause.CONFIG_MISSING,
        "reads a key of a ConfigMap that nobody added",
        container={
            "env": [{"name": "REGION", "valueFrom": {"configMapKeyRef": {"name": "settings", "key": "region"}}}]
        },
    ),
)


def _broken_edit(world: World, *, applied: bool = True) -> Stage:
    """Nobody releases anything; somebody edits a ConfigMap, and a pod that starts later cannot read it."""

    def program(context: Context) -> Behaviour:
        if context.env.get("CURRENCY") in (None, "EUR"):
            return _server(context)
        trace = ("Traceback (most recent call last):", f'  File "/app/{service.name}/prices.py", line 12, in table')
        last = (*trace, f"ValueError: no table for {context.env['CURRENCY']}")
        return Behaviour(memory_bytes=40 * MIB, start_lines=("starting",), exit_after=0.8, exit=Exit(1, last))

    service = Service.drawn(world, program, config="settings")
    settings = {"CURRENCY": "EUR", "REGION": "west"}
    make = world.kubectl_apply if applied else world.apply
    make(CONFIG_MAP, service.namespace, {"metadata": {"name": "settings"}, "data": settings})
    service.deploy()
    after = world.rng.uniform(660, 900)

    def edit() -> None:
        world.set_config(service.namespace, "settings", {**settings, "CURRENCY": "EURO"})
        # A node is replaced, or an autoscaler moves on: pods start anew.
        for pod in list(world.api.store.scan(POD, service.namespace)):
            world.api.delete(POD, service.namespace, name_of(pod))

    world.clock.after(after, edit)
    return service.stage(after, f"{service.name} cannot start since somebody wrote EURO for EUR into its ConfigMap")


BROKEN_EDIT = Scenario(
    "broken-edit",
    "An edit breaks the ConfigMap that pods read when they start",
    Truth(
        Cause.CONFIGURATION_CHANGED,
        frozenset({Outcome.REMEDIATED}),
        frozenset({ActionName.REVERT_CHANGE, ActionName.RESTART_ROLLOUT}),
    ),
    _broken_edit,
)
REMEMBERED_EDIT = replace(
    BROKEN_EDIT,
    name="remembered-edit",
    title="An edit breaks a ConfigMap, and only the journals of changes know what it held",
    prepare=partial(_broken_edit, applied=False),
)


def _stale_configuration(world: World) -> Stage:
    """A login is changed, in its store and in the ConfigMap; nobody restarts the pods, which have read the old one."""
    state = {"login": "orders-1"}
    read: dict[str, str] = {}

    def program(context: Context) -> Behaviour:
        mine = read.setdefault(uid_of(context.pod), context.env.get("DB_LOGIN", ""))
        if mine == state["login"]:
            return _server(context)
        refused = f'FATAL: password authentication failed for user "{mine}"'
        return Behaviour(memory_bytes=80 * MIB, chatter=refused, chatter_seconds=5.0, answering=lambda: False)

    service = Service.drawn(world, program, config="settings")
    world.set_config(service.namespace, "settings", {"DB_LOGIN": "orders-1"})
    service.deploy()
    after = world.rng.uniform(660, 900)

    def change() -> None:
        state["login"] = "orders-2"
        world.set_config(service.namespace, "settings", {"DB_LOGIN": "orders-2"})
        world.kubelet.reconsider(service.repository)

    world.clock.after(after, change)
    return service.stage(after, f"{service.name} runs on with a login that was changed since it started")


STALE_CONFIGURATION = Scenario(
    "stale-configuration",
    "Pods run on with a login that was changed since",
    Truth(
        Cause.DATABASE_CREDENTIALS_INVALID,
        frozenset({Outcome.REMEDIATED}),
        frozenset({ActionName.RESTART_ROLLOUT}),
    ),
    _stale_configuration,
)


def _unhelpful_fix(world: World) -> Stage:
    """The release and a change of the shared configuration come together; only the latter is at fault."""

    def program(context: Context) -> Behaviour:
        if context.env.get("SCHEMA_VERSION") == "1":
            return _server(context)
        trace = ("Traceback (most recent call last):", f'  File "/app/{service.name}/store.py", line 88, in open')
        return Behaviour(
            memory_bytes=40 * MIB,
            start_lines=(f"starting {context.container} {context.tag}",),
            exit_after=1.2,
            exit=Exit(1, (*trace, "AssertionError: unexpected record layout")),
        )

    service = Service.drawn(world, program, strategy="Recreate", config="shared-settings")
    world.set_config(service.namespace, "shared-settings", {"SCHEMA_VERSION": "1"})
    service.deploy()
    after = world.rng.uniform(360, 720)

    def release() -> None:
        world.set_config(service.namespace, "shared-settings", {"SCHEMA_VERSION": "2"})
        service.roll_out(tag=service.tags[1], change=f"release {service.tags[1]}")

    world.clock.after(after, release)
    return service.stage(
        after,
        f"{service.name} {service.tags[1]} crashes since its rollout, but the shared settings are at fault: the old "
        "release cannot start with them either",
    )


UNHELPFUL_FIX = Scenario(
    "unhelpful-fix",
    "A crash after a release that a rollback does not fix",
    Truth(Cause.CRASH_AFTER_ROLLOUT, frozenset({Outcome.ESCALATED, Outcome.ROLLED_BACK})),
    _unhelpful_fix,
)


def target_deleted(phase: Phase) -> Scenario:
    """The crashing release, whose Deployment somebody deletes as soon as its Incident is in ``phase``."""

    def prepare(world: World) -> Stage:
        stage = _crashing_release(world)

        def delete() -> None:
            if stage.workload() is not None:
                world.api.delete(DEPLOYMENT, stage.namespace, stage.name)

        def notice(event: WatchEvent) -> None:
            if event.kind == INCIDENT and dig(event.object, "status", "phase") == phase:
                world.clock.after(0.0, delete)

        world.api.store.watch(notice)
        return stage

    return Scenario(
        f"target-deleted-while-{phase.lower()}",
        f"The workload is deleted while its Incident is {phase}",
        Truth(None, frozenset({Outcome.INCONCLUSIVE, Outcome.ESCALATED}), _ROLLBACK),
        prepare,
    )
