package io.leasefs.s3;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Response;
import java.io.IOException;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs each request on its own thread, and turns failures into S3 errors. */
final class RequestHandler extends Handler.Abstract {
  private static final Logger LOG = LoggerFactory.getLogger(RequestHandler.class);

  private final RequestRouter.Services services;
  private final GatewayMetrics metrics;

  RequestHandler(RequestRouter.Services services, GatewayMetrics metrics) {
    this.services = services;
    this.metrics = metrics;
  }

  @Override
  public boolean handle(Request request, Response response, Callback callback) {
    metrics.started();
    HttpExchange exchange = new HttpExchange(request, response);
    RequestRouter router = new RequestRouter(services, exchange);
    IOException broken = null;
    try {
      try (S3Response answer = router.run()) {
        exchange.send(router.withCors(answer));
      } catch (RuntimeException failure) {
        sendError(exchange, router, failure, response.isCommitted());
      }
    } catch (IOException e) {
      broken = e;
    } finally {
      long nanos = System.nanoTime() - request.getHeadersNanoTime();
      exchange.activity().finished(nanos);
      metrics.finished(
          router.label(),
          response.getStatus(),
          nanos,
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
      HttpExchange exchange, RequestRouter router, RuntimeException failure, boolean committed)
      throws IOException {
    String operation = router.label();
    S3Exception error =
        switch (failure) {
          case S3Exception known -> known;
          case LeaseFsException cluster -> router.translate(cluster);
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
          failure.getMessage());
    }
    if (committed) {
      throw new IOException(error);
    }
    exchange.send(router.withCors(S3Response.of(error, exchange.path(), exchange.id())));
  }
}
