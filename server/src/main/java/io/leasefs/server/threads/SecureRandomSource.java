package io.leasefs.server.threads;

import io.leasefs.common.edge.RandomSource;
import java.security.SecureRandom;

/** A {@link RandomSource} backed by {@link SecureRandom}. Thread-safe. */
public final class SecureRandomSource implements RandomSource {
  private final SecureRandom random = new SecureRandom();

  @Override
  public long nextLong() {
    return random.nextLong();
  }
}
