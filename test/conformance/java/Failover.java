import java.io.File;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes numbered records and reads them in a group, for suites/failover.ts. Arguments: SERVERS TOPIC KEYS FILE */
public class Failover {
  static PrintStream events;

  static void note(String kind, Object number) {
    events.print(kind + " " + number + " " + System.currentTimeMillis() + "\n");
  }

  static void produce(String servers, String topic, int keys, File stop) {
    Map<String, Object> config = Map.of("bootstrap.servers", servers, "enable.idempotence", true);
    int count = 0;
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      while (!stop.exists()) {
        int number = count++;
        producer.send(new ProducerRecord<>(topic, number % keys, "" + number % keys, "" + number), (stored, error) -> {
          if (error != null) error.printStackTrace();
          note(error == null ? "acked" : "failed", number);
        });
        Thread.sleep(20);
      }
    } catch (InterruptedException error) {
      throw new IllegalStateException(error);
    }
    note("sent", count);
  }

  public static void main(String[] args) throws Exception {
    String servers = args[0], topic = args[1];
    events = new PrintStream(args[3]);
    new Thread(() -> produce(servers, topic, Integer.parseInt(args[2]), new File(args[3] + ".stop"))).start();
    Map<String, Object> config = Map.of("bootstrap.servers", servers, "group.id", topic, "auto.offset.reset", "earliest");
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    while (true) for (var record : consumer.poll(Duration.ofMillis(100))) note("read", record.value());
  }
}
