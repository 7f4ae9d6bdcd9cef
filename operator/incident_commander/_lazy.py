"""Deferral of start-up work that most processes never need."""

import gc
import re
from typing import Any, AnyStr, cast

_MAX_START_UP_OBJECTS = 500_000


class _LazyPattern:
    def __init__(self, pattern: Any, flags: int) -> None:
        self.pattern, self._flags = pattern, flags

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        value = vars(self)[name] = getattr(re.compile(self.pattern, self._flags), name)
        return value


def compile_lazily[AnyStr: (bytes, str)](pattern: AnyStr, flags: int = 0) -> re.Pattern[AnyStr]:
    """Return a pattern that is compiled on first use. Call its methods: the functions of ``re`` do not accept it."""
    return cast("re.Pattern[AnyStr]", _LazyPattern(pattern, flags))


def postpone_collection() -> None:
    """Postpone the first garbage collection, since imports create many objects and little garbage."""
    thresholds = gc.get_threshold()
    if thresholds[0] == _MAX_START_UP_OBJECTS:
        return

    def restore(phase: str, info: object) -> None:
        gc.set_threshold(*thresholds)
        gc.callbacks.remove(restore)

    gc.set_threshold(_MAX_START_UP_OBJECTS)
    gc.callbacks.append(restore)
