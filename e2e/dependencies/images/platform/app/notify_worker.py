"""Consumes a RabbitMQ queue, and calls each message's webhook."""

import json
import os
import threading
import time

import pika
import runtime
from pika.adapters.blocking_connection import BlockingChannel

log = runtime.start("worker")
QUEUE = os.environ["QUEUE"]
MIN_SECONDS = 60 / float(os.environ["RATE_LIMIT_PER_MINUTE"])


def deliver(message: dict[str, str]) -> None:
    if "callback" in message:
        runtime.request("POST", message["callback"])
    log.info("delivered message %s", message["id"])


def handle(channel: BlockingChannel, method: pika.spec.Basic.Deliver, _: object, body: bytes) -> None:
    began = time.monotonic()
    try:
        deliver(json.loads(body))
    except Exception:
        log.exception("delivery failed, requeueing")
        time.sleep(1)
        channel.basic_nack(method.delivery_tag, requeue=True)
    else:
        channel.basic_ack(method.delivery_tag)
        time.sleep(max(0, began + MIN_SECONDS - time.monotonic()))


def consume() -> None:
    while True:
        try:
            channel = pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"] + "?heartbeat=0")).channel()
            channel.queue_declare(QUEUE, durable=True)
            channel.basic_qos(prefetch_count=int(os.environ["PREFETCH"]))
            channel.basic_consume(QUEUE, handle)
            log.info("consuming from %s", QUEUE)
            channel.start_consuming()
        except pika.exceptions.ConnectionClosedByBroker:
            log.info("connection closed, consumer stopped")
            return
        except (pika.exceptions.AMQPError, OSError) as error:
            log.warning("broker connection failed, retrying in 5 s: %r", error)
            time.sleep(5)


threading.Thread(target=consume, daemon=True).start()
threading.Event().wait()
