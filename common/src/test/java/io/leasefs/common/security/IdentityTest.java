package io.leasefs.common.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.error.LeaseFsException;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IdentityTest {
  @Test
  void subjectRoundTrips() {
    Identity identity = new Identity("etl@example.org", Role.ADMIN, List.of("data", "batch"));
    assertThat(Identity.of(identity.subject())).isEqualTo(identity);
  }

  @Test
  void otherAttributesAreIgnored() {
    assertThat(Identity.of(new X500Principal("C=DE,O=\"Example, Inc.\",O=data+OU=user,CN=etl")))
        .isEqualTo(new Identity("etl", Role.USER, List.of("data")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CN=etl",
        "OU=user",
        "CN=etl,OU=root",
        "CN=etl,OU=user+OU=admin",
        "CN=etl,CN=admin,OU=user",
        "CN=\"etl,OU=admin\",OU=user"
      })
  void incompleteOrAmbiguousSubjectIsRefused(String subject) {
    assertThatThrownBy(() -> Identity.of(new X500Principal(subject)))
        .isInstanceOf(LeaseFsException.class);
  }
}
