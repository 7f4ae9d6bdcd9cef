"""Reusing unpacked journal content never changes what is read."""

import tracemalloc
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._facts.kube.versions import from_json
from incident_commander._fixes.journal import pack_index, pack_reader
from incident_commander._fixes.journal.packing import decompress, format_line, pack, pack_lines

NOW = datetime(2026, 1, 1, tzinfo=UTC)
STORED = {"apiVersion": "v1", "kind": "ConfigMap", "resource": "configmaps", "name": "web", "at": NOW.isoformat()}
VERSIONS = [from_json(STORED | {"content": {"data": {"size": str(size)}}}) for size in range(10)]


def read(reader, *packs, namespace=None):
    reader.update([list(packs)])
    (versions,) = reader.read_versions(frozenset({namespace}), {("configmaps", namespace, "web")})
    return versions


def read_entries(reader, *packs):
    reader.update([list(packs)])
    return reader.read_recent(pack_reader.Selection(None, lambda _: True), "")[0]


@pytest.mark.parametrize(("limit", "is_reused"), [(0, False), (1000, False), (5000, False), (100_000, True)])
def test_each_read_returns_the_given_packs_under_any_size_limit(monkeypatch, limit, is_reused):
    monkeypatch.setattr(pack_reader, "_MAX_BYTES", limit)
    reader = pack_reader.PackReader(lambda: NOW)
    first, second = read(reader, pack(VERSIONS)), read(reader, pack(VERSIONS), b"corrupt")
    assert first == second == VERSIONS
    assert (first[-1] is second[-1]) is is_reused
    assert read(reader, pack(VERSIONS[3:5])) == VERSIONS[3:5]


def test_parsed_versions_expire():
    now = NOW
    reader = pack_reader.PackReader(lambda: now)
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
    reader = pack_reader.PackReader(lambda: NOW)
    entries = read_entries(reader, pack(VERSIONS[:6]), pack(VERSIONS[5:]), pack(VERSIONS))
    assert len(entries) == 2 * len(VERSIONS) + 1
    assert len(set(map(id, entries))) == len(VERSIONS)


def test_later_reads_unpack_only_new_packs(monkeypatch):
    now, unpacked = NOW, []
    monkeypatch.setattr(pack_index, "decompress", lambda data, *n: unpacked.append(data) or decompress(data, *n))
    reader, packs = pack_reader.PackReader(lambda: now), [pack([version]) for version in VERSIONS]
    for count in range(1, len(packs) + 1):
        now += timedelta(hours=1)
        assert read(reader, *packs[:count]) == VERSIONS[:count]
    assert unpacked == [packed for packed in packs for _ in ("index", "read")]


def test_a_corrupt_line_hides_only_the_rest_of_its_pack():
    lines = [format_line(VERSIONS[0]) + b"\r", format_line(VERSIONS[1]), b"corrupt", format_line(VERSIONS[2])]
    reader = pack_reader.PackReader(lambda: NOW)
    assert read(reader, pack_lines(lines), pack(VERSIONS)[:-9], pack(VERSIONS[9:])) == [*VERSIONS[:2], VERSIONS[9]]


def test_a_full_cache_makes_way_for_current_packs(monkeypatch):
    monkeypatch.setattr(pack_reader, "_MAX_BYTES", 2000)
    now = NOW
    reader = pack_reader.PackReader(lambda: now)
    packs = [pack([replace(version, at=NOW + timedelta(hours=hour))]) for hour, version in enumerate(VERSIONS)]

    def is_last_retained():
        selection = pack_reader.Selection(None, lambda _: True)
        first, second = (reader.read_recent(selection, "2026-01-01T09")[0] for _ in range(2))
        return first[0] is second[0]

    read_entries(reader, *packs)
    assert not is_last_retained()
    now += timedelta(minutes=1)
    assert is_last_retained()


@pytest.mark.parametrize(("seconds", "max_bytes", "retained"), [(0, 10**6, 20), (6, 10**6, 2), (0, 7000, 4)])
def test_only_recently_read_namespaces_are_retained(monkeypatch, seconds, max_bytes, retained):
    monkeypatch.setattr(pack_reader, "_MAX_BYTES", max_bytes)
    now, namespaces = NOW, [f"team-{number:02}" for number in range(20)]
    reader, packed = pack_reader.PackReader(lambda: now), pack([replace(VERSIONS[0], namespace=n) for n in namespaces])
    for namespace in namespaces:
        now += timedelta(seconds=seconds)
        assert len(read(reader, packed, namespace=namespace)) == 1
    entries = [entry for extract in reader._extracts.values() for entry in extract.entries]
    assert [entry.name[1] for entry in entries] == namespaces[-retained:]


def test_a_pack_that_inflates_is_read_whole_but_takes_no_space_in_the_index():
    reader, other = pack_reader.PackReader(lambda: NOW), replace(VERSIONS[1], namespace="shop")
    packed = pack([*[VERSIONS[0]] * 5000, other])
    assert read(reader, packed, namespace="shop") == [other]
    assert len(read_entries(reader, packed)) == 5001
    assert [summary.lines for summary in reader._journals[0].summaries] == [None]
