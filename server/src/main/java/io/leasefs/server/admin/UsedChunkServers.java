package io.leasefs.server.admin;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.tls.Tls;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.HttpsURLConnection;

/** Asks the admin ports of chunkservers whether they have ever had a master. Blocks. */
public final class UsedChunkServers {
  /** The key of the answer in {@code /health}. */
  public static final String JOINED = "joined";

  private static final int TIMEOUT_MILLIS = 10_000;
  private static final int MAX_BYTES = 1 << 16;

  private UsedChunkServers() {}

  /** Describes the first server that belongs to a cluster, or does not say that it is new. */
  public static Optional<String> find(List<ServerAddress> admins, Optional<Tls> tls) {
    for (ServerAddress admin : admins) {
      try {
        if (hasJoined(admin, tls)) {
          return Optional.of("the chunkserver at " + admin + " belongs to a cluster");
        }
      } catch (IOException | JsonParseException e) {
        return Optional.of("the chunkserver at " + admin + " has not said that it is new: " + e);
      }
    }
    return Optional.empty();
  }

  private static boolean hasJoined(ServerAddress admin, Optional<Tls> tls) throws IOException {
    URI uri = URI.create((tls.isPresent() ? "https://" : "http://") + admin + "/health");
    var request = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
    if (request instanceof HttpsURLConnection secure) {
      secure.setSSLSocketFactory(tls.orElseThrow().jdkContext().getSocketFactory());
    }
    request.setInstanceFollowRedirects(false);
    request.setConnectTimeout(TIMEOUT_MILLIS);
    request.setReadTimeout(TIMEOUT_MILLIS);
    try (InputStream body =
        request.getResponseCode() == 200 ? request.getInputStream() : request.getErrorStream()) {
      String text =
          body == null ? "" : new String(body.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
      if (JsonParser.parseString(text) instanceof JsonObject health
          && health.get(JOINED) instanceof JsonPrimitive joined) {
        return joined.getAsBoolean();
      }
      throw new IOException("it is still starting, or is of release 0.5 or older");
    } finally {
      request.disconnect();
    }
  }
}
