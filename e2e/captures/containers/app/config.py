"""A controller that looks at the ConfigMaps of its namespace. `--patient`: goes on when it gets no answer."""

import logging
import sys
import time

from kubernetes import client, config
from urllib3.exceptions import HTTPError

logging.basicConfig(level="INFO", format="%(asctime)s %(levelname)s %(name)s %(message)s")
log = logging.getLogger("reloader")
config.load_incluster_config()
with open("/var/run/secrets/kubernetes.io/serviceaccount/namespace") as file:
    namespace = file.read()
while True:
    try:
        found = client.CoreV1Api().list_namespaced_config_map(namespace)
        log.info("%d ConfigMaps", len(found.items))
    except (client.ApiException, HTTPError) as error:
        if "--patient" not in sys.argv:
            raise
        log.error("cannot list ConfigMaps: %s", error)
    time.sleep(3)
