"""Scenarios about bad releases and configuration changes."""

from collections.abc import Mapping
from dataclasses import replace
from functools import partial
from typing import Any

from incident_commander.api.causes import Cause
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.kinds import CONFIG_MAP, DEPLOYMENT, INCIDENT, NAMESPACE, POD
from incident_commander.api.plan import ActionName
from incident_rehearsal._simulator.behaviour import MIB, Behaviour, Context, Exit
from incident_rehearsal._simulator.objects import dig, name_of, uid_of
from incident_rehearsal._simulator.scenarios.scenario import Scenario, Service, Stage, Truth
from incident_rehearsal._simulator.store import WatchEvent
from incident_rehearsal._simulator.world import World

_ROLLBACK = frozenset({ActionName.ROLLBACK_ROLLOUT})


def _run_healthy_server(context: Context) -> Behaviour:
    lines = (f"starting {context.container} {context.tag}", "listening on :8080")
    return Behaviour(memory_bytes=80 * MIB, start_lines=lines, periodic_log="GET /healthz 200")


def _prepare_bad_image(world: World) -> Stage:
    service = Service.generate(world, _run_healthy_server)
    service.deploy()
    after = world.rng.uniform(360, 720)
    missing = f"{service.tags[1]}-rc{world.rng.randint(1, 9)}"
    world.clock.after(after, lambda: service.roll_out(tag=missing, change=f"release {missing}"))
    return service.stage(after, f"{service.name} was rolled out with image tag {missing}, which was never pushed")


BAD_IMAGE = Scenario(
    "bad-image",
    "A release names an image tag that does not exist",
    Truth(Cause.IMAGE_NOT_FOUND, frozenset({Outcome.REMEDIATED}), _ROLLBACK),
    _prepare_bad_image,
)


def _prepare_crashing_release(world: World) -> Stage:
    seconds = world.rng.uniform(0.4, 1.4)
    variable = world.rng.choice(("PRICING_MODE", "TAX_TABLE", "CURRENCY_MAP"))

    def program(context: Context) -> Behaviour:
        if context.tag != service.tags[1]:
            return _run_healthy_server(context)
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

    service = Service.generate(world, program)
    service.deploy()
    after = world.rng.uniform(360, 720)
    world.clock.after(after, lambda: service.roll_out(tag=service.tags[1], change=f"release {service.tags[1]}"))
    return service.stage(after, f"{service.name} {service.tags[1]} exits at startup: it expects {variable}")


CRASHING_RELEASE = Scenario(
    "crashing-release",
    "A release crashes at startup",
    Truth(Cause.CRASH_AFTER_ROLLOUT, frozenset({Outcome.REMEDIATED}), _ROLLBACK),
    _prepare_crashing_release,
)


def _build_unrunnable_release(
    name: str, title: str, cause: Cause, reason: str, **changed: Mapping[str, Any]
) -> Scenario:
    """Build a scenario in which the cluster cannot run a release's pods. The seed selects the rollout strategy."""

    def prepare(world: World) -> Stage:
        service = Service.generate(world, _run_healthy_server, strategy=world.rng.choice(("RollingUpdate", "Recreate")))
        enforced = {"pod-security.kubernetes.io/enforce": "baseline"}
        world.label(NAMESPACE, None, service.namespace, enforced)
        world.set_config(service.namespace, "settings", {"currency": "EUR"})
        service.deploy()
        after = world.rng.uniform(660, 900)
        tag = service.tags[1]
        world.clock.after(after, lambda: service.roll_out(tag=tag, change=f"release {tag}", **changed))
        return service.stage(after, f"{service.name} {tag} {reason}")

    return Scenario(name, title, Truth(cause, frozenset({Outcome.REMEDIATED}), _ROLLBACK), prepare)


UNFIT_RELEASES = (
    _build_unrunnable_release(
        "release-refused",
        "A release requests privileges that Pod Security forbids",
        Cause.POD_SECURITY_REFUSED,
        "has a privileged container, which its namespace does not allow",
        container={"securityContext": {"privileged": True}},
    ),
    _build_unrunnable_release(
        "release-without-account",
        "A release refers to a missing ServiceAccount",
        Cause.SERVICE_ACCOUNT_MISSING,
        "names a ServiceAccount that does not exist",
        pod={"serviceAccountName": "reporting"},
    ),
    _build_unrunnable_release(
        "release-too-large",
        "A release requests more than any node has",
        Cause.UNSCHEDULABLE_RESOURCES,
        "requests 64 cores, more than any node has",
        container={"resources": {"requests": {"cpu": "64"}}},
    ),
    _build_unrunnable_release(
        "release-without-key",
        "A release reads a key that its ConfigMap does not have",
        Cause.CONFIG_MISSING,
        "refers to a missing ConfigMap key",
        container={
            "env": [{"name": "REGION", "valueFrom": {"configMapKeyRef": {"name": "settings", "key": "region"}}}]
        },
    ),
)


