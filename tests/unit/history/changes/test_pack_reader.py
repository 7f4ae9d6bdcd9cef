"""Reusing unpacked journal content never changes what is read."""

import tracemalloc
from datetime import UTC, datetime, timedelta

import pytest

from incident_commander.evidence.versions import from_json
from incident_commander.history.changes import _pack_reader
from incident_commander.history.changes.packing import iter_entries, pack

NOW = datetime(2026, 1, 1, tzinfo=UTC)
STORED = {"apiVersion": "v1", "kind": "ConfigMap", "resource": "configmaps", "name": "web", "at": NOW.isoformat()}
VERSIONS = [from_json(STORED | {"content": {"data": {"size": str(size)}}}) for size in range(10)]


def read(reader, *packs):
    (versions,) = reader.parse([reader.iter_entries(packs)])
    return versions


@pytest.mark.parametrize(("limit", "is_reused"), [(0, False), (1000, False), (5000, False), (100_000, True)])
def test_each_read_returns_the_given_packs_under_any_size_limit(monkeypatch, limit, is_reused):
    monkeypatch.setattr(_pack_reader, "_MAX_BYTES", limit)
    reader = _pack_reader.PackReader(lambda: NOW)
    first, second = read(reader, pack(VERSIONS)), read(reader, b"corrupt", pack(VERSIONS))
    assert first == second == VERSIONS
    assert (first[-1] is second[-1]) is is_reused
    assert read(reader, pack(VERSIONS[3:5])) == VERSIONS[3:5]


def test_parsed_versions_expire():
    now = NOW
    reader = _pack_reader.PackReader(lambda: now)
    first = read(reader, pack(VERSIONS))
    now += timedelta(minutes=1)
    assert read(reader, pack(VERSIONS))[0] is not first[0]


def test_a_small_pack_takes_little_memory_to_compress():
    tracemalloc.start()
    try:
        pack(VERSIONS)
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak < 2 * 1024 * 1024


def test_a_version_in_several_packs_is_retained_once():
    reader = _pack_reader.PackReader(lambda: NOW)
    entries = list(reader.iter_entries([pack(VERSIONS[:6]), pack(VERSIONS[5:]), pack(VERSIONS)]))
    assert len(entries) == 2 * len(VERSIONS) + 1
    assert len(set(map(id, entries))) == len(VERSIONS)


def test_later_reads_unpack_only_new_packs(monkeypatch):
    now, unpacked = NOW, []
    monkeypatch.setattr(_pack_reader, "iter_entries", lambda packed: unpacked.append(packed) or iter_entries(packed))
    reader, packs = _pack_reader.PackReader(lambda: now), [pack([version]) for version in VERSIONS]
    for count in range(1, len(packs) + 1):
        now += timedelta(hours=1)
        assert read(reader, *packs[:count]) == VERSIONS[:count]
    assert unpacked == packs


def test_a_full_cache_makes_way_for_current_packs(monkeypatch):
    monkeypatch.setattr(_pack_reader, "_MAX_BYTES", 2000)
    now = NOW
    reader, packs = _pack_reader.PackReader(lambda: now), [pack([version]) for version in VERSIONS]

    def is_retained(packed):
        first, second = (list(reader.iter_entries([packed])) for _ in range(2))
        return first[0] is second[0]

    list(reader.iter_entries(packs))
    assert not is_retained(packs[-1])
    now += timedelta(minutes=1)
    assert is_retained(packs[-1])
