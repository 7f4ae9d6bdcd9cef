"""Restrict this process irrevocably, then execute a tool: ``confine.py MEMORY FILE_SIZE SECONDS TOOL ARGUMENT...``.

The tool cannot open sockets. With Landlock, it can read only the working directory, the tools and the system's
libraries, and write only to ``tmp``. This script starts once per render, so it imports very little.
"""

import ctypes
import errno
import os
import resource
import struct
import sys

TOOLS = ("helm", "kustomize")
EXIT_NOT_CONFINED = 125

# Per machine: the audit architecture, and the number of the socket system call.
_MACHINES = {"x86_64": (0xC000003E, 41), "aarch64": (0xC00000B7, 198)}
_IO_URING_SETUP, _CREATE_RULESET, _ADD_RULE, _RESTRICT_SELF = 425, 444, 445, 446
_EXECUTE, _WRITE_FILE, _READ_FILE, _READ_DIR, _ALL_ACCESS = 1, 2, 4, 8, (1 << 13) - 1
_PR_SET_SECCOMP, _PR_SET_NO_NEW_PRIVS, _SECCOMP_MODE_FILTER = 22, 38, 2


def has_landlock() -> bool:
    """Return True if the kernel and the container runtime allow Landlock."""
    try:
        return sys.platform == "linux" and _call("syscall", _CREATE_RULESET, 0, 0, 1) > 0
    except OSError:
        return False


def _call(function: str, *arguments: int | bytes) -> int:
    values = (ctypes.c_long(value) if isinstance(value, int) else value for value in arguments)
    result: int = getattr(ctypes.CDLL(None, use_errno=True), function)(*values)
    if result < 0:
        raise OSError(ctypes.get_errno(), f"{function} {arguments[0]!r} failed")
    return result


def _deny_sockets() -> None:
    architecture, socket = _MACHINES[os.uname().machine]
    load, jump_if_equal, jump_if_at_least, finish = 0x20, 0x15, 0x35, 0x06
    instructions = [
        (load, 0, 0, 4),  # the architecture
        (jump_if_equal, 0, 5, architecture),
        (load, 0, 0, 0),  # the system call
        (jump_if_at_least, 3, 0, 0x40000000),  # the x32 ABI
        (jump_if_equal, 2, 0, socket),
        (jump_if_equal, 1, 0, _IO_URING_SETUP),
        (finish, 0, 0, 0x7FFF0000),  # SECCOMP_RET_ALLOW
        (finish, 0, 0, 0x00050000 | errno.EPERM),  # SECCOMP_RET_ERRNO
    ]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *item) for item in instructions))
    _call("prctl", _PR_SET_SECCOMP, _SECCOMP_MODE_FILTER, struct.pack("HP", len(instructions), ctypes.addressof(code)))


def _restrict_files(tools: str) -> None:
    rules = {".": _READ_FILE | _READ_DIR, "tmp": _ALL_ACCESS & ~_EXECUTE, os.devnull: _READ_FILE | _WRITE_FILE}
    libraries = f"/lib/{os.uname().machine}-linux-gnu", "/lib64"
    rules |= dict.fromkeys((*libraries, *(f"{tools}/{tool}" for tool in TOOLS)), _READ_FILE | _EXECUTE)
    ruleset = _call("syscall", _CREATE_RULESET, struct.pack("Q", _ALL_ACCESS), 8, 0)
    for path, access in rules.items():
        if os.access(path, os.F_OK):
            _call("syscall", _ADD_RULE, ruleset, 1, struct.pack("=Qi", access, os.open(path, os.O_PATH)), 0)
    _call("syscall", _RESTRICT_SELF, ruleset, 0)


def _main(memory: str, file_size: str, seconds: str, *command: str) -> None:
    limits = {resource.RLIMIT_DATA: memory, resource.RLIMIT_FSIZE: file_size, resource.RLIMIT_CPU: seconds}
    for kind, limit in (limits | {resource.RLIMIT_CORE: "0"}).items():
        resource.setrlimit(kind, (int(limit), int(limit)))
    _call("prctl", _PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
    _deny_sockets()
    if has_landlock():
        _restrict_files(os.path.dirname(command[0]))
    os.execv(command[0], command)  # noqa: S606


if __name__ == "__main__":
    try:
        _main(*sys.argv[1:])
    except (OSError, ValueError, KeyError, AttributeError) as error:
        sys.stderr.write(str(error))
        sys.exit(EXIT_NOT_CONFINED)
