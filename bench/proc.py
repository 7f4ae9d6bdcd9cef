"""Process statistics from /proc."""

import os
from contextlib import suppress
from pathlib import Path


def resident_mib(pid: int) -> float:
    """Return the current resident memory (VmRSS) in MiB."""
    return _memory(pid, "VmRSS")


def anonymous_mib(pid: int) -> float:
    """Return the resident memory without mapped files (RssAnon) in MiB. The kernel may evict those at any time."""
    return _memory(pid, "RssAnon")


def peak_mib(pid: int) -> float:
    """Return the peak resident memory (VmHWM) in MiB."""
    return _memory(pid, "VmHWM")


def cpu_seconds(pid: int) -> float:
    """Return the user plus system CPU time."""
    fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def count_sockets(pid: int) -> int:
    """Return the number of open sockets, including listeners."""
    count = 0
    for descriptor in Path(f"/proc/{pid}/fd").iterdir():
        with suppress(FileNotFoundError):  # Closed meanwhile.
            count += str(descriptor.readlink()).startswith("socket:")
    return count


def _memory(pid: int, name: str) -> float:
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    line = next(line for line in lines if line.startswith(f"{name}:"))
    return round(int(line.split()[1]) / 1024, 1)
