"""Writes numbered records and reads them in a group, for suites/failover.ts. Usage: failover.py CLIENT SERVERS TOPIC KEYS FILE"""
import logging
import os
import sys
import threading
import time

client, servers, topic, keys, path = sys.argv[1:]
logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(name)s %(message)s")
events = open(path, "ab", buffering=0)


def note(kind, number):
    events.write(f"{kind} {number} {int(time.time() * 1000)}\n".encode())


def settle(number, error):
    if error is not None:
        logging.error("record %d failed: %s", number, error)
    note("acked" if error is None else "failed", number)


if client == "confluent-kafka":
    from confluent_kafka import Consumer, Producer

    producer = Producer({"bootstrap.servers": servers, "enable.idempotence": True})
    consumer = Consumer({"bootstrap.servers": servers, "group.id": topic, "auto.offset.reset": "earliest"})

    def send(number, key):
        producer.produce(topic, str(number), str(key), key, on_delivery=lambda error, _: settle(number, error))
        producer.poll(0)

    def poll():
        return [message.value() for message in consumer.consume(500, 0.1) if message.error() is None]
else:
    from kafka import KafkaConsumer, KafkaProducer

    producer = KafkaProducer(bootstrap_servers=servers.split(","), enable_idempotence=True)
    consumer = KafkaConsumer(bootstrap_servers=servers.split(","), group_id=topic, auto_offset_reset="earliest")

    def send(number, key):
        future = producer.send(topic, value=str(number).encode(), key=str(key).encode(), partition=key)
        future.add_callback(lambda _: settle(number, None))
        future.add_errback(lambda error: settle(number, error))

    def poll():
        return [record.value for records in consumer.poll(100).values() for record in records]


def produce():
    number = 0
    while not os.path.exists(f"{path}.stop"):
        send(number, number % int(keys))
        number += 1
        time.sleep(0.02)
    producer.flush()
    note("sent", number)


threading.Thread(target=produce, daemon=True).start()
consumer.subscribe([topic])
while True:
    for value in poll():
        note("read", int(value))
