"""Parsing of the maximum heap size from JVM startup logs."""

import re

from incident_agents._diagnosis.case import Case
from incident_commander._core.ports import Object
from incident_commander._facts.snapshot import citing
from incident_commander.api.statement import Citation

_UNITS = {"K": 1 << 10, "M": 1 << 20, "G": 1 << 30}
_MAX_HEAP_PATTERN = re.compile(
    # -Xlog:gc+init: https://github.com/openjdk/jdk/blob/master/src/hotspot/share/gc/shared/gcInitLogger.cpp
    r"Heap Max Capacity: (?P<size>\d{1,9})(?P<unit>[KMG])|"
    # -XshowSettings:vm: https://github.com/openjdk/jdk/blob/master/src/java.base/share/classes/sun/launcher/LauncherHelper.java
    r"Max\. Heap Size(?: \(Estimated\))?: (?P<shown>\d{1,9}(?:\.\d{1,3})?)(?P<of>[KMG])"
)
_KEYWORDS = ("heap max capacity", "max. heap size")


def find_max_heap(case: Case, pod: Object, container: str) -> tuple[int, Citation] | None:
    """Return the JVM's maximum heap size in bytes and a citation of the log line, or None."""
    for log in case.logs(pod, container):
        for remark in case.listen(log).iter_containing(_KEYWORDS):
            if (match := _MAX_HEAP_PATTERN.search(remark.line)) is not None:
                size = float(match["size"] or match["shown"]) * _UNITS[match["unit"] or match["of"]]
                return int(size), citing.cite_log(log, remark.line)
    return None
