"""The opt-in that stores e-mail addresses, and what neither setting lets out."""

import json
import random
import string
from contextlib import suppress
from datetime import timedelta

import pytest

from incident_commander._cli.revert.preview import render_preview
from incident_commander._facts.changes.edited import list_edits
from incident_commander._facts.kube.versions import to_json
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.actions.restore.compute import RestoreRefused, compute_restore
from incident_commander._fixes.actions.restore.preview import check_commands
from incident_commander._fixes.actions.restore.span import Span
from incident_commander._fixes.journal.packing import iter_entries, unpack
from incident_commander._fixes.journal.retention import select_carry_over
from incident_commander._fixes.journal.store import read_parts
from incident_commander._fixes.journal.watched import WRITERS
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName
from incident_commander.errors import Refusal
from tests.unit.facts.redaction.test_references import PLACES, build_container
from tests.unit.fixes.actions.recorded import config, workload
from tests.unit.fixes.journal.test_timeline import HERE, NOON, Recorder

CONFIG = kinds.CONFIG_MAP
MAIL = config(size="1", mail="[mail]\nfrom = Shop <ann@example.org>")


async def read_stored_text(recorder):
    await recorder.flush()
    parts = [part for writer in WRITERS for part in await read_parts(recorder.cluster, HERE, writer)]
    return b"".join(e.payload for part in parts for pack in part.packs.values() for e in iter_entries(pack)).decode()


async def read_versions(recorder, kind=CONFIG):
    return await (await recorder.flush()).versions(kind, "shop", "it")


async def restore_deletion(recorder):
    deletion, last, *_ = await read_versions(recorder)
    return compute_restore(CONFIG, None, last, deletion)


async def test_the_setting_applies_from_a_restart_and_changes_no_id():
    recorder = Recorder()
    recorder.put(CONFIG, "it", MAIL)
    assert "ann@" not in await read_stored_text(recorder)
    recorder.store_emails = True
    await recorder.restart(0, 1)
    recorder.delete(CONFIG, "it")
    assert (await restore_deletion(recorder)).result["data"] == MAIL["data"]
    ids = [edit.id for edit in list_edits(await read_versions(recorder))]

    (part,) = await read_parts(recorder.cluster, HERE, WRITERS[0])
    carried = select_carry_over(part.versions(), recorder.stores[0].known, NOON, 100_000)
    assert next(unpack(carried.packs[0])).restorable_content["data"] == MAIL["data"]

    recorder.store_emails = False
    await recorder.restart(0)
    assert (await restore_deletion(recorder)).skipped == ["/data/mail"], "one journal cannot supply a value"
    await recorder.restart(1)
    assert "ann@" not in await read_stored_text(recorder)
    assert [edit.id for edit in list_edits(await read_versions(recorder))] == ids
    assert len(ids) == 2


async def test_an_edited_address_is_reverted():
    recorder = Recorder(store_emails=True)
    recorder.put(CONFIG, "it", MAIL)
    live = recorder.put(CONFIG, "it", config(size="1", mail="[mail]\nfrom = Shop <bob@example.org>"))
    after, before = await read_versions(recorder)
    assert check_commands(list_edits([after, before]))[0].revert_command
    restore = compute_restore(CONFIG, live, before, after)
    assert restore.result["data"] == MAIL["data"]
    assert "data.mail are restored, but not shown" in restore.hazards[0]


def generate_object(rng, secret, address):
    if rng.random() < 0.5:
        text = rng.choice(["{}", "$(PW){}", "{}$(PW)", "$({})"]).format(secret)
        container = build_container(rng.choice(PLACES), text, after=[{"name": "FROM", "value": address}])
        state = workload()
        state["spec"]["template"]["spec"]["containers"] = [container]
        return kinds.DEPLOYMENT, state
    line = rng.choice(
        [
            "password = {}",
            "password = {}@example.org",
            "relay = app:{}@smtp.example.org",
            "relay = smtp://app@example.org:{}@smtp.example.org",
            "dsn = {}@errors.example.org",
            "url = https://app:{}@api.example.org",
        ]
    ).format(secret)
    lines = rng.sample([line, f"from = {address}", "size = 1"], 3)
    return CONFIG, config(a="\n".join(lines), b=address, c="1")


@pytest.mark.parametrize("store_emails", [False, True])
async def test_no_credential_is_stored_and_no_address_leaves_the_journal(store_emails):
    plans = 0
    for seed in range(40):
        rng, recorder = random.Random(seed), Recorder(store_emails)
        secrets = ["k7Q2" + "".join(rng.choices(string.ascii_letters, k=10)) for _ in range(2)]
        kind, state = generate_object(random.Random(seed), secrets[0], "ann@example.org")
        live = recorder.put(kind, "it", state)
        if is_deleted := rng.random() < 0.5:
            recorder.delete(kind, "it")
        else:
            _, edited = generate_object(random.Random(seed), rng.choice(secrets), "bob@example.org")
            live = recorder.put(kind, "it", edited | ({"data": edited["data"] | {"c": "2"}} if kind == CONFIG else {}))
        after, before = versions = await read_versions(recorder, kind)
        outputs = [versions, json.dumps([to_json(version) for version in versions])]
        outputs += [edit.to_json() for edit in check_commands(list_edits(versions))]
        try:
            outputs += map(
                str, render_preview([compute_restore(kind, None if is_deleted else live, before, after)], [])
            )
        except RestoreRefused as refusal:
            outputs.append(str(refusal))
        with suppress(Refusal):
            situation = Situation(live, versions=versions, is_deleted=is_deleted)
            parameters, now = {"versions": str(Span.between(before, after))}, recorder.now + timedelta(seconds=1)
            action = CATALOGUE[ActionName.REVERT_CHANGE]
            outputs.append(action.plan(situation, parameters, bounds=Bounds(), issued_at=now, step_name="s").to_json())
            plans += 1
        stored = await read_stored_text(recorder)
        assert ("ann@" in stored) is store_emails, seed
        assert not any(secret in stored for secret in secrets), seed
        assert not any(text in str(outputs) for text in (*secrets, "ann@", "bob@")), seed
    assert plans > 10
