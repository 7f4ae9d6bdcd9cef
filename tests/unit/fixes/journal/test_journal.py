import copy
from datetime import UTC, datetime, timedelta

from incident_commander._fixes.journal.journal import MAX_CHANGES_PER_HOUR, Journal, Key, Known
from incident_commander.api.kinds import CONFIG_MAP, DEPLOYMENT, SECRET

NOON = datetime(2026, 1, 31, 12, tzinfo=UTC)


def obj(name="settings", *, by="kubectl-edit", at=NOON, uid="1", born="2026-01-01T00:00:00Z", **rest):
    written = {"manager": by, "operation": "Update", "time": at.strftime("%Y-%m-%dT%H:%M:%SZ")}
    meta = {"name": name, "namespace": "shop", "uid": uid, "managedFields": [written]}
    return {"metadata": {**meta, "creationTimestamp": born}, **rest}


def seen(journal, kind, *objects, now=NOON, listed=False):
    for one in objects:
        journal.record_object(kind, one, now, listed=listed)
    return journal.take(now)


def test_the_first_change_shows_what_it_was_before():
    journal = Journal()
    old = obj(by="helm", at=NOON - timedelta(days=9), data={"size": "10"})
    assert seen(journal, CONFIG_MAP, old, listed=True) == []
    before, after = seen(journal, CONFIG_MAP, obj(data={"size": "0"}))
    assert (before.content["data"], before.by, before.at) == ({"size": "10"}, "helm", NOON - timedelta(days=9))
    assert (after.content["data"], after.by, after.at) == ({"size": "0"}, "kubectl-edit", NOON)
    assert not after.redacted
    assert not after.created


def test_a_change_of_status_is_none():
    journal = Journal()
    seen(journal, DEPLOYMENT, obj(spec={"replicas": 1}, status={}), listed=True)
    assert seen(journal, DEPLOYMENT, obj(spec={"replicas": 1}, status={"replicas": 1})) == []


def test_what_the_operator_keeps_for_itself_is_no_change_and_its_settings_are():
    journal = Journal()
    assert seen(journal, CONFIG_MAP, obj("incident-commander-model-costs", data={"hour": "1"})) == []
    assert [one.name for one in seen(journal, CONFIG_MAP, obj("language-models", data={"a": "1"}))] == [
        "language-models"
    ]


def test_a_secret_in_a_config_map_is_not_remembered_and_its_change_is():
    journal = Journal()
    seen(journal, CONFIG_MAP, obj(data={"DB_PASSWORD": "hunter22"}), listed=True)
    before, after = seen(journal, CONFIG_MAP, obj(at=NOON + timedelta(minutes=1), data={"DB_PASSWORD": "hunter23"}))
    assert before.redacted
    assert after.redacted
    assert "hunter" not in f"{before}{after}"
    # A digest of the whole would let anybody try short passwords.
    assert before.digest == after.digest


def test_of_a_secret_only_who_and_when_is_known():
    journal = Journal()
    seen(journal, SECRET, obj("token", data={"a": "b"}), listed=True)
    _, after = seen(journal, SECRET, obj("token", by="helm", at=NOON + timedelta(minutes=1), data={"a": "c"}))
    assert (after.content, after.by) == (None, "helm")


def test_what_is_made_and_deleted_is_told():
    journal = Journal()
    (made,) = seen(journal, CONFIG_MAP, obj(born="2026-01-31T12:00:00Z", data={"a": "1"}))
    assert made.created
    journal.record_deletion(CONFIG_MAP, obj(), NOON + timedelta(minutes=1))
    before, deleted = journal.take(NOON)
    assert before.content == made.content
    assert (deleted.content, deleted.digest, deleted.at) == (None, "", NOON + timedelta(minutes=1))


def test_a_list_without_an_object_tells_that_it_is_gone():
    journal = Journal()
    seen(journal, CONFIG_MAP, obj("a"), obj("b"), listed=True)
    journal.record_missing(CONFIG_MAP, {Key(CONFIG_MAP, "shop", "a")}, NOON)
    assert [(v.name, v.digest == "") for v in journal.take(NOON)] == [("b", False), ("b", True)]


def test_what_changed_while_nobody_watched_is_noticed():
    first = Journal()
    (stored,) = seen(first, CONFIG_MAP, obj("known", data={"a": "1"}))
    known = {Key(CONFIG_MAP, "shop", "known"): Known(stored.uid, stored.at, stored.digest)}
    later = NOON + timedelta(hours=1)
    again = Journal()
    again.resume(known, later + timedelta(seconds=1))
    found = seen(
        again,
        CONFIG_MAP,
        obj("known", at=later, data={"a": "2"}),
        obj("unknown", at=later, data={"b": "2"}),
        obj("quiet", data={"b": "2"}),
        now=later,
        listed=True,
    )
    assert [(v.name, v.created) for v in found] == [("known", False), ("unknown", False)]


def test_a_program_that_writes_its_state_every_second_does_not_push_out_the_rest():
    journal = Journal()
    seen(journal, CONFIG_MAP, obj(data={"n": "0"}), listed=True)
    for second in range(1, 1000):
        at = NOON + timedelta(seconds=second)
        journal.record_object(CONFIG_MAP, obj(at=at, data={"n": str(second)}), at)
    found = journal.take(NOON)
    assert len(found) <= MAX_CHANGES_PER_HOUR + 2
    assert journal.dropped == 999 - MAX_CHANGES_PER_HOUR
    (last,) = journal.take(NOON + timedelta(hours=2))
    assert last.content["data"] == {"n": "999"}


def test_an_author_who_only_took_away_is_not_known():
    journal = Journal()
    old = obj(at=NOON - timedelta(hours=1), data={"a": "1", "b": "1"})
    seen(journal, CONFIG_MAP, old, listed=True)
    new = copy.deepcopy(old)
    del new["data"]["b"]
    _, after = seen(journal, CONFIG_MAP, new)
    assert (after.by, after.at) == ("", NOON)


def test_a_second_change_that_is_not_on_record_comes_after_the_first():
    journal, old = Journal(), obj(at=NOON - timedelta(hours=1), data={"a": "1", "b": "1"})
    seen(journal, CONFIG_MAP, old, listed=True)
    seen(journal, CONFIG_MAP, {**old, "data": {"a": "1"}})
    later = NOON + timedelta(minutes=1)
    journal.record_object(CONFIG_MAP, {**old, "data": {}}, later)
    assert [(version.by, version.at) for version in journal.take(later)][-1] == ("", later)


def test_a_scaling_in_the_second_of_a_release_is_not_attributed_to_it():
    journal, scaled = Journal(), obj(by="helm", spec={"replicas": 2})
    seen(journal, DEPLOYMENT, obj(by="helm", spec={"replicas": 1}))
    scaled["metadata"]["managedFields"].append({"manager": "kubectl", "operation": "Update", "subresource": "scale"})
    assert seen(journal, DEPLOYMENT, scaled)[-1].by == ""
    assert seen(journal, DEPLOYMENT, scaled | {"spec": {"replicas": 2, "paused": True}})[-1].by == "helm"
