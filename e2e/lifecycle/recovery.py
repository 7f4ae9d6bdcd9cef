"""Stored history, compliance evidence, backup, and restore into a new cluster."""

import json
import shutil

from e2e.harness import chart
from e2e.harness.api import Json
from e2e.harness.cluster import MARK
from e2e.harness.commands import run
from e2e.harness.manifests import ROOT
from e2e.lifecycle.context import AUDIT_LOG, SETTINGS, STATE, Context
from e2e.lifecycle.outage import FINISHED, UPGRADED
from incident_commander.api.names import OPERATOR_NAMESPACE

_BACKUP = STATE / "backup"
_EXPECTED = STATE / "configuration.json"
_NOT_RESTORED = ("changequeries", "fixproposals", "incidents")
_SAMPLES = ("diagnosisrule", "serviceprofile", "notificationpolicy")


async def check_stored_state(context: Context) -> None:
    """Check that the previous version's change journal and records are readable."""
    changes = await context.run_cli("changes", "deployment/web", "-n", FINISHED.namespace, "-o", "json")
    context.check(FINISHED.missing_config_map in changes, "the journal has the first broken rollout", changes)
    records = map(json.loads, (await context.run_cli("memory", "export")).splitlines())
    namespaces = [record["namespace"] for record in records]
    context.check(FINISHED.namespace in namespaces, "the records have the first Incident", namespaces)


async def check_audit_trail(context: Context) -> None:
    """Check that the previous version's certificates and audit chains verify."""
    for outage in UPGRADED:
        await outage.run_cli(context, "verify")
    context.log("✓ all certificates verify")
    verify = ("incident-commander", "audit", "verify", "--with-cluster", "-o", "json")
    report = json.loads(
        (await run("kubectl", "exec", "-n", OPERATOR_NAMESPACE, "deploy/coordinator", "--", *verify)).out
    )
    context.check(report["verified"] and not report["findings"], "the audit chains are intact", report)


async def collect_evidence(context: Context) -> None:
    """Run the commands on the SOC 2 page."""
    await context.docs.collect_evidence()
    shutil.copytree(context.checkout / "evidence", STATE / "evidence", dirs_exist_ok=True)
    sizes = {path.name: path.stat().st_size for path in (context.checkout / "evidence").iterdir()}
    context.check(all(sizes.values()), f"all {len(sizes)} evidence files have content", sizes)


async def back_up(context: Context) -> None:
    """Run the documented backup with at least one object of every kind."""
    await run("kubectl", "apply", *(f"--filename={ROOT}/deploy/samples/{name}.yaml" for name in _SAMPLES))
    configuration = await _read_configuration(context)
    missing = [resource for resource, objects in configuration.items() if not objects]
    context.check(not missing, "every kind has an object to back up", missing)
    await context.docs.paste("backup")
    _BACKUP.mkdir(exist_ok=True)
    for path in context.checkout.glob("*.yaml"):
        shutil.copy(path, _BACKUP)
    _EXPECTED.touch(mode=0o600)
    _EXPECTED.write_text(json.dumps(configuration))


async def check_restore(context: Context) -> None:
    """Restore the backup and the audit log into an empty cluster."""
    namespace = f"/api/v1/namespaces/{OPERATOR_NAMESPACE}"
    context.check(await context.api.find(namespace) is None, "the cluster is new")
    shutil.copytree(_BACKUP, context.checkout, dirs_exist_ok=True)
    for outage in UPGRADED:
        await outage.create_namespace(context)
    await context.docs.paste("restore")
    await context.api.merge(namespace, {"metadata": {"labels": MARK}})
    await context.create_audit_volume()
    await context.load_image(chart.IMAGE)
    await chart.install(context.log, settings=SETTINGS)
    await context.check_release()
    restored = await _read_configuration(context)
    for resource, expected in json.loads(_EXPECTED.read_text()).items():
        context.check(restored[resource] == expected, f"the {resource} are restored", sorted(restored[resource]))
    await check_stored_state(context)
    await context.run_cli("audit", "restore", str(AUDIT_LOG))
    await check_audit_trail(context)


async def _read_configuration(context: Context) -> Json:
    """Return the keys and all restorable resources. A new CRD fails the test until the backup includes it."""
    resources = [path.stem for path in sorted((ROOT / "crds").glob("*.yaml")) if path.stem not in _NOT_RESTORED]
    return {"keys": await context.read_keys()} | {name: await context.read_specs(name) for name in resources}
