"""Journals that were written under other redaction rules."""

from contextlib import suppress

import pytest

from incident_commander._facts.changes.edited import list_edits
from incident_commander._facts.redaction import objects, redactor
from incident_commander._facts.redaction.markers import has_marker
from incident_commander._fixes.actions.restore.compute import RestoreRefused, compute_restore
from incident_commander._fixes.journal import journal
from incident_commander.errors import ClusterError
from tests.unit.facts.redaction.test_configuration import KEY, encode
from tests.unit.facts.redaction.test_unnamed import MIXED
from tests.unit.fixes.actions.recorded import config
from tests.unit.fixes.journal.test_emails import CONFIG, read_stored_text, read_versions
from tests.unit.fixes.journal.test_timeline import Recorder

OLD_KEY, NEW_KEY = encode(KEY), encode(KEY.replace("bm90", "dHdv"))


def build_config(key, size):
    return config(account=f"owner: ann@example.org\nfile: {key}\n", size=size)


async def record_with_keys(monkeypatch, *states, store_emails=False):
    """Store each state in its own pack, as a release that did not decode base64 would."""
    recorder = Recorder(store_emails)
    with monkeypatch.context() as patched:
        patched.setattr(redactor, "_encodes_secret", lambda _: False)
        for state in states:
            live = recorder.put(CONFIG, "it", state)
            recorder.put(CONFIG, "other", config(size=str(recorder.writes)))
            assert OLD_KEY in await read_stored_text(recorder)
    return recorder, live


@pytest.mark.parametrize("store_emails", [False, True])
async def test_an_upgrade_erases_a_key_and_retains_every_change(monkeypatch, store_emails):
    states = build_config(OLD_KEY, "1"), build_config(OLD_KEY, "2")
    recorder, live = await record_with_keys(monkeypatch, *states, store_emails=store_emails)
    others = await recorder.read(name="other")
    await recorder.restart(0, 1)

    assert OLD_KEY[40:80] not in await read_stored_text(recorder)
    assert await recorder.read(name="other") == others
    after, before = versions = await read_versions(recorder)
    assert [(version.gap, version.confirmed) for version in versions] == [(None, True)] * 2
    assert not list_edits(versions)[0].obstacle
    assert compute_restore(CONFIG, live, before, after).result["data"] == states[0]["data"]


@pytest.mark.parametrize("setting", ["sealing: {}", "value: {:.7}\ntype: password"])
async def test_an_upgrade_erases_an_unnamed_secret_without_a_change_and_its_file_can_be_restored(monkeypatch, setting):
    states = [config(app=f"size: {size}\n{setting.format(MIXED)}\npassword: quince\n") for size in "12"]
    recorder = Recorder()
    with monkeypatch.context() as patched:
        patched.setattr(objects, "redact_configuration", lambda _, obj, __: obj)
        patched.setattr(redactor, "hide_labelled_secrets", lambda text, _: text)
        live = [recorder.put(CONFIG, "it", state) for state in states][-1]
        assert MIXED[:7] in await read_stored_text(recorder)
    await recorder.restart(0, 1)

    assert MIXED[:7] not in await read_stored_text(recorder)
    after, before = versions = await read_versions(recorder)
    assert [(version.gap, version.confirmed) for version in versions] == [(None, True)] * 2
    assert after.changed_redactions == ()
    assert compute_restore(CONFIG, live, before, after).result["data"] == states[0]["data"]


async def test_an_erased_key_is_not_restored(monkeypatch):
    recorder, live = await record_with_keys(monkeypatch, build_config(OLD_KEY, "1"), build_config(NEW_KEY, "2"))
    await recorder.restart(0, 1)
    after, before = await read_versions(recorder)
    restore = compute_restore(CONFIG, live, before, after)
    assert restore.result["data"] == build_config(NEW_KEY, "1")["data"]
    assert restore.skipped == ["/data/account"]

    recorder.delete(CONFIG, "it")
    deletion, last, *_ = await read_versions(recorder)
    restore = compute_restore(CONFIG, None, last, deletion)
    assert (restore.result["data"], restore.skipped) == ({"size": "2"}, ["/data/account"])


@pytest.mark.parametrize("successful_writes", [0, 1])
async def test_an_interrupted_upgrade_is_completed_later(monkeypatch, successful_writes):
    recorder, _ = await record_with_keys(monkeypatch, build_config(OLD_KEY, "1"), build_config(OLD_KEY, "2"))
    writes, patch = iter(range(successful_writes)), recorder.cluster.patch

    async def fail_later(*arguments, **options):
        if next(writes, None) is None:
            raise ClusterError("unavailable")
        return await patch(*arguments, **options)

    with monkeypatch.context() as patched:
        patched.setattr(recorder.cluster, "patch", fail_later)
        with pytest.raises(ClusterError):
            await recorder.stores[0].load()
    await recorder.restart(0, 1)
    assert OLD_KEY not in await read_stored_text(recorder)
    assert [(version.gap, version.confirmed) for version in await read_versions(recorder)] == [(None, True)] * 2


async def test_a_value_that_is_no_longer_redacted_is_not_reverted_to_its_marker(monkeypatch):
    def redact_variable(kind, obj, _):
        return obj | {"data": {k: v.replace("$arg_t", "[REDACTED:named]") for k, v in obj["data"].items()}}

    recorder = Recorder()
    with monkeypatch.context() as patched:
        patched.setattr(journal, "redact_object", redact_variable)
        for size in "12":
            live = recorder.put(CONFIG, "it", config(proxy=f"return 302 /?token=$arg_t;\nsize {size};\n", size=size))
    await recorder.restart(0, 1)
    newest, *older = await read_versions(recorder)
    results = []
    for before in older:
        with suppress(RestoreRefused):
            results.append(compute_restore(CONFIG, live, before, newest).result)
    assert results
    assert not has_marker(results)


async def test_a_value_that_is_no_longer_redacted_is_not_a_recent_edit(monkeypatch):
    recorder = Recorder()
    with monkeypatch.context() as patched:
        patched.setattr(journal, "redact_object", lambda kind, obj, _: obj | {"data": {"proxy": "[REDACTED:named]"}})
        recorder.put(CONFIG, "it", config(proxy="return 302 /?token=$arg_t;"))
    edited_at = recorder.now
    recorder.put(CONFIG, "other", config(size="1"), after=3600)
    await recorder.restart(0, 1)
    assert list_edits(versions := await read_versions(recorder), since=edited_at) == []
    await recorder.restart(0, 1)
    assert await read_versions(recorder) == versions


async def test_an_upgrade_erases_a_password_that_was_stored_as_an_address(monkeypatch):
    def redact_address(kind, obj, _):
        text = obj["data"]["env"]
        return obj | {"data": {"env": text.replace("winter@shop.example", "[REDACTED:email]")}}

    recorder = Recorder(store_emails=True)
    with monkeypatch.context() as patched:
        patched.setattr(journal, "redact_object", redact_address)
        patched.setattr(journal, "select_email_fields", lambda _, obj, __: {"/data/env": obj["data"]["env"]})
        for size in "12":
            recorder.put(CONFIG, "it", config(env=f"DBPASS=winter@shop.example\nSIZE={size}"))
        assert "winter" in await read_stored_text(recorder)
    await recorder.restart(0, 1)
    assert "winter" not in await read_stored_text(recorder)
    assert [(version.gap, version.confirmed) for version in await read_versions(recorder)] == [(None, True)] * 2
