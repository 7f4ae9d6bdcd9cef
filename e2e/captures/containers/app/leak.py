"""A proxy that never closes the connections it makes to `HOST PORT`."""

import logging
import socket
import sys
import time

logging.basicConfig(level="INFO", format="%(asctime)s %(levelname)s %(name)s %(message)s")
log = logging.getLogger("proxy")
held = []
while True:
    try:
        held.append(socket.create_connection((sys.argv[1], int(sys.argv[2]))))
        log.info("%d connections are open", len(held))
    except OSError as error:
        log.error("cannot connect to %s: %s", sys.argv[1], error)
    time.sleep(0.2)
