import static java.nio.charset.StandardCharsets.UTF_8;

import fleetmq.v1.MessageServiceGrpc;
import fleetmq.v1.MessageServiceGrpc.MessageServiceBlockingStub;
import io.grpc.*;
import io.grpc.stub.MetadataUtils;
import java.io.File;
import java.io.IOException;
import java.time.Instant;
import java.util.Base64;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Connects and logs in over TLS, and retries calls. */
class Connection {
  private static final Set<Status.Code> RETRIABLE = Set.of(
      Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.RESOURCE_EXHAUSTED,
      Status.Code.UNKNOWN, Status.Code.CANCELLED);
  private final MessageServiceBlockingStub stub;

  Connection() throws IOException {
    var tls = TlsChannelCredentials.newBuilder().trustManager(new File(System.getenv("FLEETMQ_TLS_CA"))).build();
    // Without pings, every retry would use the same connection after it has gone silent.
    var channel = Grpc.newChannelBuilder(System.getenv("FLEETMQ_URL").replace("https://", ""), tls)
        .keepAliveTime(10, TimeUnit.SECONDS)
        .keepAliveTimeout(5, TimeUnit.SECONDS)
        .build();
    var login = System.getenv("FLEETMQ_USER") + ":" + System.getenv("FLEETMQ_PASSWORD");
    var headers = new Metadata();
    headers.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
        "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)));
    stub = MessageServiceGrpc.newBlockingStub(channel).withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /** Sends the same request for 90 s. gRPC's own retry policy stops at 5 attempts, which a failover can outlast. */
  <T> T call(Function<MessageServiceBlockingStub, T> send) throws InterruptedException {
    var deadline = Instant.now().plusSeconds(90);
    while (true) {
      try {
        return send.apply(stub.withDeadlineAfter(20, TimeUnit.SECONDS));
      } catch (StatusRuntimeException error) {
        if (!RETRIABLE.contains(error.getStatus().getCode()) || Instant.now().isAfter(deadline)) throw error;
        System.err.println("retrying: " + error.getMessage());
        Thread.sleep(1000);
      }
    }
  }
}
