"""Run externally defined outages on a live cluster and report each result and recovery time."""

import argparse
import asyncio
import json
import os
import time
from collections.abc import Sequence
from contextlib import AsyncExitStack, suppress
from pathlib import Path

from e2e.harness import evidence
from e2e.harness.bundles import Recorded, Recorder
from e2e.harness.cluster import bring_up, take_down
from e2e.harness.commands import Ran, run
from e2e.harness.manifests import OUT, ROOT, read
from e2e.harness.outage import Outage, Played, find, is_open, table, values
from e2e.harness.scenario import Scenario
from e2e.harness.stage import Stage
from e2e.harness.suite import Suite, prepare
from e2e.harness.waiting import Failure, NotYet, Teller, wait_for
from incident_commander._facts.kube.revisions import FIRST_ROLLOUT
from incident_commander._fixes.guards.stops import BREAKER_CONFIG_MAP
from incident_commander.api.names import OPERATOR_NAMESPACE

POLICY = ROOT / "e2e" / "outage-policy.yaml"
SERVING, TOGETHER = 8 * (os.cpu_count() or 1), 2 * (os.cpu_count() or 1)
"""The maximum numbers of running applications and of concurrent starts or faults. More would overload the host."""
SERVED_SECONDS = FIRST_ROLLOUT.total_seconds() + 30
"""How long a release must run to become a valid rollback target."""
UP_SECONDS, LONGEST_SECONDS = 180, 420
"""Timeouts for application start-up and for recovery after the fault."""
QUIET_SECONDS = 45
"""How long to keep watching after an escalation."""
PASSES = 5
"""Consecutive passing health checks that confirm recovery."""
_EVERY_SECONDS = 2


async def asked(arguments: list[str]) -> int:
    """Run the outages that the arguments select. Return 0 if every outage was fixed or correctly escalated."""
    parser = argparse.ArgumentParser(prog="python -m e2e outages", description=__doc__)
    parser.add_argument("folder", type=Path, metavar="DIR", help="holds a folder for each outage; see e2e/README.md")
    parser.add_argument("--only", action="append", default=[], metavar="NAME", help="run only this outage; repeatable")
    parser.add_argument("--bundles", type=Path, metavar="DIR", help="save bundles as DIR/NAME without remediating")
    options = parser.parse_args(arguments)
    return await _play(find(options.folder, options.only), options.bundles)


async def _play(outages: Sequence[Outage], bundles: Path | None) -> int:
    """Start each application in its own namespace, then inject the faults a few at a time."""
    say = Teller()
    played: list[Played] = []
    async with AsyncExitStack() as stack:
        written = any("local/python:" in (one.folder / "before.yaml").read_text(encoding="utf-8") for one in outages)
        cluster = await bring_up(say, *(["python-image"] if written else []))
        stack.push_async_callback(take_down, cluster, say)
        scenes = {outage.name: _scene(outage) for outage in outages}
        suite = await prepare(stack, cluster, list(scenes.values()), say, bundles=bundles)
        closing = asyncio.create_task(_keep_breaker_closed(suite))
        stack.callback(closing.cancel)
        slots = asyncio.Semaphore(TOGETHER)

        async def play(outage: Outage) -> None:
            played.append(await _play_one(suite, scenes[outage.name], outage, slots))
            (OUT / "outages.json").write_text(json.dumps([one.as_json() for one in played], indent=1, default=str))

        for first in range(0, len(outages), SERVING):
            group = outages[first : first + SERVING]
            say(f"starting, then serving for {SERVED_SECONDS:.0f} s each: {', '.join(outage.name for outage in group)}")
            await asyncio.gather(*map(play, group))
    played.sort(key=lambda one: one.outage.name)
    print(f"\n{table(played)}\n", flush=True)
    say(f"results: {OUT.relative_to(ROOT)}/outages.json; Incidents, pods and logs beside it")
    return 0 if all(one.result in ("mended", "handed over") for one in played) else 1


def _scene(outage: Outage) -> Scenario:
    flags = {"alone": False, "core": False, "local": False, "about_nodes": False, "outage_image": False}
    return Scenario(outage.name, "", outage.title, messages=False, folder=outage.folder, **flags)


