// Checks Kafka's Java producer and consumer.
import java.util.*;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.errors.*;

public class Client extends Checks {
  public static void main(String[] arguments) {
    connect(arguments[0]);
    for (var type : List.of("none", "gzip", "snappy", "lz4", "zstd")) check("compression " + type, () -> compression(type));
    check("nulls, headers and timestamps", Client::recordFields);
    check("a record that is too large", Client::tooLarge);
    for (var setting : List.of("enable.idempotence=true", "transactional.id=java-split")) {
      check("a batch that decompresses too far is split, with " + setting, () -> splitBatches(setting));
    }
    check("a cooperative group", Client::cooperativeGroup);
    check("static members", Client::staticMembers);
    check("group.protocol=consumer: a handover, a pattern, commits and descriptions", Client::consumerProtocol);
    check("group.protocol=consumer: static members", Client::staticConsumers);
    check("transactions with offsets", Client::transactions);
    check("recovery from a transaction timeout", Client::transactionTimeout);
    check("fencing", Client::fencing);
    System.exit(0);
  }

  static void compression(String type) throws Exception {
    var topic = createTopic("java-" + type, 1);
    var sent = IntStream.range(0, 2_000).mapToObj(index -> ("value " + index).repeat(10)).toList();
    try (var producer = producer("compression.type=" + type, "batch.size=100000")) {
      for (var value : sent) producer.send(new ProducerRecord<>(topic, value));
    }
    assertEqual(values(topic), sent);
  }

  static void recordFields() throws Exception {
    var topic = createTopic("java-fields", 1);
    long now = System.currentTimeMillis();
    var first = new ProducerRecord<String, String>(topic, 0, now, "key", null);
    first.headers().add("a", new byte[] {1}).add("a", null).add("b", new byte[0]);
    try (var producer = producer(); var consumer = consumer()) {
      producer.send(first);
      assertEqual(producer.send(new ProducerRecord<>(topic, 0, now + 5, null, "")).get().offset(), 1L);
      var partition = new TopicPartition(topic, 0);
      assertEqual(consumer.offsetsForTimes(Map.of(partition, now + 1)).get(partition).offset(), 1L);
      assertEqual(consumer.offsetsForTimes(Map.of(partition, now + 6)).get(partition), null);
    }
    var records = read(topic);
    var fields = records.stream().map(each -> Arrays.asList(each.key(), each.value(), each.timestamp())).toList();
    assertEqual(fields, List.of(Arrays.asList("key", null, now), Arrays.asList(null, "", now + 5)));
    assertEqual(records.get(0).headers(), first.headers());
  }

  static void tooLarge() throws Exception {
    var topic = createTopic("java-large", 1);
    try (var producer = producer("max.request.size=3000000")) {
      producer.send(new ProducerRecord<>(topic, "before")).get();
      assertThrows(RecordTooLargeException.class, () -> producer.send(new ProducerRecord<>(topic, "x".repeat(2_000_000))).get());
      producer.send(new ProducerRecord<>(topic, "after")).get();
    }
    assertEqual(values(topic), List.of("before", "after"));
  }

  static void splitBatches(String setting) throws Exception {
    var topic = createTopic("java-split-" + setting.split("\\.")[0], 1);
    boolean isTransactional = setting.startsWith("transactional.id");
    var padding = "x".repeat(20_000);
    try (var producer = producer(setting, "compression.type=zstd", "batch.size=1000000", "linger.ms=1000")) {
      if (isTransactional) producer.initTransactions();
      if (isTransactional) producer.beginTransaction();
      for (int index = 0; index < 1_500; index++) {
        producer.send(new ProducerRecord<>(topic, "" + index, padding));
        // With each batch that compresses well, the producer puts more into the next one.
        if (index < 170) producer.flush();
      }
      producer.flush();
      if (isTransactional) producer.commitTransaction();
      var splits = producer.metrics().values().stream().filter(each -> each.metricName().name().equals("batch-split-total"));
      assertEqual(splits.anyMatch(each -> (double) each.metricValue() > 0), true);
    }
    var keys = new ArrayList<Integer>();
    waitFor("the records", () -> {
      keys.clear();
      readEach(topic, record -> keys.add(Integer.valueOf(record.key())));
      return !keys.isEmpty();
    });
    assertEqual(keys, IntStream.range(0, 1_500).boxed().toList());
  }

