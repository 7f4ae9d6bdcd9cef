"""Entry points of ``incident-commander`` and the kubectl plugin ``kubectl incident``.

Imports are lazy so that Ctrl-C during startup exits without a traceback.
"""

import atexit
import errno
import gc
import io
import os
import sys

lazy from incident_commander._cli import apps, plain

_SIGINT_EXIT_CODE = 130
"""The conventional exit code for SIGINT."""
_MAX_START_UP_OBJECTS = 500_000


def main() -> None:
    """Run ``incident-commander``."""
    _run("incident-commander", full=True)


def plugin() -> None:
    """Run ``kubectl incident``, which kubectl finds in PATH as ``kubectl-incident``."""
    _run("kubectl incident", full=False)


def _run(name: str, *, full: bool) -> None:
    """Run the full CLI or the kubectl plugin, exiting without a traceback on Ctrl-C."""
    try:
        _tune_interpreter()
        _run_app(name, full)
    except KeyboardInterrupt:
        sys.exit(_SIGINT_EXIT_CODE)


def _tune_interpreter() -> None:
    """Avoid the start-up and exit costs that only an entry point can control."""
    _postpone_collection()
    atexit.register(gc.freeze)  # Skip the final collections.
    # Importing NumPy starts a spinning thread per core of the node, and no array here is large enough to use them.
    os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
    _import_kubernetes_lazily()


def _postpone_collection() -> None:
    """Postpone the first garbage collection, since imports create many objects and little garbage."""
    thresholds = gc.get_threshold()
    if thresholds[0] == _MAX_START_UP_OBJECTS:
        return

    def restore(phase: str, info: object) -> None:
        gc.set_threshold(*thresholds)
        gc.callbacks.remove(restore)

    gc.set_threshold(_MAX_START_UP_OBJECTS)
    gc.callbacks.append(restore)


def _import_kubernetes_lazily() -> None:
    """Make the imports in the Kubernetes client's two top-level packages lazy.

    Only its credential loaders are needed, but these packages also import three clients, requests and oauthlib.
    """
    mode = sys.get_lazy_imports()
    sys.set_lazy_imports_filter(lambda importer, *_: importer in ("kubernetes", "kubernetes.aio"))
    sys.set_lazy_imports("all")
    import kubernetes.aio  # noqa: F401

    sys.set_lazy_imports(mode)
    sys.set_lazy_imports_filter(None)


def _run_app(name: str, full: bool) -> None:
    """Run the full CLI or the kubectl plugin, and report output errors such as a full disk."""
    for stream in (sys.stdout, sys.stderr):
        # Replace characters that the terminal cannot encode instead of raising.
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(errors=plain.NAME)
    try:
        try:
            app = apps.full_app() if full else apps.plugin_app()
            apps.select_command(app, "".join(sys.argv[1:2]))(prog_name=name)
        finally:
            sys.stdout.flush()
    except OSError as error:
        if error.errno not in _OUTPUT_ERRNOS:
            raise
        # Discard buffered output, so that the flush at exit does not fail again.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        sys.exit(f"error: cannot write the output\ncause: {error.strerror}\nnext:  free space, or write elsewhere")


_OUTPUT_ERRNOS = frozenset({errno.ENOSPC, errno.EDQUOT, errno.EFBIG, errno.EIO})
"""Errors from the file or device behind standard output."""
