"""The control plane of a mesh without proxies: tells gRPC clients where a service is, and which calls of it to abort.

What it says is of Envoy's xDS protocol, version 3; the clients' own library does the rest (gRPC proposals A27, A33).
"""

import argparse
import logging
import socket
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor

import grpc
from envoy.config.cluster.v3.cluster_pb2 import Cluster
from envoy.config.endpoint.v3.endpoint_pb2 import ClusterLoadAssignment
from envoy.config.listener.v3.listener_pb2 import Listener
from envoy.extensions.filters.http.fault.v3.fault_pb2 import HTTPFault
from envoy.extensions.filters.http.router.v3.router_pb2 import Router
from envoy.extensions.filters.network.http_connection_manager.v3 import http_connection_manager_pb2 as http
from envoy.service.discovery.v3 import ads_pb2_grpc
from envoy.service.discovery.v3.discovery_pb2 import DiscoveryRequest, DiscoveryResponse
from google.protobuf.json_format import ParseDict

logging.basicConfig(level="INFO", format="%(asctime)s %(levelname)s %(name)s %(message)s")
log = logging.getLogger("mesh")

parser = argparse.ArgumentParser()
parser.add_argument("service")
parser.add_argument("port", type=int)
parser.add_argument("--abort", type=int, default=0, help="per cent of the calls that are to fail")
options = parser.parse_args()

route = {"match": {"prefix": ""}, "route": {"cluster": options.service}}
hosts = [{"name": options.service, "domains": ["*"], "routes": [route]}]
manager = ParseDict({"route_config": {"name": options.service, "virtual_hosts": hosts}}, http.HttpConnectionManager())
abort = {"grpc_status": grpc.StatusCode.UNAVAILABLE.value[0], "percentage": {"numerator": options.abort}}
for name, settings in (("fault", ParseDict({"abort": abort}, HTTPFault())), ("router", Router())):
    manager.http_filters.add(name=f"envoy.filters.http.{name}").typed_config.Pack(settings)
listener = Listener(name=options.service)
listener.api_listener.api_listener.Pack(manager)
source = {"eds_config": {"ads": {}}}
cluster = ParseDict({"name": options.service, "type": "EDS", "eds_cluster_config": source}, Cluster())
address = {"address": socket.gethostbyname(options.service), "port_value": options.port}
endpoint = {"endpoint": {"address": {"socket_address": address}}}
places = [{"locality": {"zone": "a"}, "load_balancing_weight": 1, "lb_endpoints": [endpoint]}]
endpoints = ParseDict({"cluster_name": options.service, "endpoints": places}, ClusterLoadAssignment())
known = {message.DESCRIPTOR.full_name: message for message in (listener, cluster, endpoints)}


class Discovery(ads_pb2_grpc.AggregatedDiscoveryServiceServicer):
    def StreamAggregatedResources(  # noqa: N802 - as the protocol calls it
        self, requests: Iterable[DiscoveryRequest], context: grpc.ServicerContext
    ) -> Iterator[DiscoveryResponse]:
        for request in requests:
            if request.error_detail.message:
                log.error("%s refuses: %s", request.node.id, request.error_detail.message)
            if request.response_nonce:
                continue
            answer = DiscoveryResponse(version_info="1", nonce="1", type_url=request.type_url)
            answer.resources.add().Pack(known[request.type_url.rpartition("/")[2]])
            yield answer


server = grpc.server(ThreadPoolExecutor(8))
ads_pb2_grpc.add_AggregatedDiscoveryServiceServicer_to_server(Discovery(), server)
server.add_insecure_port("0.0.0.0:8080")
server.start()
log.info("serving %s", options.service)
server.wait_for_termination()
