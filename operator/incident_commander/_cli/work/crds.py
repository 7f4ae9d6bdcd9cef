"""``crds apply`` and ``crds check``: keep the installed CRDs at this version.

Helm never upgrades CRDs, and the API server silently drops fields that an old schema lacks.
"""

from typing import Any

import yaml

from incident_commander._cli.render.text import styled
from incident_commander._cli.work.session import CommandContext
from incident_commander._core.ports import Object
from incident_commander.api.kinds import CUSTOM_RESOURCE_DEFINITION
from incident_commander.api.schemas import crd_folder
from incident_commander.errors import NotFound

FIELD_MANAGER = "incident-commander-crds"


def load_shipped_crds() -> list[Object]:
    """Return this version's CRDs, sorted by file name."""
    files = sorted(crd_folder().glob("*.yaml"))
    return [yaml.load(file.read_text(encoding="utf-8"), Loader=yaml.CSafeLoader) for file in files]


async def apply(ctx: CommandContext) -> None:
    """Create missing CRDs and update outdated ones. Existing custom resources are preserved."""
    for crd in load_shipped_crds():
        name = crd["metadata"]["name"]
        stored = await _find_crd(ctx, name)
        if stored is None:
            ctx.set_operation(f"create CRD {name}")
            await ctx.cluster.create(CUSTOM_RESOURCE_DEFINITION, None, crd, field_manager=FIELD_MANAGER)
            result = "created"
        elif find_difference(crd, stored):
            ctx.set_operation(f"update CRD {name}")
            await ctx.merge(CUSTOM_RESOURCE_DEFINITION, None, name, {"spec": crd["spec"]}, FIELD_MANAGER)
            result = "updated"
        else:
            result = "up to date"
        ctx.out.print(styled(f"{name:44} {result}"))


async def check(ctx: CommandContext) -> None:
    """Raise ``CommandError`` (exit code 1) if an installed CRD is missing or differs from this version."""
    problems = []
    for crd in load_shipped_crds():
        name = crd["metadata"]["name"]
        stored = await _find_crd(ctx, name)
        if stored is None:
            problems.append(f"{name} is missing")
        elif difference := find_difference(_strip_optional_fields(crd), stored):
            problems.append(f"{name} is from another version: {difference}")
        else:
            ctx.out.print(styled(f"{name:44} up to date"))
    if problems:
        ctx.set_operation("use the installed CRDs")
        raise ctx.build_error(
            "\n".join(problems),
            "upgrade the CRDs (Incidents are preserved): incident-commander crds apply, or\n"
            "helm show crds CHART | kubectl apply --server-side --force-conflicts -f -",
        )


def _strip_optional_fields(crd: Object) -> Object:
    """Remove ``selectableFields``, an optimisation that Kubernetes 1.30 drops from stored CRDs (KEP-4358)."""
    versions = [{k: v for k, v in version.items() if k != "selectableFields"} for version in crd["spec"]["versions"]]
    return {"spec": {**crd["spec"], "versions": versions}}


def find_difference(crd: Object, stored: Object) -> str:
    """Return the first path at which the stored CRD differs, or an empty string.

    Lists and schemas must match exactly. Other fields that the API server adds, such as conversion, are ignored.
    """
    return _first_difference(crd["spec"], stored.get("spec") or {}, "spec", exact=False)


def _first_difference(expected: Any, actual: Any, path: str, *, exact: bool) -> str:
    """Describe the first path at which two JSON values differ, or return an empty string.

    Extra keys in ``actual`` are differences only if ``exact`` is set or they are below a ``schema`` key.
    """
    if isinstance(expected, dict) and isinstance(actual, dict):
        for key, value in expected.items():
            if key not in actual:
                return f"{path}.{key} is missing"
            if difference := _first_difference(value, actual[key], f"{path}.{key}", exact=exact or key == "schema"):
                return difference
        extra = sorted(actual.keys() - expected.keys()) if exact else []
        return f"{path}.{extra[0]} is unexpected" if extra else ""
    if isinstance(expected, list) and isinstance(actual, list) and len(expected) == len(actual):
        for index, (expected_item, actual_item) in enumerate(zip(expected, actual, strict=True)):
            if difference := _first_difference(expected_item, actual_item, f"{path}[{index}]", exact=exact):
                return difference
        return ""
    return "" if expected == actual else path


async def _find_crd(ctx: CommandContext, name: str) -> Object | None:
    ctx.set_operation(f"read CRD {name}")
    try:
        return await ctx.cluster.get(CUSTOM_RESOURCE_DEFINITION, None, name)
    except NotFound:
        return None
