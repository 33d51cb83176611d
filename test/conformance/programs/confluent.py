"""Scenarios for confluent-kafka. Usage: confluent.py HOST:PORT SCENARIO"""
import faulthandler
import sys
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

address, scenario = sys.argv[1:]
common = {"bootstrap.servers": address}
admin = AdminClient(common)
PARTITIONS = 4
# Shows where a scenario hangs, before the suite's timeout kills it.
faulthandler.dump_traceback_later(120, exit=True)


def create_topic(name):
    admin.create_topics([NewTopic(name, PARTITIONS)])[name].result(60)
    return name


def wait_for(what, condition):
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting for {what}"


def write(producer, topic, numbers):
    errors = []
    for number in numbers:
        producer.produce(topic, str(number).ljust(100), partition=number % PARTITIONS,
                         on_delivery=lambda error, _: errors.append(error))
    assert producer.flush(60) == 0 and errors == [None] * len(numbers), set(errors)


class Member:
    """A consumer in the group that is named after its topic. It notes what it reads and what is revoked."""

    def __init__(self, topic, settings={}):
        heartbeat = {} if "group.protocol" in settings else {"heartbeat.interval.ms": 200}
        self.consumer = Consumer({**common, "group.id": topic, "auto.offset.reset": "earliest", "check.crcs": True,
                                  "fetch.wait.max.ms": 100, **heartbeat, **settings})
        self.numbers, self.revoked = [], []
        self.may_lose_topic = False
        self.consumer.subscribe([topic], on_revoke=lambda _, lost: self.revoked.extend(p.partition for p in lost))

    def poll(self, limit=10_000):
        for message in self.consumer.consume(limit, 0.05):
            if self.may_lose_topic and message.error() and message.error().code() == KafkaError.UNKNOWN_TOPIC_OR_PART:
                continue
            assert message.error() is None, message.error()
            self.numbers.append(int(message.value()))
        return self

    def partitions(self):
        return sorted(each.partition for each in self.consumer.assignment())


def wait_for_shares(members, size):
    wait_for(f"{size} partitions each", lambda: all([len(each.poll().partitions()) == size for each in members]))


def expect_numbers(members, numbers):
    wait_for("the records", lambda: sum(len(each.poll().numbers) for each in members) >= len(numbers))
    assert sorted(number for each in members for number in each.numbers) == list(numbers)


def produce():
    """Fills librdkafka's default batches of 1 MB, and reads them back in order."""
    topic = create_topic("produce")
    write(Producer({**common, "enable.idempotence": True, "linger.ms": 500}), topic, range(60_000))
    member = Member(topic)
    expect_numbers([member], range(60_000))
    assert [each for each in member.numbers if each % PARTITIONS == 0] == list(range(0, 60_000, PARTITIONS))
    member.consumer.close()


def hand_over(name, settings):
    """A second member takes over two partitions, and the first one keeps the others throughout."""
    topic, producer = create_topic(name), Producer(common)
    first = Member(topic, settings)
    write(producer, topic, range(100))
    expect_numbers([first], range(100))
    second = Member(topic, settings)
    wait_for_shares([first, second], 2)
    assert sorted(first.revoked) == second.partitions(), first.revoked
    write(producer, topic, range(100, 200))
    expect_numbers([first, second], range(200))
    second.consumer.close()
    wait_for_shares([first], 4)
    first.consumer.close()


def cooperative():
    hand_over("cooperative", {"partition.assignment.strategy": "cooperative-sticky"})


def consumer_protocol():
    settings = {"group.protocol": "consumer"}
    hand_over("new-a", settings)
    member = Member("^new-.*", settings)
    wait_for_shares([member], PARTITIONS)
    create_topic("new-b")
    wait_for_shares([member], 2 * PARTITIONS)
    # The consumer may still be looking up where to start in this topic.
    member.may_lose_topic = True
    admin.delete_topics(["new-a"])["new-a"].result(60)
    wait_for_shares([member], PARTITIONS)
    member.consumer.close()


