"""Writes a protobuf message to the topic `postcards`, then prints all records of that topic."""
import os
import random
import sys
import uuid
from pathlib import Path

import grpc

# grpcio-tools compiles the .proto files on import. An application would generate the stubs once, at build time.
sys.path.append(str(Path(__file__).resolve().parents[2] / "proto"))
sys.path.append(str(Path(__file__).resolve().parents[1] / "proto"))
example = grpc.protos("example/postcard.proto")
types = grpc.protos("common/types.proto")
producer, producer_grpc = grpc.protos_and_services("client/producer.proto")
consumer, consumer_grpc = grpc.protos_and_services("client/consumer.proto")

TOPIC = "postcards"


def check(result):
    """A call can succeed while its result, or one partition in it, reports an error."""
    if result.error_code or result.error_message:
        raise RuntimeError(result.error_message)
    return result


def produce(channel, postcard):
    request = producer.ProduceRequest(
        topic_partition=types.TopicPartition(topic=TOPIC, partition=0),
        records=[types.Record(value=postcard.SerializeToString())],
        acks=types.ACK_ALL,  # The default, ACK_NONE, can lose records.
        idempotency_key=str(uuid.uuid4()),  # Makes it safe to retry this request.
    )
    return check(producer_grpc.ProducerServiceStub(channel).Produce(request, timeout=30)).offset


def consume(channel):
    """Yields the topic's records until it has caught up."""
    stub = consumer_grpc.ConsumerServiceStub(channel)
    request = consumer.FetchBatchRequest(
        topics=[TOPIC],
        start=consumer.StartPosition(boundary=consumer.OFFSET_BOUNDARY_EARLIEST),
        isolation_level=consumer.READ_COMMITTED,
    )
    while True:
        response = check(stub.FetchBatch(request, timeout=30))
        batches = [batch for partition in response.partitions for batch in check(partition).batches]
        if not batches:
            return
        for batch in batches:
            yield from batch.records
        request.cursor = response.cursor


address = os.environ.get("FLEETMQ_URL", "127.0.0.1:7600").removeprefix("http://")
with grpc.insecure_channel(address) as channel:
    postcard = example.Postcard(id=random.getrandbits(64), text="hello from Python")
    postcard.sent_at.GetCurrentTime()
    print("wrote offset", produce(channel, postcard))
    for record in consume(channel):
        read = example.Postcard.FromString(record.value)
        print("read", read.id, read.text)
