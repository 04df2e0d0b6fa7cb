package io.leasefs.s3;

import com.google.common.base.Splitter;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.RetainableByteBuffer;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.thread.Scheduler;

/** Converts between Jetty's request and response and the gateway's. Calls block. */
final class HttpExchange {
  static final int BUFFER_BYTES = 256 << 10;
  private static final Duration DISCARD_TIME = Duration.ofSeconds(2);

  private static final Duration UNAUTHENTICATED_TIME = Duration.ofSeconds(10);

  private final Request request;
  private final Response response;
  private final InputStream body;
  private final RequestActivity activity = new RequestActivity();
  private final String id =
      HexFormat.of().withUpperCase().toHexDigits(ThreadLocalRandom.current().nextLong());

  HttpExchange(Request request, Response response) {
    this.request = request;
    this.response = response;
    this.body = activity.counting(Content.Source.asInputStream(request));
  }

  RequestActivity activity() {
    return activity;
  }

  String id() {
    return id;
  }

  String host() {
    return Objects.requireNonNullElse(request.getHttpURI().getHost(), "");
  }

  String path() {
    return Objects.requireNonNullElse(request.getHttpURI().getPath(), "");
  }

  /** The scheme, host and port as the client sent them. */
  String origin() {
    return (request.isSecure() ? "https://" : "http://") + request.getHttpURI().getAuthority();
  }

  boolean isSecure() {
    return request.isSecure();
  }

  /** The address of the connection's peer, without a scope. */
  String peerAddress() {
    InetSocketAddress peer =
        (InetSocketAddress) request.getConnectionMetaData().getRemoteSocketAddress();
    return Splitter.on('%').splitToList(peer.getAddress().getHostAddress()).getFirst();
  }

  /** Limits the time that a reader takes, so that a client without a key cannot hold a thread. */
  <T> T readUnauthenticated(Function<InputStream, T> reader) {
    Scheduler.Task deadline =
        request
            .getComponents()
            .getScheduler()
            .schedule(
                request.getConnectionMetaData().getConnection().getEndPoint()::close,
                UNAUTHENTICATED_TIME);
    try {
      return reader.apply(body);
    } finally {
      deadline.cancel();
    }
  }

  /** Takes the bucket that the host names, or the empty string. */
  S3Request parse(String bucket) {
    SortedMap<String, String> headers = new TreeMap<>();
    for (HttpField field : request.getHeaders()) {
      headers.merge(
          field.getLowerCaseName(),
          Objects.requireNonNullElse(field.getValue(), ""),
          (first, next) -> first + "," + next);
    }
    String path = path();
    if (!path.startsWith("/")) {
      throw S3Error.INVALID_URI.exception("The path must begin with '/'.");
    }
    return new S3Request(
        request.getMethod(),
        path,
        S3Request.parseQuery(request.getHttpURI().getQuery(), Set.of(S3Request.REPEATABLE)),
        headers,
        bucket,
        body);
  }

  /** Commits the headers only after the first bytes of the body have been produced. */
  void send(S3Response answer) throws IOException {
    response.reset();
    response.setStatus(answer.status());
    answer.headers().forEach(response.getHeaders()::put);
    response.getHeaders().put("x-amz-request-id", id);
    if (answer.stream().isPresent()) {
      sendStream(answer.stream().get());
      return;
    }
    if (answer.status() != 204 && answer.status() != 304) {
      response.getHeaders().put(HttpHeader.CONTENT_LENGTH, answer.length());
    }
    boolean unread = answer.status() >= 400 && hasUnreadBody();
    if (unread) {
      response.getHeaders().put(HttpHeader.CONNECTION, "close");
    }
    sendBody(answer.body(), request.getMethod().equals("HEAD") ? 0 : answer.length());
    if (unread) {
      discardBody();
    }
  }

  private void sendStream(S3Response.Stream content) throws IOException {
    try {
      content.writeTo(text -> {
        try {
          Content.Sink.write(response, /* last= */ false, StandardCharsets.UTF_8.encode(text));
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      });
    } catch (UncheckedIOException gone) {
      throw gone.getCause();
    }
  }

  private void sendBody(S3Response.Body content, long length) throws IOException {
    RetainableByteBuffer loan =
        request
            .getComponents()
            .getByteBufferPool()
            .acquire(Math.clamp(length, 1, BUFFER_BYTES), /* direct= */ true);
    try {
      long left = length;
      do {
        ByteBuffer buffer = loan.getByteBuffer().clear().limit((int) Math.min(left, BUFFER_BYTES));
        if (left > 0) {
          content.fill(buffer);
        }
        left -= buffer.flip().remaining();
        activity.sent(response.getStatus(), buffer.remaining());
        Content.Sink.write(response, left == 0, buffer);
      } while (left > 0);
    } finally {
      loan.release();
    }
  }

  private boolean hasUnreadBody() {
    return request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING)
        || Request.getContentBytesRead(request) < request.getLength();
  }

  /**
   * Closing a socket with unread input resets it, and the client would then miss the error. The
   * wait is short because the client may not be authenticated.
   */
  private void discardBody() {
    if (Request.getContentBytesRead(request) == 0
        && request.getHeaders().contains(HttpHeader.EXPECT)) {
      return;
    }
    request
        .getConnectionMetaData()
        .getConnection()
        .getEndPoint()
        .setIdleTimeout(DISCARD_TIME.toMillis());
    long start = System.nanoTime();
    byte[] scratch = new byte[16 << 10];
    try {
      for (int count = 0; count >= 0 && System.nanoTime() - start < DISCARD_TIME.toNanos(); ) {
        count = body.read(scratch);
      }
    } catch (IOException closed) {
      // The client has stopped sending.
    }
  }
}
