package io.leasefs.s3.events;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.Splitter;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A destination that the operator has named. No message repeats its URL, which may hold a secret.
 *
 * @param tokens the directory in which a file of its name may hold its token
 */
public record Webhook(String name, URI url, Optional<Path> tokens) {
  private static final int MAX_TOKEN_BYTES = 8 << 10;

  /** Parses {@code NAME=URL,...}. */
  public static List<Webhook> parse(String text, Optional<Path> tokens) {
    List<Webhook> webhooks = new ArrayList<>();
    for (String entry : Splitter.on(',').trimResults().omitEmptyStrings().split(text)) {
      List<String> parts = Splitter.on('=').limit(2).splitToList(entry);
      String name = parts.getFirst();
      if (parts.size() < 2
          || !name.matches("[\\w-]{1,64}")
          || webhooks.stream().anyMatch(other -> other.name.equals(name))) {
        throw invalid(
            "webhook " + (webhooks.size() + 1) + " has no valid name of its own",
            "write NAME=URL, with up to 64 letters, digits, '-' and '_' in the name");
      }
      webhooks.add(new Webhook(name, url(name, parts.getLast()), tokens));
    }
    return webhooks;
  }

  private static URI url(String name, String text) {
    try {
      URI url = HttpRequest.newBuilder(URI.create(text)).build().uri();
      if (url.getUserInfo() == null && url.getPort() <= 0xffff) {
        return url;
      }
    } catch (IllegalArgumentException malformed) {
      // Its message would repeat the URL.
    }
    throw invalid(
        "the URL of the webhook " + name + " is not valid",
        "write http://HOST/PATH or https://HOST/PATH, and put credentials in --webhook-tokens");
  }

  /** Reads the token each time, so that a new one needs no restart. */
  Optional<String> authorization() throws IOException {
    if (tokens.isEmpty()) {
      return Optional.empty();
    }
    Path file = tokens.get().resolve(name);
    try (InputStream content = Files.newInputStream(file)) {
      String token = new String(content.readNBytes(MAX_TOKEN_BYTES + 1), ISO_8859_1);
      if (token.length() > MAX_TOKEN_BYTES || !token.strip().matches("[ -~]+")) {
        throw new IOException(file + " must hold one line of ASCII, of at most 8 KiB");
      }
      return Optional.of((token.strip().contains(" ") ? "" : "Bearer ") + token.strip());
    } catch (NoSuchFileException none) {
      return Optional.empty();
    }
  }
}
