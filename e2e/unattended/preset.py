"""Configures the operator's local processes as the chart does with its default values."""

import asyncio
import json
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import yaml

from charts.helm import template
from e2e.harness.api import Json
from e2e.harness.identities import Identities
from e2e.harness.install import read_deployment, render_opt_ins
from e2e.harness.monitoring import Monitoring
from e2e.harness.operator import Processes
from e2e.harness.presets import build_suite_policy
from e2e.harness.processes import Program
from e2e.unattended.pager import Pager
from incident_commander._processes.runtime.investigator import AUDIENCE
from incident_commander.api.delegation import HELM_RUNNER
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.presets import set_path
from incident_commander.settings import PREFIX
from tests.ports import free_port

_CLUSTER_BUDGET = {"maxPerHour": 1000, "maxConcurrent": 20}
"""The only difference from the preset. Cases would otherwise use up each other's budget."""
_OPTIONAL_PROCESSES = ("detector", "scanner", "investigator", HELM_RUNNER)
_LOCAL_SETTINGS = ("KUBECONFIG", "NAMESPACE", "GATEWAY_BIND", "HEALTH_BIND", "KEY_FILE")


def build_policy(namespace: str) -> Json:
    """Return the preset's policy for a namespace, with the cluster-wide budget lifted."""
    policy = build_suite_policy(namespace, [namespace], {})
    policy["spec"]["limits"] = policy["spec"].get("limits", {}) | _CLUSTER_BUDGET
    return policy


async def configure(
    pager: Pager, files: Sequence[Path], processes: Processes, identities: Identities, monitoring: Monitoring
) -> Processes:
    """Apply the chart's RBAC and admission policies, add its optional processes, and use its settings.

    ``files`` have more chart values, which override the preset's.
    """
    values = [_write_values(monitoring, identities.folder), *files]
    await identities.api.apply(await read_deployment())  # Withdraws the actions that the preset leaves out.
    await identities.api.apply(await asyncio.to_thread(render_opt_ins, values=values))
    text = await asyncio.to_thread(template, values=values)
    objects = {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(text) if item}
    programs, addresses = dict(processes.programs), dict(processes.addresses)
    local: dict[str, Json] = {
        name: {key: program.environment[PREFIX + key] for key in _LOCAL_SETTINGS if PREFIX + key in program.environment}
        for name, program in programs.items()
    }
    local["coordinator"]["NOTIFY_DESTINATIONS_FILE"] = pager.write_destinations(identities.folder)
    coordinator = programs["coordinator"]
    for name in (name for name in _OPTIONAL_PROCESSES if ("Deployment", name) in objects):
        await identities.api.apply([objects["ServiceAccount", name]])
        addresses[name] = f"127.0.0.1:{free_port()}"
        programs[name] = Program(name, [coordinator.command[0], name], {}, coordinator.log.with_stem(name))
        kubeconfig = await identities.service_account(OPERATOR_NAMESPACE, name)
        local[name] = {"KUBECONFIG": kubeconfig, "NAMESPACE": OPERATOR_NAMESPACE, "HEALTH_BIND": addresses[name]}
    for name in ("detector", "scanner"):
        (token := identities.folder / f"{name}.token").write_text(await identities.token(OPERATOR_NAMESPACE, name))
        local[name] |= {"SCANNER_GATEWAY_URL": processes.gateway, "SCANNER_TOKEN_FILE": token}
        if config := objects.get(("ConfigMap", name)):
            local[name]["SCANNER_FILE"] = _write_config(config, identities.folder)
    if "investigator" in programs:
        models = {"LANGUAGE_MODELS_FILE": _write_config(objects["ConfigMap", "language-models"], identities.folder)}
        token = identities.folder / "investigator.token"
        token.write_text(await identities.token(OPERATOR_NAMESPACE, "coordinator", AUDIENCE))
        caller = {"INVESTIGATOR_URL": f"http://{addresses['investigator']}", "INVESTIGATOR_TOKEN_FILE": token}
        local["investigator"] |= models
        local["coordinator"] |= models | caller
    for name, settings in local.items():
        environment = _read_environment(objects["Deployment", name.removesuffix("-2")])
        environment |= {PREFIX + key: str(value) for key, value in settings.items()}
        programs[name] = replace(programs[name], environment=environment)
    return Processes(programs, addresses)


def _write_config(config_map: Json, folder: Path) -> Path:
    """Write the ConfigMap's file of the same name, and return its path."""
    path = folder / f"{config_map['metadata']['name']}.yaml"
    path.write_text(config_map["data"][path.name])
    return path


def _write_values(monitoring: Monitoring, folder: Path) -> Path:
    """Write the suite's addresses to a values file, and return its path."""
    settings: Json = {
        "prometheus.url": monitoring.prometheus,
        "notifications.alertmanagerUrl": monitoring.alertmanager,
        # This makes the chart configure notifications. ``configure`` replaces the file.
        "notifications.destinations.chat": {"type": "webhook", "url": "http://chat.invalid"},
    }
    values: Json = {}
    for path, value in settings.items():
        set_path(values, path, value)
    (file := folder / "preset.values.yaml").write_text(json.dumps(values))
    return file


def _read_environment(deployment: Json) -> dict[str, str]:
    variables = deployment["spec"]["template"]["spec"]["containers"][0]["env"]
    return {variable["name"]: str(variable["value"]) for variable in variables if "value" in variable}
