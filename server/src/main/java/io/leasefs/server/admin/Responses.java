package io.leasefs.server.admin;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.net.PercentEscaper;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.io.InputStream;

/** Writes answers, with the headers that restrict what a browser does with them. */
final class Responses {
  private static final String PAGE_POLICY =
      "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
  private static final String DOWNLOAD_POLICY =
      "sandbox; default-src 'none'; frame-ancestors 'none'";
  private static final PercentEscaper FILE_NAME = new PercentEscaper("-._", false);

  private Responses() {}

  /** A download that fails midway ends short of its Content-Length, which clients detect. */
  static void send(HttpExchange exchange, AdminAnswer answer, IoDeadlines deadlines)
      throws IOException {
    Headers headers = exchange.getResponseHeaders();
    headers.set("Content-Type", answer.contentType());
    headers.set("Cache-Control", "no-store");
    headers.set("X-Content-Type-Options", "nosniff");
    headers.set("Cross-Origin-Resource-Policy", "same-origin");
    if (answer.download().isEmpty()) {
      headers.set("Content-Security-Policy", PAGE_POLICY);
      byte[] body = answer.body().getBytes(UTF_8);
      if (begin(exchange, answer.status(), body.length)) {
        exchange.getResponseBody().write(body);
      }
      return;
    }
    AdminAnswer.Download download = answer.download().get();
    try (InputStream content = download.content()) {
      headers.set("Content-Security-Policy", DOWNLOAD_POLICY);
      headers.set(
          "Content-Disposition",
          "attachment; filename*=UTF-8''" + FILE_NAME.escape(download.fileName()));
      if (begin(exchange, answer.status(), download.lengthBytes())) {
        deadlines.send(content, download.lengthBytes(), exchange.getResponseBody());
      }
    }
  }

  /** Sends the headers; returns whether a body follows. */
  private static boolean begin(HttpExchange exchange, int status, long length) throws IOException {
    boolean empty = length == 0 || exchange.getRequestMethod().equals("HEAD");
    exchange.sendResponseHeaders(status, empty ? -1 : length);
    return !empty;
  }
}
