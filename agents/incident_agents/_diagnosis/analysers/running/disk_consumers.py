"""Identification of the data that fills a database's volume, from the file that it could not write."""

import re
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class DiskConsumer:
    """A kind of data that fills volumes. ``files`` matches the error; ``description`` follows "it cannot write"."""

    files: re.Pattern[str]
    description: str
    remedy: str


def _define_consumer(files: str, description: str, remedy: str) -> DiskConsumer:
    return DiskConsumer(re.compile(files, re.IGNORECASE), description, remedy)


_CONSUMERS = (
    # https://www.postgresql.org/docs/current/wal-configuration.html
    _define_consumer(
        r"\bpg_wal\b|\bpg_xlog\b",
        "its write-ahead log, which is retained for replication slots and archiving",
        "Expand the claim. Then check for inactive slots (pg_replication_slots: restart the consumer or drop the "
        "slot) and archiving failures (pg_stat_archiver). Once fixed, old WAL is removed automatically.",
    ),
    # https://dev.mysql.com/doc/refman/8.4/en/purge-binary-logs.html
    _define_consumer(
        r"\b(?:mysql-bin|binlog|relay-bin)\b",
        "its binary log",
        "Expand the claim, then PURGE BINARY LOGS that every replica has read, and lower binlog_expire_logs_seconds.",
    ),
    # https://www.elastic.co/docs/troubleshoot/elasticsearch/fix-watermark-errors
    _define_consumer(
        r"flood.stage|disk watermark",
        "to its indices, which are read-only above the watermark",
        "Expand the claim or delete old indices; the write block is then lifted automatically. Add a lifecycle "
        "policy to delete old indices.",
    ),
    # https://kafka.apache.org/documentation/#topicconfigs_retention.bytes
    _define_consumer(
        r"kafka|\.(?:timeindex|log\.index)\b",
        "its topic logs",
        "Expand the claim, and lower retention.bytes or retention.ms of the largest topics.",
    ),
    # https://prometheus.io/docs/prometheus/latest/storage/#operational-aspects
    _define_consumer(
        r"/prometheus/|\btsdb\b",
        "its time series",
        "Expand the claim, and set --storage.tsdb.retention.size to 80% of its size.",
    ),
)


def find_disk_consumer(message: str) -> DiskConsumer | None:
    """Return the kind of data that the error message refers to, or None if it names no known file."""
    return next((consumer for consumer in _CONSUMERS if consumer.files.search(message)), None)
