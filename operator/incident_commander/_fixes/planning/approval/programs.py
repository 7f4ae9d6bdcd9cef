"""Find a one-off program that a revert would interrupt or run again, such as a repair or a restore. Pure."""

import re
from itertools import takewhile

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.mounts import pod_spec
from incident_commander._fixes.planning.approval.release_jobs import can_reach_data
from incident_commander._fixes.planning.approval.writes import Write, read_template

_SUBCOMMAND = re.compile(r"[a-z][\w-]*")
_SHELLS = frozenset({"sh", "ash", "bash", "dash"})


def explain_other_program(write: Write) -> str | None:
    """Name a container whose new command is still at work, or has prepared the data as an init container."""
    if write.source is None or not write.step.changes_pod_template:
        return None
    restored, current = (pod_spec(read_template(obj)) for obj in (write.after, write.before))
    earlier = {fields.text(spec, "name"): _read_program(spec) for spec in pods.all_containers(restored)}
    for container in (c for pod in write.situation.revision_history.release_pods for c in pods.containers(pod)):
        spec = next((s for s in pods.all_containers(current) if s.get("name") == container.name), None)
        if spec is None or earlier.get(container.name) == _read_program(spec):
            continue
        is_application = container.name in earlier and not container.init
        has_worked = (container.running and not container.restarts) or (container.init and container.ready)
        if has_worked and (is_application or can_reach_data(spec, current)):
            return (
                f"the change runs another command in container {container.name}, "
                "so someone may be repairing or moving data there"
            )
    return None


def explain_removed_program(write: Write) -> str | None:
    """Name a helper container that the revert brings back. One whose edit made it fail was not removed on purpose."""
    if write.source is None or not write.step.changes_pod_template:
        return None
    restored, current = (pod_spec(read_template(obj)) for obj in (write.after, write.before))
    programs = [_read_program(spec) for spec in pods.all_containers(current)]
    names = {fields.text(spec, "name") for spec in pods.all_containers(current)}
    members = write.situation.revision_history.release_pods
    failing = {c.name for pod in members for c in pods.containers(pod) if c.restarts}
    for spec in pods.all_containers(restored):
        name, is_init = fields.text(spec, "name"), spec in fields.items(restored, "initContainers")
        is_edited = is_init and name not in failing and _read_program(spec) not in programs
        if (name not in names or is_edited) and can_reach_data(spec, restored):
            return f"the revert runs the earlier container {name} again, which may have been meant to run only once"
    return None


def _read_program(container: Object) -> list[str]:
    """Return the executable and its subcommands, without options. A shell's script counts whole."""
    words = [*fields.get_strings(container, "command"), *fields.get_strings(container, "args")]
    is_script = bool(words) and words[0].rpartition("/")[2] in _SHELLS
    if is_script or not words:
        return words
    return [] if words[0].startswith("-") else [words[0], *takewhile(_SUBCOMMAND.fullmatch, words[1:])]
