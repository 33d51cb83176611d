// Lets the transactions of a Kafka Streams application time out. It has exactly_once_v2, and otherwise the default settings.
// The arguments are the server's address, a state directory, and the IDs of the server's processes.
import java.util.*;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;

public class StreamsTimeouts extends Checks {
  /** Each input has two outputs. These run once, before the second output or after it. */
  static final AtomicReference<Work> beforeWrite = new AtomicReference<>(), beforeCommit = new AtomicReference<>();
  static final List<String> expected = new ArrayList<>();
  static List<String> processIds;
  static KafkaStreams streams;

  public static void main(String[] arguments) throws Exception {
    connect(arguments[0]);
    processIds = List.of(arguments).subList(2, arguments.length);
    createTopic("slow-in", 1);
    createTopic("slow-out", 1);
    start(arguments[1]);
    check("a slow record before a write", () -> survive(beforeWrite, StreamsTimeouts::waitForTimeout));
    check("a slow record before the commit", () -> survive(beforeCommit, StreamsTimeouts::waitForTimeout));
    check("a frozen server", () -> survive(beforeCommit, StreamsTimeouts::freezeServer));
    System.exit(0);
  }

  static void start(String stateDirectory) {
    var builder = new StreamsBuilder();
    var text = Serdes.String();
    var inputs = builder.stream("slow-in", Consumed.with(text, text));
    inputs.flatMapValues(value -> List.of(value + "a", value + "b"))
        .peek((key, value) -> {
          if (value.endsWith("b")) runOnce(beforeWrite);
        })
        .to("slow-out", Produced.with(text, text));
    inputs.foreach((key, value) -> runOnce(beforeCommit));
    streams = new KafkaStreams(builder.build(), settings(
        "application.id=slow", "processing.guarantee=exactly_once_v2", "state.dir=" + stateDirectory));
    streams.start();
  }

  static void runOnce(AtomicReference<Work> hook) {
    var work = hook.getAndSet(null);
    try {
      if (work != null) work.run();
    } catch (Exception error) {
      throw new IllegalStateException(error);
    }
  }

  static boolean hasOpenTransaction() throws Exception {
    var options = new ListTransactionsOptions().filterStates(List.of(TransactionState.ONGOING));
    return !admin.listTransactions(options).all().get().isEmpty();
  }

  static void waitForTimeout() throws Exception {
    waitFor("the transaction to open", StreamsTimeouts::hasOpenTransaction);
    waitFor("the transaction to time out", () -> !hasOpenTransaction());
  }

  /** The commit is sent to the frozen server, which resumes 5 seconds after the transaction's timeout. */
  static void freezeServer() throws Exception {
    waitFor("the transaction to open", StreamsTimeouts::hasOpenTransaction);
    shell("kill -STOP $*").waitFor();
    shell("sleep 15; kill -CONT $*");
  }

  static Process shell(String script) throws Exception {
    return new ProcessBuilder(Stream.concat(Stream.of("sh", "-c", script, "sh"), processIds.stream()).toList()).start();
  }

  /** The application must process one record with the fault and one without, each exactly once. */
  static void survive(AtomicReference<Work> hook, Work fault) throws Exception {
    hook.set(fault);
    for (int round = 0; round < 2; round++) {
      var value = String.valueOf(expected.size());
      expected.addAll(List.of(value + "a", value + "b"));
      try (var producer = producer()) {
        producer.send(new ProducerRecord<>("slow-in", value)).get();
      }
      waitFor("the outputs of " + value, () -> {
        assertEqual(streams.state().hasStartedOrFinishedShuttingDown(), false);
        return values("slow-out").size() >= expected.size();
      });
    }
    assertEqual(values("slow-out"), expected);
    assertEqual(hook.get(), null);
  }
}
