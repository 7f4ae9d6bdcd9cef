"""The rule by which caches keep a decision from using state that is older than the decision.

Serial numbers order reads and decisions within a process, so the rule needs no clock.
"""

import itertools
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from contextvars import ContextVar

_serials = itertools.count(1)
_decision: ContextVar[int] = ContextVar("decision", default=0)


@contextmanager
def require_fresh_reads() -> Iterator[None]:
    """Limit this task and its children to consistent reads that are requested from now on, by any task."""
    token = _decision.set(next(_serials))
    try:
        yield
    finally:
        _decision.reset(token)


def needs_fresh_reads() -> bool:
    """Return True inside ``require_fresh_reads``."""
    return bool(_decision.get())


def stamp_read() -> int:
    """Return the stamp to cache with a read that is about to start. It is 0 if the read may lag."""
    return next(_serials) if needs_fresh_reads() else 0


@contextmanager
def stamp_new_reads() -> Iterator[int]:
    """Yield the stamp for a result that other decisions will share. The block reuses no earlier read of this one."""
    with require_fresh_reads() if needs_fresh_reads() else nullcontext():
        yield stamp_read()


def may_reuse(stamp: int, *, expired: bool = False) -> bool:
    """Return True if a cached read may be used. Inside ``require_fresh_reads``, only the stamp decides."""
    return stamp > _decision.get() if needs_fresh_reads() else not expired