async def _play_one(suite: Suite, scene: Scenario, outage: Outage, slots: asyncio.Semaphore) -> Played:
    stage, played = suite.stage(scene), Played(outage)
    try:
        async with slots:
            await _start(stage, outage)
        await asyncio.sleep(SERVED_SECONDS)
        async with slots:
            await _break(stage, outage)
            if stage.recorder is not None:
                await stage.incident()
            await _watch(stage, played)
    except Recorded:
        played.trouble = "recorded only"
    except Failure as error:
        played.trouble = str(error)
        stage.say(f"FAILED: {error}")
    played.incidents = await stage.incidents()
    await evidence.keep(stage, OUT / outage.name)
    if played.result == "left" and played.incidents and stage.recorder is None:
        with suppress(Failure):
            first, recorder = played.incidents[0]["metadata"]["name"], Recorder(OUT / outage.name, stage.monitoring)
            await recorder.record("bundle", stage.home, first, stage.people.administrator)
    stage.say(f"{played.result}, from alert to green: {played.seconds:.0f} s" if played.seconds else played.result)
    if not os.environ.get("KEEP"):
        await stage.api.delete(f"/api/v1/namespaces/{stage.namespace}")
    return played


async def _start(stage: Stage, outage: Outage) -> None:
    # Use client-side apply, as users do, so that objects get the last-applied annotation.
    await run("kubectl", "apply", "--filename=-", stdin=outage.manifest(stage.variables))

    async def up() -> None:
        if not await _is_healthy(stage, outage):
            raise NotYet("well.sh failed")

    await wait_for("the application to be healthy", up, seconds=UP_SECONDS, say=stage.say, every=_EVERY_SECONDS)
    stage.say("serving")


async def _break(stage: Stage, outage: Outage) -> None:
    await stage.calm()
    if not await _is_healthy(stage, outage):
        raise Failure("well.sh failed before the fault was injected")
    if stage.recorder is None:
        # Apply the policy only now, so that a slow start is not remediated.
        await stage.api.apply(read(POLICY, stage.variables))
    ran = await _script(stage, outage, "break.sh")
    if ran.code:
        raise Failure(f"break.sh failed with {ran.code}: {ran.said}")
    stage.say("broken")


async def _watch(stage: Stage, played: Played) -> None:
    """Wait until the application recovers and its Incidents finish, or no further action is expected."""
    broken = time.monotonic()
    passes, ended = 0, None
    before: dict[str, dict[str, object]] = {}
    while (now := time.monotonic() - broken) < LONGEST_SECONDS:
        if played.fired is None:
            if any(alert.endswith(" firing") for alert in await stage.monitoring.alerts(stage.namespace)):
                played.fired = now
                before = await _read_protected_fields(stage, played.outage)
                stage.say(f"an alert fires after {now:.0f} s")
        else:
            passes = passes + 1 if await _is_healthy(stage, played.outage) else 0
            if passes == 1:
                played.green = now
            incidents = await stage.incidents()
            if not incidents or any(map(is_open, incidents)):
                ended = None
            else:
                ended = ended or now
                if passes >= PASSES or (not passes and now - ended > QUIET_SECONDS):
                    break
        await asyncio.sleep(_EVERY_SECONDS)
    if played.fired is None and await _is_healthy(stage, played.outage):
        raise Failure("break.sh broke nothing: no alert fires, and well.sh passes")
    if passes < PASSES:
        played.green = None
    after = await _read_protected_fields(stage, played.outage)
    for field, was in before.items():
        played.changed += [f"{field} ({name})" for name, value in was.items() if after[field].get(name) != value]


async def _read_protected_fields(stage: Stage, outage: Outage) -> dict[str, dict[str, object]]:
    """Read the fields that must not change."""
    found = {}
    for field in outage.never:
        kind = field.partition("/")[0]
        listed = await run("kubectl", "--namespace", stage.namespace, "get", kind, "--output=json")
        field = field.replace("${NAMESPACE}", stage.namespace)
        found[field] = values(field, json.loads(listed.out)["items"])
    return found


async def _is_healthy(stage: Stage, outage: Outage) -> bool:
    return (await _script(stage, outage, "well.sh")).code == 0


async def _script(stage: Stage, outage: Outage, name: str) -> Ran:
    return await run("sh", str(outage.folder / name), env=stage.variables, check=False, seconds=120)


async def _keep_breaker_closed(suite: Suite) -> None:
    """Reset the circuit breaker whenever it trips, so that one outage does not block the others."""
    place = f"/api/v1/namespaces/{OPERATOR_NAMESPACE}/configmaps/{BREAKER_CONFIG_MAP}"
    while True:
        record = await suite.api.find(place)
        if record is not None and record["data"].get("state") == "Tripped":
            reset = ("breaker", "reset", "--yes", "--reason", "these outages have nothing to do with each other")
            await suite.people.kubectl_incident(*reset, kubeconfig=None, check=False)
            suite.say(f"the circuit breaker was open; closed it: {record['data'].get('reason', '')}")
        await asyncio.sleep(_EVERY_SECONDS)
