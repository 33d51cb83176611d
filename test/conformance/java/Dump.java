// Prints the partition, key and value's CRC-32 of every committed record of a topic, without keeping the records.
import java.util.zip.CRC32;

public class Dump extends Checks {
  public static void main(String[] arguments) throws Exception {
    servers = arguments[0];
    readEach(arguments[1], record -> {
      var checksum = new CRC32();
      checksum.update(record.value().getBytes());
      System.out.println(record.partition() + " " + record.key() + " " + checksum.getValue());
    });
  }
}
