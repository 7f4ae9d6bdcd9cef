"""Parse an operating system error into its operation, object and errno.

An errno means different things in different calls: ENOSPC from ``inotify_add_watch`` is not a full disk. See the
ERRORS section of each call in https://man7.org/linux/man-pages/dir_section_2.html
"""

import re
from dataclasses import dataclass
from functools import lru_cache

from incident_commander._lazy_regex import compile_lazily

_ERRNOS = {
    "EPERM": (1, "operation not permitted"),
    "ENOENT": (2, "no such file or directory"),
    "EIO": (5, "input/output error"),
    "ENOEXEC": (8, "exec format error"),
    "EAGAIN": (11, "resource temporarily unavailable"),
    "ENOMEM": (12, "cannot allocate memory"),
    "EACCES": (13, "permission denied"),
    "EBUSY": (16, "resource busy"),
    "ENFILE": (23, "too many open files in system"),
    "EMFILE": (24, "too many open files"),
    "ENOSPC": (28, "no space left on device"),
    "EROFS": (30, "read-only file system"),
    "EADDRNOTAVAIL": (99, "cannot assign requested address"),
    "ETIMEDOUT": (110, "connection timed out|i/o timeout"),
    "ECONNREFUSED": (111, "connection refused"),
    "EHOSTUNREACH": (113, "no route to host"),
    "ESTALE": (116, "stale (?:nfs )?file handle"),
    "EDQUOT": (122, "disk quota exceeded"),
}
"""Linux numbers and texts. The ``errno`` module has those of the machine that runs the CLI."""
_ERRNO = compile_lazily(
    "|".join(
        rf"\b(?P<{name}>{name}|{text}|(?:errno|os error)[ =:]{{1,3}}{number})\b"
        for name, (number, text) in _ERRNOS.items()
    ),
    re.IGNORECASE,
)
_OPERATIONS = {
    "watch": r"(?:i|fs|fa)notify\w*|(?:add_?|new|file|fs)?watch(?:e[rs]|ers|ing)?|file target manager",
    "ipc": r"semget|shmget|msgget|mq_open|semaphores?",
    "keyring": r"keyctl|add_key|keyring|session key",
    "bpf": r"e?bpf\w*|update map",
    "bind": r"bind(?! mount)(?:ing|exception)?|listen",
    "connect": r"connect(?:ing|exception)?|dial|sendto",
    "exec": r"exec(?:v[ep]?)?|spawn",
    "fork": r"fork|pthread_create",
    "privilege": r"setrlimit|ulimit|mlock(?:all)?|set(?:e|res?)?[ug]id|setgroups|capset|unshare|chroot|sysctl",
    "file": r"open(?:at|ing)?|p?write|writing|read|mkdir|l?stat|rename|unlink|chown|chmod|copy|f?sync|flush"
    r"|save|accept4?",
}
"""System calls and the words that runtimes use for them, by family."""
_OPERATION = compile_lazily(
    "|".join(rf"(?<![\w\[-])(?P<{family}>{words})(?![\w\]=-]|\.\w)" for family, words in _OPERATIONS.items()),
    re.IGNORECASE,
)
_OBJECT = compile_lazily(r"(?<![\w/:])\.{0,2}/[\w.@+/-]+|(?:\b\d{1,3}(?:\.\d{1,3}){3}|\[[\da-f:]+\]|(?<= )):\d{1,5}\b")
_OWN_PATH = compile_lazily(r"(?:\] [\w -]+:|: [\w -]+, \w+) '/")
"""Python and Node.js put the path after the errno's text. An earlier path, such as a request's, is only context."""
_PSEUDO_FILES = {"/dev/shm": "shm", "/sys/fs/cgroup": "cgroup", "/sys/fs/bpf": "bpf", "/proc/sys": "privilege"}  # noqa: S108
_MAX_DISTANCE = 200
"""How many characters from the errno the operation and object are searched."""


@dataclass(frozen=True, slots=True)
class SystemCallError:
    """A failed call. ``operation`` and ``object`` are empty if the message omits them."""

    operation: str
    object: str
    errno: str
    family: str
    """The kind of call, such as ``watch`` or ``bind``. The default is ``file``."""


@lru_cache(maxsize=512)
def parse_system_error(message: str) -> SystemCallError | None:
    """Return the error in a message, or None if it has no errno.

    Wrapped errors name the innermost operation last before the errno. Node.js names it after the errno's text.
    """
    errno = _ERRNO.search(message)
    if errno is None:
        return None
    before, after = message[: errno.start()][-_MAX_DISTANCE:], message[errno.end() :][:_MAX_DISTANCE]
    earlier, later = (list(_OPERATION.finditer(_ERRNO.sub("", _OBJECT.sub("", text)))) for text in (before, after))
    is_node_style = errno[0] == errno.lastgroup and after.startswith(":")
    operation = next(iter(later + earlier[::-1] if is_node_style else earlier[::-1] + later), None)
    leading = [] if _OWN_PATH.match(after) else _OBJECT.findall(before)[::-1]
    target = next(iter(leading + _OBJECT.findall(after)), "")
    family = str(operation.lastgroup) if operation else "file"
    if family == "file":
        family = next((kind for path, kind in _PSEUDO_FILES.items() if f"{target}/".startswith(f"{path}/")), family)
    return SystemCallError(operation[0] if operation else "", target, str(errno.lastgroup), family)
