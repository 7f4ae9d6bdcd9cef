"""Request handlers without a database. Each function takes the version and returns a handler."""

import asyncio
import functools
import itertools
import os
import random
from collections.abc import Callable
from pathlib import Path

KIB = 1024


def allocate(mean_kibibytes: int) -> bytes:
    """Return resident memory whose size varies around the given mean."""
    return b"x" * int(mean_kibibytes * KIB * random.uniform(0.5, 1.5))


def create_geocoder(version: str) -> Callable[[], object]:
    """Cache every map tile that is requested. The map has 700 tiles."""
    load_tile = functools.cache(lambda tile: allocate(275))
    return lambda: load_tile(random.randrange(700))


def create_journal(version: str) -> Callable[[], object]:
    """Write records to a ring of files and read them back, which fills the active page cache."""
    directory = Path(os.environ["DATA_DIRECTORY"])
    slots = itertools.cycle(range(880))

    def handle() -> None:
        path = directory / f"{next(slots)}.record"
        record = allocate(160)
        path.write_bytes(record)
        for reader in ("indexer", "shipper"):
            if path.read_bytes() != record:
                raise OSError(f"the {reader} read a corrupt record from {path}")

    return handle


def create_ledger(version: str) -> Callable[[], object]:
    """Retain a copy of the whole ledger after each entry, so that memory grows quadratically."""
    entries = []
    snapshots = []

    def handle() -> None:
        entries.append(random.randbytes(350))
        snapshots.append(b"".join(entries))

    return handle


def create_recommendations(version: str) -> Callable[[], object]:
    """Cache features by user. Version 3.1.0 also collects traces that nothing exports."""
    load_features = functools.lru_cache(maxsize=160)(lambda user: allocate(380))
    traces = []

    def handle() -> None:
        load_features(random.randrange(2000))
        if version == "3.1.0":
            traces.append(allocate(185))

    return handle


def create_translations(version: str) -> Callable[[], object]:
    """Load each of nine language models on first use. Most of the languages are rarely requested."""
    weights = [900, 40, 12, 7, 5, 3, 2, 2, 1]
    load_model = functools.cache(lambda language: b"x" * (20 * KIB * KIB))
    return lambda: load_model(random.choices(range(len(weights)), weights)[0])


def create_webhooks(version: str) -> Callable[[], object]:
    """Run each delivery on a new event loop that is never closed. A loop holds three file descriptors."""
    loops = []

    def handle() -> None:
        has_subscriber = random.random() < 0.7
        if has_subscriber:
            loops.append(asyncio.new_event_loop())
            loops[-1].run_until_complete(asyncio.sleep(0))

    return handle
