package io.leasefs.s3;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.s3.api.Operation;
import io.leasefs.s3.api.S3Call;
import io.leasefs.s3.auth.Authenticator;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.store.ObjectStore;
import java.io.IOException;
import java.time.Instant;
import java.util.stream.Collectors;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Authenticates and runs each request on its own thread, and turns failures into S3 errors. */
final class RequestHandler extends Handler.Abstract {
  private static final Logger LOG = LoggerFactory.getLogger(RequestHandler.class);

  private final Authenticator authenticator;
  private final Accounts accounts;
  private final GatewayMetrics metrics;
  private final BucketHosts hosts;

  RequestHandler(GatewayConfig config, Accounts accounts, GatewayMetrics metrics) {
    this.authenticator =
        new Authenticator(
            config.keys().stream().collect(Collectors.toMap(AccessKey::id, AccessKey::secret)));
    this.accounts = accounts;
    this.metrics = metrics;
    this.hosts = new BucketHosts(config);
  }

  @Override
  public boolean handle(Request request, Response response, Callback callback) {
    metrics.started();
    HttpExchange exchange = new HttpExchange(request, response);
    String label = "Unknown";
    IOException broken = null;
    try {
      try {
        S3Request signed = exchange.parse(hosts.bucketOf(exchange.host()));
        Authenticator.Result caller = authenticator.authenticate(signed, Instant.now());
        ObjectStore store = accounts.store(caller.accessKey());
        hosts.checkUnambiguous(exchange.host(), store.buckets());
        S3Call call =
            new S3Call(signed.withQueryHeaders(), caller.payload(), store, exchange.origin());
        Operation operation = Operation.of(call.request());
        label = operation.label();
        try (S3Response answer = call.execute(operation)) {
          exchange.send(answer);
        }
      } catch (RuntimeException failure) {
        sendError(exchange, label, failure, response.isCommitted());
      }
    } catch (IOException e) {
      broken = e;
    } finally {
      metrics.finished(
          label,
          response.getStatus(),
          System.nanoTime() - request.getHeadersNanoTime(),
          Request.getContentBytesRead(request),
          Response.getContentBytesWritten(response));
    }
    if (broken == null) {
      callback.succeeded();
    } else {
      callback.failed(new EofException(broken)); // Closes the connection without a log entry.
    }
    return true;
  }

  private static void sendError(
      HttpExchange exchange, String operation, RuntimeException failure, boolean committed)
      throws IOException {
    S3Exception error =
        switch (failure) {
          case S3Exception known -> known;
          case LeaseFsException cluster -> S3Exception.of(cluster);
          default -> {
            LOG.error("internal error request={} operation={}", exchange.id(), operation, failure);
            yield S3Error.INTERNAL_ERROR.exception("Internal error. See the gateway's log.");
          }
        };
    if (failure instanceof LeaseFsException && (committed || error.error().status() >= 500)) {
      LOG.warn(
          "request failed request={} operation={} error={}",
          exchange.id(),
          operation,
          error.description());
    }
    if (committed) {
      throw new IOException(error);
    }
    exchange.send(S3Response.of(error, exchange.path(), exchange.id()));
  }
}
