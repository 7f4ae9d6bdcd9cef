"""Request handlers that use PostgreSQL. Each function takes the version and returns a handler."""

import contextlib
import functools
import itertools
import logging
import os
import queue
import random
import threading
import time
from collections.abc import Callable

import psycopg2

logger = logging.getLogger("database")


def connect() -> psycopg2.extensions.connection:
    return psycopg2.connect(os.environ["DATABASE_URL"], connect_timeout=4, tcp_user_timeout=10_000)


def wait_for_database() -> None:
    while True:
        try:
            connect().close()
            return
        except psycopg2.OperationalError:
            logger.info("waiting for the database")
            time.sleep(3)


def execute(connection: psycopg2.extensions.connection, statement: str, *parameters: object) -> None:
    with connection, connection.cursor() as cursor:
        cursor.execute(statement, parameters)


def write_documents(documents: queue.Queue[bytes]) -> None:
    """Write queued documents to a table of at most 2,500 rows, and reconnect after an error."""
    upsert = "INSERT INTO documents VALUES (%s, %s) ON CONFLICT (id) DO UPDATE SET body = excluded.body"
    while True:
        wait_for_database()
        try:
            with contextlib.closing(connect()) as connection:
                execute(connection, "CREATE TABLE IF NOT EXISTS documents (id int PRIMARY KEY, body bytea)")
                while True:
                    execute(connection, upsert, random.randrange(2500), documents.get())
        except psycopg2.Error as error:
            logger.warning("reconnecting: %s", error)
            time.sleep(3)


def create_archive(version: str) -> Callable[[], object]:
    """Archive documents in the background. Requests succeed while the database is unavailable."""
    documents: queue.Queue[bytes] = queue.Queue(maxsize=100)
    threading.Thread(target=write_documents, args=(documents,), daemon=True).start()

    def handle() -> None:
        with contextlib.suppress(queue.Full):
            documents.put_nowait(random.randbytes(70_000))

    return handle


def create_invoices(version: str) -> Callable[[], object]:
    """Query through a pool without a size limit. Version 7.1.0 does not return the connection after a credit note."""
    wait_for_database()
    idle = []
    in_use = []
    numbers = itertools.count(1)

    def handle() -> None:
        in_use.append(idle.pop() if idle else connect())
        execute(in_use[-1], "SELECT now()")
        is_credit_note = next(numbers) % 21 == 0
        if not (version == "7.1.0" and is_credit_note):
            idle.append(in_use.pop())

    return handle


def create_tenants(version: str) -> Callable[[], object]:
    """Open one connection per tenant on first use. Most of the 36 tenants are rarely active."""
    wait_for_database()
    weights = [rank**-1.5 for rank in range(1, 37)]
    connect_tenant = functools.cache(lambda tenant: connect())
    return lambda: execute(connect_tenant(random.choices(range(len(weights)), weights)[0]), "SELECT now()")
