// The applications of suites/import.ts. "write DIRECTORY KAFKA" writes until the file "stop" exists, and creates the file "ready"
// once there is something to import. "verify DIRECTORY KAFKA FLEETMQ" compares the two clusters. "late DIRECTORY KAFKA"
// writes more, and "verify-late DIRECTORY KAFKA FLEETMQ" compares the clusters without their offsets.
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;

public class Import extends Checks {
  /** The number of records that each partition gets before the live writes. */
  static final int backlog = 10_000;
  /**
   * Each cluster compacts on its own schedule. So that all records can be compared, "compacted" repeats keys only in its backlog.
   * "overwritten" keeps repeating them, and only its newest record per key is compared.
   */
  static final List<String> topics = List.of("plain", "compacted", "overwritten", "trimmed", "transactional", "zstd");
  static final List<String> subscribed = List.of("plain", "compacted", "transactional", "zstd");
  static Path directory;

  public static void main(String[] args) {
    directory = Path.of(args[1]);
    try {
      connect(args[2]);
      if (args[0].equals("write")) write();
      else if (args[0].equals("late")) writeLate();
      else if (args[0].equals("verify-late")) verifyLate(args[2], args[3]);
      else verify(args[2], args[3]);
    } catch (Exception | AssertionError error) {
      error.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }

  static List<TopicPartition> partitionsOf(String topic) {
    return IntStream.range(0, 3).mapToObj(partition -> new TopicPartition(topic, partition)).toList();
  }

  static boolean isCompacted(String topic) {
    return topic.equals("compacted") || topic.equals("overwritten");
  }

  /** Writes records FROM to TO - 1 to every partition, with nulls, repeated and binary headers, and unordered timestamps. */
  static void send(Producer<String, String> producer, String topic, int from, int to) throws Exception {
    var sends = new ArrayList<Future<RecordMetadata>>();
    for (int n = from; n < to; n++) {
      boolean repeatsKey = topic.equals("overwritten") || (topic.equals("compacted") && n < backlog && n % 3 > 0);
      String key = repeatsKey ? "repeated " + n % 500 : n % 7 == 0 && !isCompacted(topic) ? null : "key " + n;
      for (int partition = 0; partition < 3; partition++) {
        String value = n % 11 == 0 ? null : (topic + " \u20ac " + partition + "/" + n).repeat(n % 20);
        var record = new ProducerRecord<>(topic, partition, System.currentTimeMillis() - n % 13 * 100, key, value);
        if (n % 2 == 0) record.headers().add("trace", new byte[] {(byte) n, 0, -1}).add("trace", null).add("empty", new byte[0]);
        sends.add(producer.send(record));
      }
    }
    producer.flush();
    for (var each : sends) each.get();
  }

  /** Every other transaction is aborted, including the last. */
  static void writeTopic(String topic, CountDownLatch backlogs) throws Exception {
    boolean isTransactional = topic.equals("transactional");
    String own = isTransactional ? "transactional.id=writer" : "compression.type=" + (topic.equals("zstd") ? "zstd" : "none");
    try (var producer = producer(own, "max.block.ms=120000", "transaction.timeout.ms=180000")) {
      if (isTransactional) producer.initTransactions();
      for (int n = 0; !Files.exists(directory.resolve("stop")); ) {
        for (boolean commits : List.of(true, false)) {
          int count = n < backlog ? 1_000 : 10;
          if (isTransactional) producer.beginTransaction();
          send(producer, topic, n, n + count);
          if (isTransactional && commits) producer.commitTransaction();
          if (isTransactional && !commits) producer.abortTransaction();
          n += count;
        }
        if (n == backlog) backlogs.countDown();
        if (n >= backlog) Thread.sleep(300);
      }
    }
  }

  static void write() throws Exception {
    var scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
    admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion("importer", scram, "secret"))).all().get();
    var compaction = Map.of("cleanup.policy", "compact", "segment.ms", "5000", "min.cleanable.dirty.ratio", "0.01");
    var created = topics.stream().map(topic -> new NewTopic(topic, 3, (short) 3).configs(isCompacted(topic) ? compaction : Map.of()));
    admin.createTopics(created.toList()).all().get();
    var backlogs = new CountDownLatch(topics.size());
    var writers = new ArrayList<Thread>();
    for (var topic : topics) {
      writers.add(new Thread(() -> {
        try {
          writeTopic(topic, backlogs);
        } catch (Exception error) {
          error.printStackTrace();
          System.exit(1);
        }
      }));
    }
    writers.forEach(Thread::start);
    backlogs.await();
    waitFor("the compaction of every replica", () -> isCleaned(1) && isCleaned(2) && isCleaned(3));
    trim(1_003);
    var consumed = consumePart();
    Files.createFile(directory.resolve("ready"));