def static():
    """Each member restarts without a rebalance, whether it is the leader or not, and a duplicate fences its predecessor."""
    topic = create_topic("static")
    start = lambda index: Member(topic, {"group.instance.id": f"instance-{index}"})
    members = [start(0), start(1)]
    wait_for_shares(members, 2)
    for index in (0, 1):
        partitions, other = members[index].partitions(), members[1 - index]
        other.revoked.clear()
        members[index].consumer.close()
        members[index] = start(index)
        wait_for_shares(members, 2)
        assert (members[index].partitions(), other.revoked) == (partitions, [])
    write(Producer(common), topic, range(100))
    expect_numbers(members, range(100))

    def is_fenced():
        message = members[0].consumer.poll(0.05)
        return message is not None and message.error() is not None and "fenced" in message.error().str()

    duplicate = start(0)
    wait_for("the predecessor to be fenced", is_fenced)
    # librdkafka can deadlock if a consumer is closed before it has polled for its assignment.
    wait_for_shares([duplicate], 2)
    for each in [*members, duplicate]:
        each.consumer.close()


def transactional_producer(name):
    producer = Producer({**common, "transactional.id": name})
    producer.init_transactions(60)
    return producer


def transactions():
    """Copies a topic in transactions with offsets. Every third one is aborted and its input is read again."""
    source, target = create_topic("source"), create_topic("target")
    write(Producer(common), source, range(400))
    producer, member = transactional_producer("copier"), Member(source, {"enable.auto.commit": False})
    consumer, copied, count = member.consumer, 0, 0
    while copied < 400:
        member.numbers.clear()
        wait_for("input", lambda: member.poll(50).numbers)
        producer.begin_transaction()
        write(producer, target, member.numbers)
        positions = consumer.position(consumer.assignment())
        producer.send_offsets_to_transaction(positions, consumer.consumer_group_metadata(), 60)
        count += 1
        if count % 3 != 0:
            producer.commit_transaction(60)
            copied += len(member.numbers)
            continue
        producer.abort_transaction(60)
        for each in consumer.committed(consumer.assignment(), 60):
            consumer.seek(TopicPartition(source, each.partition, max(each.offset, 0)))
    assert [each.offset for each in consumer.committed(consumer.assignment(), 60)] == [100] * PARTITIONS
    reader = Member(target)
    expect_numbers([reader], range(400))
    reader.consumer.close()
    consumer.close()


def unstable_offsets():
    """The assignment grows while an offset is part of an open transaction. That partition resumes at the offset."""
    topic, producer = create_topic("unstable"), transactional_producer("unstable")
    write(Producer(common), topic, range(8))
    consumer = Consumer({**common, "group.id": topic, "auto.offset.reset": "earliest", "enable.auto.commit": False})
    consumer.committed([TopicPartition(topic, 0)], 60)
    producer.begin_transaction()
    producer.send_offsets_to_transaction([TopicPartition(topic, 0, 1)], consumer.consumer_group_metadata(), 60)
    numbers = []

    def has_read(number):
        numbers.extend(int(message.value()) for message in consumer.consume(10, 0.05))
        return number in numbers

    consumer.incremental_assign([TopicPartition(topic, 0)])
    consumer.incremental_assign([TopicPartition(topic, 1, 0)])
    wait_for("the other partition", lambda: has_read(5))
    producer.commit_transaction(60)
    wait_for("the unstable partition", lambda: has_read(4))
    assert numbers == [1, 5, 4], numbers
    consumer.close()


def fencing():
    """A second producer with the same transactional ID aborts the first one's transaction."""
    topic, old = create_topic("fencing"), transactional_producer("fenced")
    old.begin_transaction()
    write(old, topic, range(100, 110))
    new = transactional_producer("fenced")
    try:
        old.commit_transaction(60)
        raise AssertionError("the fenced producer committed")
    except KafkaException as exception:
        assert exception.args[0].code() == KafkaError._FENCED, exception
    new.begin_transaction()
    write(new, topic, range(10))
    new.commit_transaction(60)
    reader = Member(topic)
    expect_numbers([reader], range(10))
    reader.consumer.close()


globals()[scenario]()
