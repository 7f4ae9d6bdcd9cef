"""Recognise data migration containers by name, image and command."""

import re

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods

_MIGRATES = re.compile(
    r"migrat|flyway|liquibase|alembic|sqitch|dbmate|(?:db|schema)[ _-](?:upgrade|update)", re.IGNORECASE
)


def list_migrators(pod: Object) -> list[pods.Container]:
    """Return a pod's successfully completed migration containers.

    Only init containers qualify unless the pod has succeeded, in which case the pod's name is also matched.
    """
    done = pods.phase(pod) == "Succeeded"
    pod_name = fields.name(pod) if done else ""
    return [
        container
        for container in pods.containers(pod)
        if (done or container.init)
        and fields.integer(container.status, "state", "terminated", "exitCode") == 0
        and _MIGRATES.search(" ".join((pod_name, container.name, *_image_and_command(container.spec))))
    ]


def is_migration_job(job: Object) -> bool:
    """Return True if a Job's name or containers indicate a data migration."""
    containers = pods.all_containers(fields.mapping(job, "spec", "template", "spec"))
    words = (word for spec in containers for word in (fields.text(spec, "name"), *_image_and_command(spec)))
    return _MIGRATES.search(" ".join((fields.name(job), *words))) is not None


def runs_migration_tool(container: Object) -> bool:
    """Return True if a container's name, image, command or enabled variables indicate that it runs migrations."""
    variables = (
        fields.text(variable, "name")
        for variable in fields.items(container, "env")
        if fields.text(variable, "value").lower() not in ("false", "0", "no", "off")
    )
    return any(
        map(_MIGRATES.search, (fields.text(container, "name"), " ".join(_image_and_command(container)), *variables))
    )


def _image_and_command(spec: Object) -> list[str]:
    return [fields.text(spec, "image"), *fields.get_strings(spec, "command"), *fields.get_strings(spec, "args")]
