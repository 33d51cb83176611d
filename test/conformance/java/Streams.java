// Counts words with Kafka Streams and exactly_once_v2, through a repartition topic, a key-value store and a window store.
import java.io.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.*;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.*;

public class Streams extends Checks {
  static final List<String> words = List.of("a", "b", "c", "d");
  static final int linesPerRound = 50;
  static final AtomicBoolean crashes = new AtomicBoolean();
  static String stateDirectory;
  static int lines;

  public static void main(String[] arguments) throws Exception {
    connect(arguments[0]);
    stateDirectory = arguments[1];
    createTopic("streams-lines", 2);
    createTopic("streams-counts", 1);
    try (var first = start("first")) {
      check("counts through a repartition and a state store", Streams::countRound);
      check("a thread that crashes in a transaction counts nothing twice", () -> {
        crashes.set(true);
        countRound();
        assertEqual(crashes.get(), false);
      });
      check("processed records are purged from the repartition topic", () -> {
        var topic = "streams-words-repartition";
        var starts = Map.of(new TopicPartition(topic, 0), OffsetSpec.earliest(), new TopicPartition(topic, 1), OffsetSpec.earliest());
        waitFor("the purge", () -> admin.listOffsets(starts).all().get().values().stream().anyMatch(each -> each.offset() > 0));
      });
    }
    try (var second = start("second")) {
      check("another instance restores the stores from their changelogs", Streams::countRound);
    }
    check("a long application ID and an unclean leader election setting are accepted", Streams::unusualSettings);
    check("group.protocol=streams fails with an error that names the protocol", Streams::streamsProtocol);
    System.exit(0);
  }

  static KafkaStreams copier(String output, String... pairs) {
    var builder = new StreamsBuilder();
    var text = Serdes.String();
    builder.stream("streams-lines", Consumed.with(text, text)).repartition(Repartitioned.as("r")).to(output);
    var settings = settings("processing.guarantee=exactly_once_v2", "state.dir=" + stateDirectory, "transaction.timeout.ms=60000");
    settings.putAll(settings(pairs));
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    return new KafkaStreams(builder.build(), settings);
  }

  /** The names of its topics are valid, but its transactional ID and its client IDs have over 249 characters. */
  static void unusualSettings() throws Exception {
    var output = createTopic("streams-copy", 1);
    try (var streams = copier(output, "application.id=" + "a".repeat(230), "topic.unclean.leader.election.enable=true")) {
      streams.start();
      waitFor("the copy", () -> read(output).size() == lines);
    }
  }

  static void streamsProtocol() throws Exception {
    var failure = new CompletableFuture<Throwable>();
    try (var streams = copier("streams-copy", "application.id=new-protocol", "group.protocol=streams")) {
      streams.setUncaughtExceptionHandler(error -> {
        failure.complete(error);
        return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
      });
      streams.start();
      var trace = new StringWriter();
      failure.get(90, TimeUnit.SECONDS).printStackTrace(new PrintWriter(trace));
      if (!trace.toString().contains("does not support the STREAMS group protocol")) throw new AssertionError(trace);
    }
  }

  static KafkaStreams start(String instance) {
    var builder = new StreamsBuilder();
    var text = Serdes.String();
    var grouped = builder.stream("streams-lines", Consumed.with(text, text))
        .flatMapValues(line -> List.of(line.split(" ")))
        .groupBy((key, word) -> word, Grouped.with("words", text, text));
    grouped.windowedBy(TimeWindows.ofSizeWithNoGrace(Duration.ofHours(1))).count();
    grouped.count().toStream()
        .peek((word, count) -> {
          if (count % linesPerRound == linesPerRound / 2 && crashes.getAndSet(false)) throw new IllegalStateException("planned crash");
        })
        .mapValues(count -> count.toString())
        .to("streams-counts", Produced.with(text, text));
    var streams = new KafkaStreams(builder.build(), settings(
        "application.id=streams", "processing.guarantee=exactly_once_v2", "state.dir=" + stateDirectory + "/" + instance,
        "statestore.cache.max.bytes=0", "repartition.purge.interval.ms=500", "transaction.timeout.ms=60000",
        "session.timeout.ms=10000", "heartbeat.interval.ms=500"));
    streams.setUncaughtExceptionHandler(error -> StreamThreadExceptionResponse.REPLACE_THREAD);
    streams.start();
    return streams;
  }

  /** Without a cache, each word's committed counts are 1, 2, 3 and so on, with no gap and no duplicate. */
  static void countRound() throws Exception {
    try (var producer = producer()) {
      for (int index = 0; index < linesPerRound; index++) {
        producer.send(new ProducerRecord<>("streams-lines", "line " + lines++, String.join(" ", words)));
      }
    }
    waitFor("the counts of " + lines + " lines", () -> {
      Thread.sleep(500);
      return read("streams-counts").size() >= lines * words.size();
    });
    var records = read("streams-counts");
    for (var word : words) {
      var counts = records.stream().filter(each -> each.key().equals(word)).map(each -> Integer.valueOf(each.value()));
      assertEqual(counts.toList(), IntStream.rangeClosed(1, lines).boxed().toList());
    }
  }
}
