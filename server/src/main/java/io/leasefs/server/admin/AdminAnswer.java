package io.leasefs.server.admin;

import io.leasefs.common.json.JsonText;
import java.io.InputStream;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The response of an admin page.
 *
 * @param status the HTTP status
 * @param contentType such as {@code application/json}
 * @param body text, sent as UTF-8
 * @param download if present, it is streamed instead of {@code body}
 */
public record AdminAnswer(
    int status, String contentType, String body, Optional<Download> download) {
  /**
   * Untrusted content, which a browser saves and never opens as a page.
   *
   * @param content has at least {@code lengthBytes}; the server closes it
   */
  public record Download(String fileName, long lengthBytes, InputStream content) {}

  public AdminAnswer(int status, String contentType, String body) {
    this(status, contentType, body, Optional.empty());
  }

  /** A response with status 200 that streams a file. */
  public static AdminAnswer download(String contentType, Download download) {
    return new AdminAnswer(200, contentType, "", Optional.of(download));
  }

  /** A response with status 200 and one line of JSON, printed by {@link JsonText}. */
  public static AdminAnswer json(@Nullable Object value) {
    return json(200, value);
  }

  /** A response with one line of JSON. */
  public static AdminAnswer json(int status, @Nullable Object value) {
    return new AdminAnswer(status, "application/json", JsonText.line(value) + "\n");
  }

  /** A plain text response. */
  public static AdminAnswer text(int status, String body) {
    return new AdminAnswer(status, "text/plain; charset=utf-8", body);
  }
}
