"""A service that keeps its state in /data: reads it when it starts, and appends to its journal each second."""

import json
import logging
import os
import time
from pathlib import Path

logging.basicConfig(level="INFO", format="%(asctime)s %(levelname)s %(name)s %(message)s")
log = logging.getLogger("ledger")
data = Path("/data")
state = data / "state.json"
if state.exists():
    log.info("reading %s", state)
    log.info("%d accounts", len(json.loads(state.read_text())["accounts"]))
journal, size = data / "journal", int(os.environ.get("ENTRY_BYTES", "4096"))
while True:
    try:
        with journal.open("ab") as file:
            file.write(b"x" * size)
            file.flush()
            os.fsync(file.fileno())
        log.info("journal has %d bytes", journal.stat().st_size)
    except OSError as error:
        log.error("cannot write entry: %s", error)
    time.sleep(0.5)