def _prepare_broken_edit(world: World, *, applied: bool = True) -> Stage:
    """Set up a ConfigMap edit, without a rollout, that crashes every pod that starts afterwards.

    With ``applied``, the last-applied-configuration annotation still holds the previous content.
    """

    def program(context: Context) -> Behaviour:
        if context.env.get("CURRENCY") in (None, "EUR"):
            return _run_healthy_server(context)
        trace = ("Traceback (most recent call last):", f'  File "/app/{service.name}/prices.py", line 12, in table')
        last = (*trace, f"ValueError: no table for {context.env['CURRENCY']}")
        return Behaviour(memory_bytes=40 * MIB, start_lines=("starting",), exit_after=0.8, exit=Exit(1, last))

    service = Service.generate(world, program, config="settings")
    settings = {"CURRENCY": "EUR", "REGION": "west"}
    make = world.kubectl_apply if applied else world.apply
    make(CONFIG_MAP, service.namespace, {"metadata": {"name": "settings"}, "data": settings})
    service.deploy()
    after = world.rng.uniform(660, 900)

    def edit() -> None:
        world.set_config(service.namespace, "settings", {**settings, "CURRENCY": "EURO"})
        # Recreate the pods, as a node replacement or an autoscaler would.
        for pod in list(world.api.store.scan(POD, service.namespace)):
            world.api.delete(POD, service.namespace, name_of(pod))

    world.clock.after(after, edit)
    return service.stage(after, f"{service.name} cannot start since EUR was changed to EURO in its ConfigMap")


BROKEN_EDIT = Scenario(
    "broken-edit",
    "An edit breaks the ConfigMap that pods read when they start",
    Truth(
        Cause.CONFIGURATION_CHANGED,
        frozenset({Outcome.REMEDIATED}),
        frozenset({ActionName.REVERT_CHANGE, ActionName.RESTART_ROLLOUT}),
    ),
    _prepare_broken_edit,
)
REMEMBERED_EDIT = replace(
    BROKEN_EDIT,
    name="remembered-edit",
    title="An edit breaks a ConfigMap whose previous content is only in the change journals",
    prepare=partial(_prepare_broken_edit, applied=False),
)


def _prepare_stale_configuration(world: World) -> Stage:
    """Set up credentials that are rotated in the database and the ConfigMap without restarting the pods."""
    state = {"login": "orders-1"}
    login_by_pod: dict[str, str] = {}

    def program(context: Context) -> Behaviour:
        """Fail probes once the login that the pod read at startup is no longer the database's."""
        login = login_by_pod.setdefault(uid_of(context.pod), context.env.get("DB_LOGIN", ""))
        if login == state["login"]:
            return _run_healthy_server(context)
        error = f'FATAL: password authentication failed for user "{login}"'
        return Behaviour(
            memory_bytes=80 * MIB, periodic_log=error, periodic_log_seconds=5.0, accepts_probes=lambda: False
        )

    service = Service.generate(world, program, config="settings")
    world.set_config(service.namespace, "settings", {"DB_LOGIN": "orders-1"})
    service.deploy()
    after = world.rng.uniform(660, 900)

    def change() -> None:
        """Rotate the login in the database and the ConfigMap, while running pods keep the old one."""
        state["login"] = "orders-2"
        world.set_config(service.namespace, "settings", {"DB_LOGIN": "orders-2"})
        world.kubelet.reconsider(service.repository)

    world.clock.after(after, change)
    return service.stage(after, f"{service.name} still uses credentials that were rotated after it started")


STALE_CONFIGURATION = Scenario(
    "stale-configuration",
    "Pods still use credentials that have been rotated",
    Truth(
        Cause.DATABASE_CREDENTIALS_INVALID,
        frozenset({Outcome.REMEDIATED}),
        frozenset({ActionName.RESTART_ROLLOUT}),
    ),
    _prepare_stale_configuration,
)


def _prepare_unhelpful_fix(world: World) -> Stage:
    """Set up a harmless release that coincides with a breaking change to settings outside the cluster."""
    shared_settings = {"SCHEMA_VERSION": "1"}

    def program(context: Context) -> Behaviour:
        if shared_settings["SCHEMA_VERSION"] == "1":
            return _run_healthy_server(context)
        trace = ("Traceback (most recent call last):", f'  File "/app/{service.name}/store.py", line 88, in open')
        return Behaviour(
            memory_bytes=40 * MIB,
            start_lines=(f"starting {context.container} {context.tag}",),
            exit_after=1.2,
            exit=Exit(1, (*trace, "AssertionError: unexpected record layout")),
        )

    service = Service.generate(world, program, strategy="Recreate")
    service.deploy()
    after = world.rng.uniform(360, 720)

    def release() -> None:
        shared_settings["SCHEMA_VERSION"] = "2"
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
    _prepare_unhelpful_fix,
)


def target_deleted(phase: Phase) -> Scenario:
    """Build a crashing-release scenario whose Deployment is deleted when the Incident reaches ``phase``."""

    def prepare(world: World) -> Stage:
        stage = _prepare_crashing_release(world)

        def delete() -> None:
            if stage.workload() is not None:
                world.api.delete(DEPLOYMENT, stage.namespace, stage.name)

        def notice(event: WatchEvent) -> None:
            """Schedule the Deployment's deletion once the Incident is in the phase."""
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
