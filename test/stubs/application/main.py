"""Uses exported stubs beside common.py. Usage: main.py SCENARIO ADDRESS TOPIC. It prints the outcome."""

import sys
import time
from concurrent.futures import ThreadPoolExecutor

import grpc

import common
from fleetmq.client import consumer_pb2, consumer_pb2_grpc, producer_pb2, producer_pb2_grpc
from fleetmq.common import errors_pb2, status_pb2, types_pb2
from fleetmq.v1 import fleetmq_pb2, fleetmq_pb2_grpc

scenario, address, topic = sys.argv[1:]
partition = types_pb2.TopicPartition(topic=topic)
OWN_CONNECTION = ("grpc.use_local_subchannel_pool", 1)
RETRY_BUFFER = ("grpc.per_rpc_retry_buffer_size", 4 * 1024 * 1024)


def open_channel(*options):
    with open("grpc-service-config.json") as config:
        return grpc.insecure_channel(address, [("grpc.service_config", config.read()), ("grpc.enable_http_proxy", 0), *options])


def write(channel, value=common.ITEM, timeout=60):
    request = producer_pb2.ProduceRequest(topic_partition=partition, records=[{"value": value}], acks="ACK_ALL")
    try:
        return producer_pb2_grpc.ProducerServiceStub(channel).Produce(request, timeout=timeout).error_message or "OK"
    except grpc.RpcError as error:
        return error.code().name


def channels():
    """Writes on other channels while a subscription holds the only stream of its connection."""
    request = consumer_pb2.SubscribeRequest(partitions=[{"topic_partition": partition}], heartbeat_interval={"nanos": 1})
    reading = open_channel()
    subscription = consumer_pb2_grpc.ConsumerServiceStub(reading).Subscribe(request)
    next(subscription)
    print(write(open_channel(), timeout=1), write(open_channel(OWN_CONNECTION)))
    subscription.cancel()


def load():
    """Writes requests that exceed gRPC's default retry buffer, for several lifetimes of a connection."""
    channel = open_channel(RETRY_BUFFER)
    end = time.monotonic() + 4

    def outcomes(_):
        seen = set()
        while time.monotonic() < end:
            seen.add(write(channel, bytes(300_000)))
        return seen

    print(*set().union(*ThreadPoolExecutor(4).map(outcomes, range(4))))


def details():
    """Reads an error's detail with only the exported stubs."""
    try:
        fleetmq_pb2_grpc.MessageServiceStub(open_channel()).Pull(fleetmq_pb2.PullRequest(topic="missing"))
    except grpc.RpcError as error:
        status = status_pb2.RpcStatus.FromString(dict(error.trailing_metadata())["grpc-status-details-bin"])
        print(errors_pb2.ErrorCode.Name(errors_pb2.ErrorResponse.FromString(status.details[0].value).code))


{"channels": channels, "details": details, "load": load}[scenario]()
