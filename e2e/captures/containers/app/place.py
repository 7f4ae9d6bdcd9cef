"""Orders by gRPC: takes them, or places one each second with who does (`xds:///orders`: whom the mesh says)."""

import logging
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import grpc

logging.basicConfig(level="INFO", format="%(asctime)s %(levelname)s %(name)s %(message)s")
log = logging.getLogger("orders")

if len(sys.argv) == 1:
    place = grpc.unary_unary_rpc_method_handler(lambda order, context: order)
    server = grpc.server(ThreadPoolExecutor(8))
    server.add_generic_rpc_handlers((grpc.method_handlers_generic_handler("shop.Orders", {"Place": place}),))
    server.add_insecure_port("0.0.0.0:8080")
    server.start()
    log.info("listening on port 8080")
    server.wait_for_termination()

call = grpc.insecure_channel(sys.argv[1]).unary_unary("/shop.Orders/Place")
order = 4711
while True:
    order += 1
    try:
        call(str(order).encode(), timeout=2)
        log.info("order %d is done", order)
    except grpc.RpcError as error:
        log.error("order %d failed: %s: %s", order, error.code().name, error.details())
    time.sleep(1)
