import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.MessageLite;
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
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;

/** Connects and logs in over TLS, and retries calls. */
class Connection {
  private static final Set<Status.Code> RETRIABLE = Set.of(
      Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.RESOURCE_EXHAUSTED,
      Status.Code.UNKNOWN, Status.Code.CANCELLED);
  /** A larger request gets RESOURCE_EXHAUSTED too, but can never succeed. This is the gateway's limits.message-bytes. */
  private static final int REQUEST_BYTES_MAX = 4 << 20;
  private final ManagedChannel channel;
  private final MessageServiceBlockingStub stub;
  private volatile boolean hasWorked;

  Connection() throws IOException {
    var tls = TlsChannelCredentials.newBuilder().trustManager(new File(System.getenv("FLEETMQ_TLS_CA"))).build();
    // Without pings, every retry would use the same connection after it has gone silent.
    channel = Grpc.newChannelBuilder(System.getenv("FLEETMQ_URL").replace("https://", ""), tls)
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

  /** A status without details is a proxy's, such as Traefik's 404 during a restart. At first, it may mean a wrong URL. */
  private boolean isRetriable(StatusRuntimeException error) {
    var hasDetails = error.getTrailers() != null && error.getTrailers().keys().contains("grpc-status-details-bin");
    return RETRIABLE.contains(error.getStatus().getCode()) || (hasWorked && !hasDetails);
  }

  /** Retries for 90 s, and then until mayGiveUp. gRPC's own policy stops at 5 attempts, which a failover can outlast. */
  <Q extends MessageLite, R> R call(BiFunction<MessageServiceBlockingStub, Q, R> method, Q request, BooleanSupplier mayGiveUp)
      throws InterruptedException {
    var deadline = Instant.now().plusSeconds(90);
    while (true) {
      try {
        var response = method.apply(stub.withDeadlineAfter(20, TimeUnit.SECONDS), request);
        hasWorked = true;
        return response;
      } catch (StatusRuntimeException error) {
        if (!isRetriable(error) || request.getSerializedSize() > REQUEST_BYTES_MAX) throw error;
        if (Instant.now().isAfter(deadline) && mayGiveUp.getAsBoolean()) throw error;
        System.err.println("retrying: " + error.getMessage());
        channel.resetConnectBackoff(); // It would grow to 2 minutes.
        Thread.sleep(1000);
      }
    }
  }
}
