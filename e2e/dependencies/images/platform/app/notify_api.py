"""Accepts notifications and publishes them to RabbitMQ."""

import json
import os
import threading

import pika
import runtime
import web

log = runtime.start("api")
QUEUE, DIGEST_QUEUE = os.environ["QUEUE"], os.environ["DIGEST_QUEUE"]
DIGEST_EVERY = int(os.environ["DIGEST_EVERY"])
PERSISTENT = pika.BasicProperties(delivery_mode=2)
lock = threading.Lock()


def connect() -> pika.adapters.blocking_connection.BlockingChannel:
    opened = pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"] + "?heartbeat=0")).channel()
    for queue in (QUEUE, DIGEST_QUEUE):
        opened.queue_declare(queue, durable=True)
    return opened


def publish(query: web.Query) -> object:
    global channel
    with lock:
        if not channel.is_open:
            channel = connect()
        channel.basic_publish("", QUEUE, json.dumps(query), PERSISTENT)
        if DIGEST_EVERY and int(query["id"]) % DIGEST_EVERY == 0:
            channel.basic_publish("", DIGEST_QUEUE, json.dumps({"id": query["id"]}), PERSISTENT)
    return {"queued": query["id"]}


channel = connect()
web.serve(log, {"/messages": publish})