  static void waitForShares(int partitions, List<KafkaConsumer<String, String>> members) throws Exception {
    waitFor(partitions + " partitions for each member", () -> {
      for (var member : members) member.poll(pollTime);
      return members.stream().allMatch(member -> member.assignment().size() == partitions);
    });
  }

  static void cooperativeGroup() throws Exception {
    var topics = List.of(createTopic("java-cooperative", 4));
    String[] group = {"group.id=java-cooperative", "partition.assignment.strategy=" + CooperativeStickyAssignor.class.getName()};
    var revoked = new HashSet<TopicPartition>();
    try (var first = consumer(group)) {
      first.subscribe(topics, new ConsumerRebalanceListener() {
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
          revoked.addAll(partitions);
        }
      });
      waitForShares(4, List.of(first));
      try (var second = consumer(group)) {
        second.subscribe(topics);
        waitForShares(2, List.of(first, second));
        assertEqual(revoked, second.assignment());
      }
      waitForShares(4, List.of(first));
    }
  }

  static KafkaConsumer<String, String> staticMember(String instance) {
    var member = consumer("group.id=java-static", "group.instance.id=" + instance, "session.timeout.ms=300000");
    member.subscribe(List.of("java-static"));
    return member;
  }

  static void staticMembers() throws Exception {
    createTopic("java-static", 2);
    try (var leader = staticMember("a"); var follower = staticMember("b")) {
      waitForShares(2, List.of(leader));
      waitForShares(1, List.of(leader, follower));
      var assignment = leader.assignment();
      int generation = follower.groupMetadata().generationId();
      try (var successor = staticMember("a")) {
        waitForShares(1, List.of(successor, follower));
        assertEqual(successor.assignment(), assignment);
        assertEqual(successor.groupMetadata().generationId(), generation);
        assertThrows(FencedInstanceIdException.class, () -> waitForShares(0, List.of(leader)));
      }
      var removal = new RemoveMembersFromConsumerGroupOptions(List.of(new MemberToRemove("a")));
      admin.removeMembersFromConsumerGroup("java-static", removal).all().get();
      waitForShares(2, List.of(follower));
    }
  }

  static KafkaConsumer<String, String> newProtocolMember(String... extra) {
    var settings = settings(extra);
    settings.put("group.protocol", "consumer");
    settings.put("enable.auto.commit", "false");
    var text = new org.apache.kafka.common.serialization.StringDeserializer();
    return new KafkaConsumer<>(settings, text, text);
  }

  static void consumerProtocol() throws Exception {
    var name = createTopic("java-new", 4);
    try (var first = newProtocolMember("group.id=java-new"); var producer = producer("transactional.id=java-new")) {
      first.subscribe(List.of(name));
      waitForShares(4, List.of(first));
      var stale = first.groupMetadata();
      producer.initTransactions();
      try (var second = newProtocolMember("group.id=java-new", "group.remote.assignor=range")) {
        second.subscribe(new SubscriptionPattern("java-ne."));
        waitForShares(2, List.of(first, second));
        var group = admin.describeConsumerGroups(List.of(name)).all().get().get(name);
        assertEqual(List.of(group.type(), group.partitionAssignor(), group.members().size()), List.of(GroupType.CONSUMER, "range", 2));

        var moved = second.assignment().iterator().next();
        second.position(moved);
        second.commitSync(Map.of(moved, new OffsetAndMetadata(9)));
        producer.beginTransaction();
        producer.sendOffsetsToTransaction(Map.of(moved, new OffsetAndMetadata(3)), second.groupMetadata());
        producer.commitTransaction();
        producer.beginTransaction();
        assertThrows(CommitFailedException.class, () -> producer.sendOffsetsToTransaction(Map.of(moved, new OffsetAndMetadata(5)), stale));
        producer.abortTransaction();
        assertEqual(second.committed(Set.of(moved)).get(moved).offset(), 3L);
      }
      waitForShares(4, List.of(first));
    }
  }

  static KafkaConsumer<String, String> staticConsumer(String instance) {
    var member = newProtocolMember("group.id=java-new-static", "group.instance.id=" + instance);
    member.subscribe(List.of("java-new-static"));
    return member;
  }

  static void staticConsumers() throws Exception {
    var name = createTopic("java-new-static", 2);
    try (var other = staticConsumer("b")) {
      waitForShares(2, List.of(other));
      Set<TopicPartition> assignment;
      try (var first = staticConsumer("a")) {
        waitForShares(1, List.of(first, other));
        assignment = first.assignment();
        try (var duplicate = staticConsumer("a")) {
          assertThrows(UnreleasedInstanceIdException.class, () -> waitForShares(1, List.of(duplicate)));
        }
      }
      int epoch = other.groupMetadata().generationId();
      try (var successor = staticConsumer("a")) {
        waitForShares(1, List.of(successor, other));
        assertEqual(List.of(successor.assignment(), other.groupMetadata().generationId()), List.of(assignment, epoch));
      }
      admin.removeMembersFromConsumerGroup(name, new RemoveMembersFromConsumerGroupOptions(List.of(new MemberToRemove("a")))).all().get();
      waitForShares(2, List.of(other));
    }
  }

  static void transactions() throws Exception {
    var input = new TopicPartition(createTopic("java-input", 1), 0);
    var output = createTopic("java-output", 1);
    try (var producer = producer("transactional.id=java-copy"); var consumer = consumer("group.id=java-copy")) {
      consumer.subscribe(List.of(input.topic()));
      waitForShares(1, List.of(consumer));
      // Otherwise committed() may reuse the response to an OffsetFetch that the last poll sent.
      consumer.position(input);
      producer.initTransactions();
      for (int round = 1; round <= 4; round++) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(output, "round " + round)).get();
        producer.sendOffsetsToTransaction(Map.of(input, new OffsetAndMetadata(round)), consumer.groupMetadata());
        if (round % 2 == 1) producer.commitTransaction();
        else producer.abortTransaction();
      }
      assertEqual(consumer.committed(Set.of(input)).get(input).offset(), 3L);

      var stale = consumer.groupMetadata();
      consumer.enforceRebalance();
      waitFor("the next generation", () -> {
        consumer.poll(pollTime);
        return consumer.groupMetadata().generationId() > stale.generationId();
      });
      producer.beginTransaction();
      assertThrows(CommitFailedException.class, () -> producer.sendOffsetsToTransaction(Map.of(input, new OffsetAndMetadata(9)), stale));
      producer.abortTransaction();
      commit(producer, output, "last");
    }
    waitForValues(output, "round 1", "round 3", "last");
    assertEqual(values(output, "isolation.level=read_uncommitted").size(), 5);
  }

  static void commit(Producer<String, String> producer, String topic, String value) {
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(topic, value));
    producer.commitTransaction();
  }

  /** A commit can return before its markers are written. */
  static void waitForValues(String topic, String... expected) throws Exception {
    waitFor("the last value", () -> values(topic).contains(expected[expected.length - 1]));
    assertEqual(values(topic), List.of(expected));
  }

  /** A producer that learns of the timeout from a write can abort and continue. One that learns of it from its commit must be replaced. */
  static void transactionTimeout() throws Exception {
    var topic = createTopic("java-timeout", 1);
    var partition = new TopicPartition(topic, 0);
    try (var producer = producer("transactional.id=java-slow", "transaction.timeout.ms=5000"); var consumer = consumer()) {
      Work timeOut = () -> {
        producer.beginTransaction();
        long offset = producer.send(new ProducerRecord<>(topic, "abandoned")).get().offset();
        waitFor("the abort", () -> consumer.endOffsets(List.of(partition)).get(partition) > offset);
      };
      producer.initTransactions();
      timeOut.run();
      assertThrows(InvalidProducerEpochException.class, () -> producer.send(new ProducerRecord<>(topic, "late")).get());
      producer.abortTransaction();
      timeOut.run();
      assertThrows(InvalidTxnStateException.class, producer::commitTransaction);
    }
    try (var producer = producer("transactional.id=java-slow")) {
      producer.initTransactions();
      commit(producer, topic, "recovered");
    }
    waitForValues(topic, "recovered");
  }

  static void fencing() throws Exception {
    var topic = createTopic("java-fenced", 1);
    try (var old = producer("transactional.id=java-fenced"); var successor = producer("transactional.id=java-fenced")) {
      old.initTransactions();
      old.beginTransaction();
      old.send(new ProducerRecord<>(topic, "zombie")).get();
      successor.initTransactions();
      assertThrows(ProducerFencedException.class, old::commitTransaction);
      commit(successor, topic, "successor");
      admin.fenceProducers(List.of("java-fenced")).all().get();
      assertThrows(ApplicationRecoverableException.class, () -> commit(successor, topic, "fenced"));
    }
    waitForValues(topic, "successor");
  }
}
