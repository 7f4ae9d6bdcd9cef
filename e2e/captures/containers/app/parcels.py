"""A worker that puts parcels into the queue at AMQP_URL, or takes them out with `--take`, with a `--pause` for each."""

import argparse
import logging
import os
import time

import pika

logging.basicConfig(level="INFO", format="%(asctime)s %(levelname)s %(name)s %(message)s")
logging.getLogger("pika").setLevel("WARNING")
log = logging.getLogger("parcels")
parser = argparse.ArgumentParser()
parser.add_argument("--take", action="store_true")
parser.add_argument("--pause", type=float, default=0.2)
parser.add_argument("--tires-after", type=float, default=1e9, help="seconds after which each takes much longer")
options = parser.parse_args()
started = time.monotonic()


def send(channel: pika.adapters.blocking_connection.BlockingChannel) -> None:
    parcel = 4711
    while True:
        parcel += 1
        channel.basic_publish("", "parcels", str(parcel).encode())
        log.info("parcel %d waits to be sent", parcel)
        channel.connection.sleep(options.pause)


def take(channel: pika.adapters.blocking_connection.BlockingChannel) -> None:
    channel.basic_qos(prefetch_count=1)
    for method, _, body in channel.consume("parcels"):
        needs = options.pause * (1 if time.monotonic() - started < options.tires_after else 50)
        channel.connection.sleep(needs)
        log.info("parcel %s was sent in %.1f s", body.decode(), needs)
        channel.basic_ack(method.delivery_tag)


while True:
    try:
        channel = pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])).channel()
        channel.queue_declare("parcels", durable=True)
        (take if options.take else send)(channel)
    except pika.exceptions.AMQPError as error:
        log.error("%s: %s", type(error).__name__, error)
        time.sleep(2)
