package io.leasefs.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Ticker;
import org.junit.jupiter.api.Test;

class LoginsTest {
  private final String holder = "admin";
  private long now;
  private final Logins<String> logins =
      new Logins<>(
          new Ticker() {
            @Override
            public long read() {
              return now;
            }
          });

  @Test
  void aCodeWorksOnceAndExpires() {
    String first = logins.newCode(holder);
    String second = logins.newCode(holder);
    assertThat(logins.find(first)).isEmpty();
    now += Logins.CODE_TTL.toNanos() - 1;
    assertThat(logins.redeem(first)).contains(holder);
    assertThat(logins.redeem(first)).isEmpty();
    now++;
    assertThat(logins.redeem(second)).isEmpty();
  }

  @Test
  void useDoesNotExtendASession() {
    String session = logins.startSession(holder);
    assertThat(logins.redeem(session)).isEmpty();
    now += Logins.SESSION_TTL.toNanos() - 1;
    assertThat(logins.find(session)).contains(holder);
    now++;
    assertThat(logins.find(session)).isEmpty();
  }
}
