package io.leasefs.common.security;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkOrigin;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Adds the authenticated writer to {@link ChunkOrigin#REWRITE}, which alone is only a client's
 * claim. The format is that byte, then the writer's role, name and groups, separated by spaces.
 */
public final class RewriteOrigins {
  private static final String PREFIX = text(ChunkOrigin.REWRITE);

  private RewriteOrigins() {}

  /** No origin if the groups do not fit: leaving one out could grant what its mode bits deny. */
  public static ChunkOrigin of(Identity writer) {
    List<String> fields = new ArrayList<>(List.of(writer.role().toString(), writer.name()));
    fields.addAll(writer.groups());
    byte[] bytes = (PREFIX + String.join(" ", fields)).getBytes(StandardCharsets.US_ASCII);
    return bytes.length > ChunkOrigin.MAX_BYTES ? ChunkOrigin.NONE : ChunkOrigin.of(bytes);
  }

  /** Empty for any origin that {@link #of} does not return. */
  public static Optional<Identity> writer(ChunkOrigin origin) {
    String text = text(origin);
    if (!text.startsWith(PREFIX) || !text.contains(" ")) {
      return Optional.empty();
    }
    List<String> fields = List.of(text.substring(PREFIX.length()).split(" ", -1));
    try {
      return Optional.of(
          new Identity(fields.get(1), Role.parse(fields.get(0)), fields.subList(2, fields.size())));
    } catch (LeaseFsException malformed) {
      return Optional.empty();
    }
  }

  private static String text(ChunkOrigin origin) {
    return new String(origin.toBytes(), StandardCharsets.US_ASCII);
  }
}
