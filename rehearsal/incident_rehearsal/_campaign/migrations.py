"""Releases that migrate data. From then on, a process of any earlier image that starts fails every request."""

import random
from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial

from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_rehearsal._campaign.manifests import get_container
from incident_rehearsal._campaign.site import Site
from incident_rehearsal._campaign.steps import NEXT_TAG, Behave, Step
from incident_rehearsal._campaign.workload import Effect, Migration, Workload
from incident_rehearsal._simulator.behaviour import Context
from incident_rehearsal._simulator.noise import name_application
from incident_rehearsal._simulator.objects import uid_of

_LOG_LINES = (
    "INFO store: migrating table orders to layout 12",
    "INFO schema is at version 41, moving it to 42",
    'level=info msg="upgrading stored data" from=7 to=8',
    "== 20260104 SplitCustomerName: migrated (0.8121s) ==",
)
_OLD_CODE = {"error_ratio": 1.0, "periodic_log": 'ERROR column "name" does not exist', "periodic_log_seconds": 10.0}
_HOOK = {"helm.sh/hook": "pre-upgrade", "helm.sh/hook-delete-policy": "hook-succeeded"}
_HOOK_SECONDS = 20.0


@dataclass(frozen=True)
class MigrateAtStart(Step):
    """Let the next release's first process migrate. If it logs a line about that, the application has a busy log."""

    is_logged: bool = True

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Install the behaviour. The migration happens only if that release starts."""
        workload = roles[self.on]
        first: list[tuple[str, int]] = []
        line = _draw_log_line(site) if self.is_logged else ""

        def applies(context: Context) -> bool:
            process = uid_of(context.pod), context.restarts
            if context.tag == NEXT_TAG and not first:
                first.append(process)
                _migrate(site, workload, line, is_part_of_release=True)
            return process in first

        application = name_application(get_container(workload.original)["image"])
        if line:
            site.world.kubelet.busy_applications.add((workload.spec.namespace, application))
        workload.effects.append(Effect({"start_lines": (line,)} if line else {}, applies))


@dataclass(frozen=True)
class MigrateInJob(Step):
    """Run a Job of the next release's image that migrates. Helm deletes it afterwards if it ``is_hook``."""

    is_hook: bool = False

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Create the Job. One that is not a hook runs only if that release is deployed and has not migrated."""
        workload, api = roles[self.on], site.world.api
        container, namespace = get_container(workload.read()), workload.spec.namespace
        image = f"{container['image'].rpartition(':')[0]}:{NEXT_TAG}"
        if not self.is_hook and (workload.migrations or container["image"] != image):
            return
        name = f"{workload.spec.name}-{'prepare' if self.is_hook else 'task'}"
        settings: Object = {key: container[key] for key in ("env", "envFrom") if key in container}
        task: Object = {"name": "task", "image": image, "command": ["/app/manage", "apply"], **settings}
        job = kinds.JOB.body(
            metadata={"name": name, "annotations": _HOOK if self.is_hook else {}},
            spec={"template": {"spec": {"restartPolicy": "Never", "containers": [task]}}},
        )
        line = _draw_log_line(site)
        site.job_logs[namespace, name] = (line,)
        api.create(kinds.JOB, namespace, job, manager="helm" if self.is_hook else "kubectl-create")
        _migrate(site, workload, line, is_part_of_release=self.is_hook)
        if self.is_hook:
            site.world.clock.after(_HOOK_SECONDS, partial(api.delete, kinds.JOB, namespace, name))


def _draw_log_line(site: Site) -> str:
    return random.Random(f"migration/{site.world.seed}").choice(_LOG_LINES)


def _migrate(site: Site, workload: Workload, line: str, *, is_part_of_release: bool) -> None:
    image = get_container(workload.original)["image"]
    workload.migrations.append(Migration(site.world.clock.elapsed(), image, is_part_of_release, "migrat" in line))
    Behave(_OLD_CODE, tag=image.rpartition(":")[2], scope="starting").apply(site, {"": workload})