    for (var writer : writers) writer.join();
    trim(5_007);
    consumed.addAll(consumePart());
    Files.write(directory.resolve("consumed"), consumed);
    waitFor("the last marker", () -> extent("transactional", "read_committed").equals(extent("transactional", "read_uncommitted")));
  }

  static void writeLate() throws Exception {
    try (var plain = producer("acks=all"); var producer = producer("transactional.id=writer", "max.block.ms=120000")) {
      send(plain, "plain", 0, 2 * backlog);
      producer.initTransactions();
      for (int n = 0; n < 4; n++) {
        producer.beginTransaction();
        send(producer, "transactional", 100 * n, 100 * n + 100);
        if (n % 2 == 0) producer.commitTransaction();
        else producer.abortTransaction();
      }
    }
    waitFor("the last marker", () -> extent("transactional", "read_committed").equals(extent("transactional", "read_uncommitted")));
  }

  static List<String> withoutOffsets(List<String> rows) {
    return rows.stream().map(row -> row.replaceFirst("^(\\S+ \\d+) \\d+", "$1")).toList();
  }

  static void verifyLate(String kafka, String fleet) throws Exception {
    for (var topic : List.of("plain", "transactional")) {
      servers = kafka;
      var records = withoutOffsets(contents(topic, "read_committed"));
      servers = fleet;
      check(topic + ": all " + records.size() + " records are there once and in order after --append-late", () -> {
        assertSame(withoutOffsets(contents(topic, "read_uncommitted")), records);
      });
    }
  }

  /** Each line of the cleaner's checkpoint has a topic, a partition and the first offset that it has not cleaned. */
  static boolean isCleaned(int broker) throws Exception {
    var lines = Files.readAllLines(directory.resolve("kafka-" + broker + "/data/cleaner-offset-checkpoint"));
    return lines.stream().filter(line -> line.startsWith("compacted ") && Long.parseLong(line.split(" ")[2]) >= backlog).count() == 3;
  }

  static void trim(long offset) throws Exception {
    var offsets = partitionsOf("trimmed").stream().collect(Collectors.toMap(each -> each, each -> RecordsToDelete.beforeOffset(offset)));
    admin.deleteRecords(offsets).all().get();
  }

  static String idOf(ConsumerRecord<String, String> record) {
    return record.topic() + " " + record.partition() + " " + record.offset();
  }

  /** The group reads a few records of every partition, and commits. */
  static List<String> consumePart() throws Exception {
    var ids = new ArrayList<String>();
    try (var consumer = consumer("group.id=billing", "max.poll.records=333")) {
      consumer.subscribe(subscribed);
      waitFor("records of every partition", () -> {
        var records = consumer.poll(pollTime);
        records.forEach(record -> ids.add(idOf(record)));
        consumer.pause(records.partitions());
        return consumer.paused().size() == 3 * subscribed.size();
      });
      consumer.commitSync();
    }
    return ids;
  }

  /** Returns the start offsets and the end offsets. */
  static List<Map<TopicPartition, Long>> extent(String topic, String isolation) {
    try (var consumer = consumer("isolation.level=" + isolation)) {
      return List.of(consumer.beginningOffsets(partitionsOf(topic)), consumer.endOffsets(partitionsOf(topic)));
    }
  }

  /** Returns all fields of each record, by partition and offset. */
  static List<String> contents(String topic, String isolation) throws Exception {
    var records = read(topic, "isolation.level=" + isolation);
    records.sort(Comparator.comparing(ConsumerRecord::partition));
    var rows = new LinkedHashMap<String, String>();
    for (var record : records) {
      var row = new StringJoiner(" ").add(idOf(record)).add(record.timestampType() + " " + record.timestamp());
      row.add(Optional.ofNullable(record.key()) + " " + Optional.ofNullable(record.value()));
      for (var header : record.headers()) row.add(header.key() + "=" + Arrays.toString(header.value()));
      String identity = topic.equals("overwritten") ? record.partition() + " " + record.key() : "" + rows.size();
      rows.remove(identity);
      rows.put(identity, row.toString());
    }
    return List.copyOf(rows.values());
  }

  static void assertSame(List<String> actual, List<String> expected) {
    for (int index = 0; index < Math.min(actual.size(), expected.size()); index++) assertEqual(actual.get(index), expected.get(index));
    assertEqual(actual.size(), expected.size());
  }

  static void verify(String kafka, String fleet) throws Exception {
    var all = new ArrayList<String>();
    for (var topic : topics) {
      servers = kafka;
      var extent = extent(topic, "read_uncommitted");
      var records = contents(topic, "read_committed");
      if (subscribed.contains(topic)) records.forEach(row -> all.add(String.join(" ", Arrays.copyOf(row.split(" ", 4), 3))));
      long offsets = partitionsOf(topic).stream().mapToLong(each -> extent.get(1).get(each) - extent.get(0).get(each)).sum();
      servers = fleet;
      check(topic + ": " + records.size() + " records in " + offsets + " offsets, the starts and the ends are equal", () -> {
        // The source must have the gaps and the deleted start that its name promises.
        assertEqual(offsets - records.size() > backlog, isCompacted(topic) || topic.equals("transactional"));
        assertEqual(extent.get(0).containsValue(5_007L), topic.equals("trimmed"));
        assertEqual(extent(topic, "read_committed"), extent);
        // This isolation level would also return any aborted record that had been copied.
        assertSame(contents(topic, "read_uncommitted"), records);
      });
    }
    var consumed = new ArrayList<>(Files.readAllLines(directory.resolve("consumed")));
    check("a group that read " + consumed.size() + " of " + all.size() + " records in Kafka reads exactly the rest", () -> {
      try (var consumer = consumer("group.id=billing", "auto.offset.reset=none", "max.poll.records=10000")) {
        var ends = consumer.endOffsets(subscribed.stream().flatMap(topic -> partitionsOf(topic).stream()).toList());
        consumer.subscribe(subscribed);
        waitFor("the group to reach the ends", () -> {
          consumer.poll(pollTime).forEach(record -> consumed.add(idOf(record)));
          return consumer.assignment().equals(ends.keySet()) && ends.keySet().stream().allMatch(each -> consumer.position(each) >= ends.get(each));
        });
      }
      assertSame(consumed.stream().sorted().toList(), all.stream().sorted().toList());
    });
  }
}
