package io.leasefs.server.admin;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.net.PercentEscaper;
import io.leasefs.common.security.Identity;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.jspecify.annotations.Nullable;

/**
 * Reads one request and writes its answer. Only the client has a deadline: a page, and the source
 * of a download, may take any time.
 *
 * @param route the path under which the page was added
 */
record AdminExchange(Request request, Response response, String route) {
  static final int BLOCK_BYTES = 64 << 10;

  private static final String PAGE_POLICY =
      "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
  private static final String DOWNLOAD_POLICY =
      "sandbox; default-src 'none'; frame-ancestors 'none'";
  private static final PercentEscaper FILE_NAME =
      new PercentEscaper("-._", /* plusForSpace= */ false);

  String method() {
    return request.getMethod();
  }

  String path() {
    return request.getHttpURI().getDecodedPath();
  }

  @Nullable String header(String name) {
    return request.getHeaders().get(name);
  }

  AdminRequest toRequest(String body, Optional<Identity> caller) {
    Map<String, String> query = new LinkedHashMap<>();
    Request.extractQueryParameters(request)
        .forEach(field -> query.put(field.getName(), field.getValues().getLast()));
    return new AdminRequest(method(), path(), query, body, caller);
  }

  /** Reads the body, or its beginning. */
  byte[] readBody(int maxBytes) throws IOException {
    deadline().awaitRestOf(request);
    try {
      return Content.Source.asInputStream(request).readNBytes(maxBytes);
    } finally {
      deadline().cancel();
    }
  }

  /** Returns the body as a stream in which each block has a deadline. */
  InputStream streamBody() {
    InputStream body = Content.Source.asInputStream(request);
    return new InputStream() {
      @Override
      public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
      }

      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        deadline().awaitBlock();
        try {
          int count = body.readNBytes(bytes, offset, Math.min(length, BLOCK_BYTES));
          return count == 0 && length > 0 ? -1 : count;
        } finally {
          deadline().cancel();
        }
      }
    };
  }

  /** A download that fails midway ends short of its Content-Length, which clients detect. */
  void send(AdminAnswer answer) throws IOException {
    // Tells the client if the connection ends because the page has not read the whole body.
    if (!request.consumeAvailable()) {
      response.getHeaders().put(HttpFields.CONNECTION_CLOSE);
    }
    if (answer.download().isEmpty()) {
      write(Part.LAST, prepare(response, answer));
    } else {
      sendDownload(answer, answer.download().get());
    }
    deadline().awaitNextRequest();
  }

  /** Sets the status and the headers, which restrict what a browser does. Returns the body. */
  static ByteBuffer prepare(Response response, AdminAnswer answer) {
    response.setStatus(answer.status());
    response
        .getHeaders()
        .put("Content-Type", answer.contentType())
        .put("Cache-Control", "no-store")
        .put("X-Content-Type-Options", "nosniff")
        .put("Cross-Origin-Resource-Policy", "same-origin")
        .put(
            "Content-Security-Policy", answer.download().isEmpty() ? PAGE_POLICY : DOWNLOAD_POLICY);
    return ByteBuffer.wrap(answer.body().getBytes(UTF_8));
  }

  private void sendDownload(AdminAnswer answer, AdminAnswer.Download download) throws IOException {
    try (InputStream content = download.content()) {
      ByteBuffer empty = prepare(response, answer);
      response
          .getHeaders()
          .put("Content-Length", download.lengthBytes())
          .put(
              "Content-Disposition",
              "attachment; filename*=UTF-8''" + FILE_NAME.escape(download.fileName()));
      if (!method().equals("HEAD")) {
        write(Part.MORE_FOLLOWS, empty);
        copy(content, download.lengthBytes());
      }
      write(Part.LAST, empty);
    }
  }

  private void copy(InputStream content, long lengthBytes) throws IOException {
    byte[] block = new byte[BLOCK_BYTES];
    for (long left = lengthBytes; left > 0; ) {
      int count = content.read(block, 0, (int) Math.min(left, block.length));
      if (count < 0) {
        throw new IOException("the content ended " + left + " bytes early");
      }
      write(Part.MORE_FOLLOWS, ByteBuffer.wrap(block, 0, count));
      left -= count;
    }
  }

  private enum Part {
    MORE_FOLLOWS,
    LAST
  }

  private void write(Part part, ByteBuffer bytes) throws IOException {
    deadline().awaitBlock();
    Content.Sink.write(response, part == Part.LAST, bytes);
    deadline().cancel();
  }

  private ClientDeadline deadline() {
    return ClientDeadline.of(request.getConnectionMetaData());
  }
}
