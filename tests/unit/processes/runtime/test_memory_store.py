"""The coordinator opens local and external memory stores."""

from contextlib import closing
from pathlib import Path

import pytest

from incident_commander._adapters.memory import embedded
from incident_commander._processes.runtime.memory_store import load_search
from incident_commander.api.pattern import UNDATED, Pattern
from incident_commander.errors import ConfigurationError, StoreError


async def test_a_local_store_is_searched_but_never_indexed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(embedded, "_MAX_UNINDEXED_PATTERNS", 0)
    path, text = tmp_path / "memory.db", "ledger replica deadlock during vacuum"
    search = load_search(path)
    with pytest.raises(StoreError, match="does not exist"):
        await search(text, 1)
    with closing(embedded.EmbeddedStore(path)) as store:
        await store.keep([Pattern(uid="a", namespace="", name="a", began=UNDATED, says=text)])
        with pytest.raises(StoreError, match="missing or outdated"):
            await search(text, 1)
        store.index()
    assert [match.pattern.uid for match in await search(text, 1)] == ["a"]


def test_invalid_options_are_named(tmp_path: Path) -> None:
    path = tmp_path / "store.yaml"
    path.write_text("type: opensearch")
    with pytest.raises(ConfigurationError, match="url"):
        load_search(path)
