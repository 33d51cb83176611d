// What the Java programs share: named checks, and clients for the server whose address is their first argument.
import java.time.Duration;
import java.util.*;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

abstract class Checks {
  interface Work {
    void run() throws Exception;
  }

  static final Duration pollTime = Duration.ofMillis(100);
  static String servers;
  static Admin admin;

  static void connect(String address) {
    servers = address;
    admin = Admin.create(settings());
  }

  /** Prints one line: "passed" or "failed", the name and the reason, separated by tabs. */
  static void check(String name, Work work) {
    try {
      work.run();
      System.out.println("passed\t" + name);
    } catch (Exception | AssertionError error) {
      error.printStackTrace();
      System.out.println("failed\t" + name + "\t" + error.toString().replace('\n', ' '));
    }
  }

  static void assertEqual(Object actual, Object expected) {
    if (!Objects.equals(actual, expected)) throw new AssertionError("expected " + expected + ", but got " + actual);
  }

  /** The exception may also be the cause of another. */
  static void assertThrows(Class<? extends Exception> expected, Work work) {
    try {
      work.run();
    } catch (Exception error) {
      for (Throwable cause = error; cause != null; cause = cause.getCause()) if (expected.isInstance(cause)) return;
      throw new AssertionError("expected " + expected.getSimpleName() + ", but got " + error, error);
    }
    throw new AssertionError("expected " + expected.getSimpleName());
  }

  static void waitFor(String what, Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + Duration.ofSeconds(90).toNanos();
    while (!condition.call()) {
      if (System.nanoTime() > deadline) throw new AssertionError("timed out waiting for " + what);
      Thread.sleep(50);
    }
  }

  /** Each argument is NAME=VALUE. */
  static Properties settings(String... pairs) {
    var settings = new Properties();
    settings.put("bootstrap.servers", servers);
    for (var pair : pairs) settings.put(pair.split("=", 2)[0], pair.split("=", 2)[1]);
    return settings;
  }

  static String createTopic(String name, int partitions) throws Exception {
    admin.createTopics(List.of(new NewTopic(name, Optional.of(partitions), Optional.empty()))).all().get();
    return name;
  }

  static KafkaProducer<String, String> producer(String... pairs) {
    return new KafkaProducer<>(settings(pairs), new StringSerializer(), new StringSerializer());
  }

  static KafkaConsumer<String, String> consumer(String... pairs) {
    var settings = settings("auto.offset.reset=earliest", "isolation.level=read_committed", "enable.auto.commit=false");
    settings.putAll(settings("heartbeat.interval.ms=300", "fetch.max.wait.ms=200"));
    settings.putAll(settings(pairs));
    return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
  }

  /** Reads a topic up to its current end. */
  static List<ConsumerRecord<String, String>> read(String topic, String... pairs) throws Exception {
    var records = new ArrayList<ConsumerRecord<String, String>>();
    readEach(topic, records::add, pairs);
    return records;
  }

  static void readEach(String topic, Consumer<ConsumerRecord<String, String>> onRecord, String... pairs) throws Exception {
    try (var consumer = consumer(pairs)) {
      var partitions = consumer.partitionsFor(topic).stream().map(each -> new TopicPartition(topic, each.partition())).toList();
      consumer.assign(partitions);
      var ends = consumer.endOffsets(partitions);
      waitFor("the end of " + topic, () -> {
        for (;;) {
          var records = consumer.poll(pollTime);
          records.forEach(onRecord);
          if (partitions.stream().allMatch(each -> consumer.position(each) >= ends.get(each))) return true;
          if (records.isEmpty()) return false;
        }
      });
    }
  }

  static List<String> values(String topic, String... pairs) throws Exception {
    return read(topic, pairs).stream().map(ConsumerRecord::value).toList();
  }
}
