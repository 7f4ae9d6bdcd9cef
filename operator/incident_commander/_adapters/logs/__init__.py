"""Log stores."""

from incident_commander._adapters.logs import elasticsearch, loki, victorialogs
from incident_commander._core.ports import Driver
from incident_commander._core.ports.log_store import LogStore

DRIVERS: dict[str, Driver[LogStore]] = {
    driver.name: driver for driver in (victorialogs.DRIVER, loki.DRIVER, *elasticsearch.DRIVERS)
}
