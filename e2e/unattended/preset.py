"""Configures the operator's local processes as the chart does with the values of the preset ``auto``."""

from __future__ import annotations

import asyncio
import json
from dataclasses import replace

import yaml

from charts.helm import template
from e2e.harness.api import Json
from e2e.harness.identities import Identities
from e2e.harness.install import render_opt_ins
from e2e.harness.monitoring import Monitoring
from e2e.harness.operator import Processes
from e2e.harness.presets import build_suite_policy
from e2e.harness.processes import Program
from e2e.unattended.pager import Pager
from incident_commander.api._presets import Preset, list_chart_settings
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.plan import ActionName
from incident_commander.settings import PREFIX
from tests.ports import free_port

_CLUSTER_BUDGET = {"maxPerHour": 1000, "maxConcurrent": 20}
"""The only difference from the preset. Cases would otherwise use up each other's budget."""
_LOCAL_SETTINGS = ("KUBECONFIG", "NAMESPACE", "GATEWAY_BIND", "HEALTH_BIND", "KEY_FILE")


def build_policy(namespace: str) -> Json:
    """Return the preset's policy for a namespace, with the cluster-wide budget lifted."""
    policy = build_suite_policy(namespace, [namespace], {})
    policy["spec"]["limits"] = policy["spec"].get("limits", {}) | _CLUSTER_BUDGET
    return policy


async def configure(pager: Pager, processes: Processes, identities: Identities, monitoring: Monitoring) -> Processes:
    """Apply the chart's RBAC and admission policies, add the detector and scanner, and use the chart's settings."""
    values = _list_values(monitoring)
    await identities.api.apply(await asyncio.to_thread(render_opt_ins, *values))
    text = await asyncio.to_thread(template, *(f"--set={value}" for value in values))
    objects = {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(text) if item}
    programs, addresses = {}, dict(processes.addresses)
    for name, program in processes.programs.items():
        local = {key: text for key, text in program.environment.items() if key.removeprefix(PREFIX) in _LOCAL_SETTINGS}
        if name == "coordinator":
            local[f"{PREFIX}NOTIFY_DESTINATIONS_FILE"] = str(pager.write_destinations(identities.folder))
        deployment = objects["Deployment", name.removesuffix("-2")]
        programs[name] = replace(program, environment=_read_environment(deployment) | local)
    for name in ("detector", "scanner"):
        await identities.api.apply([objects["ServiceAccount", name]])
        addresses[name] = f"127.0.0.1:{free_port()}"
        (token := identities.folder / f"{name}.token").write_text(await identities.token(OPERATOR_NAMESPACE, name))
        settings = {
            "KUBECONFIG": await identities.service_account(OPERATOR_NAMESPACE, name),
            "NAMESPACE": OPERATOR_NAMESPACE,
            "HEALTH_BIND": addresses[name],
            "SCANNER_GATEWAY_URL": processes.gateway,
            "SCANNER_TOKEN_FILE": token,
        }
        if config := objects.get(("ConfigMap", name)):
            (path := identities.folder / f"{name}.yaml").write_text(config["data"][path.name])
            settings["SCANNER_FILE"] = path
        environment = _read_environment(objects["Deployment", name]) | {PREFIX + k: str(v) for k, v in settings.items()}
        coordinator = programs["coordinator"]
        programs[name] = Program(name, [coordinator.command[0], name], environment, coordinator.log.with_stem(name))
    return Processes(programs, addresses)


def _list_values(monitoring: Monitoring) -> list[str]:
    preset: Json = {setting.path: setting.value for setting in list_chart_settings(Preset.AUTO, ActionName)}
    preset |= {f"actions.{action}": is_enabled for action, is_enabled in preset.pop("actions").items()}
    return [
        *(f"{path}={json.dumps(value)}" for path, value in preset.items()),
        f"prometheus.url={monitoring.prometheus}",
        f"notifications.alertmanagerUrl={monitoring.alertmanager}",
        # This makes the chart configure notifications. ``configure`` replaces the file.
        "notifications.destinations.chat.type=webhook,notifications.destinations.chat.url=http://chat.invalid",
    ]


def _read_environment(deployment: Json) -> dict[str, str]:
    variables = deployment["spec"]["template"]["spec"]["containers"][0]["env"]
    return {variable["name"]: str(variable["value"]) for variable in variables if "value" in variable}
