package io.leasefs.s3.protocol;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** A status, headers and a body that has yet to be sent. It must be closed. */
public final class S3Response implements AutoCloseable {
  public static final String VERSION_ID = "x-amz-version-id";
  public static final String DELETE_MARKER = "x-amz-delete-marker";

  /** Content of a known length that is produced on demand. */
  public interface Body extends AutoCloseable {
    /** Fills the buffer with the next bytes. It never has room for more than remain. */
    void fill(ByteBuffer target);

    @Override
    default void close() {}
  }

  /** Text of an unknown length, each piece of which is sent at once. */
  public interface Stream {
    /** The consumer throws UncheckedIOException once the client has gone. */
    void writeTo(Consumer<String> out);
  }

  private final int status;
  private final Map<String, String> headers = new LinkedHashMap<>();
  private long length;
  private Optional<Stream> stream = Optional.empty();
  private Runnable onClose = () -> {};
  private Body body = _ -> {};

  public S3Response(int status) {
    this.status = status;
  }

  public static S3Response ok() {
    return new S3Response(200);
  }

  public static S3Response noContent() {
    return new S3Response(204);
  }

  public static S3Response of(XmlWriter document) {
    return ok().xml(document);
  }

  public static S3Response of(S3Exception failure, String resource, String requestId) {
    XmlWriter document =
        XmlWriter.withoutNamespace("Error")
            .add("Code", failure.error().code())
            .add("Message", failure.description());
    failure.details().forEach(document::addIfValid);
    S3Response response = new S3Response(failure.error().status());
    failure.headers().forEach(response::header);
    return response.xml(document.addIfValid("Resource", resource).add("RequestId", requestId));
  }

  public static S3Response of(String contentType, byte[] document) {
    return ok().content(contentType, document);
  }

  /** Sets the body. */
  public S3Response xml(XmlWriter document) {
    return content("application/xml", document.finish());
  }

  private S3Response content(String type, byte[] document) {
    ByteBuffer bytes = ByteBuffer.wrap(document);
    return header("Content-Type", type)
        .body(
            bytes.capacity(),
            target -> target.put(bytes.limit(bytes.position() + target.remaining())));
  }

  public S3Response header(String name, Object value) {
    headers.put(name, value.toString());
    return this;
  }

  public S3Response body(long bytes, Body content) {
    length = bytes;
    body = content;
    return this;
  }

  /** Sets a stream in place of the body. */
  public S3Response stream(Stream content, Runnable whenClosed) {
    stream = Optional.of(content);
    onClose = whenClosed;
    return this;
  }

  public Optional<Stream> stream() {
    return stream;
  }

  public Body body() {
    return body;
  }

  public int status() {
    return status;
  }

  public Map<String, String> headers() {
    return headers;
  }

  public long length() {
    return length;
  }

  @Override
  public void close() {
    onClose.run();
    body.close();
  }
}
