package io.leasefs.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.s3.access.KeyLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AccessKeysTest {
  @TempDir Path directory;

  @Test
  void errorsNameTheLineButNotTheSecret() throws IOException {
    assertRefused("A secret-a\nB", false, ":2: the secret key is missing");
    assertRefused("A secret-a\nA secret-b", false, ":2: the access key A is listed twice");
    assertRefused("A secret", false, ":1: the secret key of A has fewer than 8 characters");
    assertRefused("A secret-a", true, ":1: a key needs an identity in secure mode");
    assertRefused("# none", false, ": contains no key");
  }

  @Test
  void thereIsNoDefaultKey() {
    assertThat(AccessKeys.fromEnvironment(Map.of())).isEmpty();
    assertThatThrownBy(() -> AccessKeys.fromEnvironment(Map.of("LEASEFS_S3_ACCESS_KEY", "A")))
        .hasMessage("LEASEFS_S3_SECRET_KEY is not set");
  }

  private void assertRefused(String content, boolean secure, String message) throws IOException {
    Path file = Files.writeString(directory.resolve("keys"), content);
    assertThatThrownBy(() -> AccessKeys.fromFile(file, secure)).hasMessage(file + message);
  }

  @Test
  void aByteOrderMarkIsIgnored() throws IOException {
    Path file = Files.writeString(directory.resolve("keys"), "\uFEFFA secret-a\r\n");
    assertThat(AccessKeys.fromFile(file, false))
        .containsExactly(new AccessKey("A", "secret-a", Optional.empty()));
  }

  @Test
  void rightsFollowTheAccessKey() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("keys"), "A:read=*,write=b/,write=c/d%20e/f/,policy secret-a");
    assertThat(AccessKeys.fromFile(file, false).getFirst().limits())
        .contains(
            new KeyLimits(
                List.of(
                    new KeyLimits.Scope("*", "", false),
                    new KeyLimits.Scope("b", "", true),
                    new KeyLimits.Scope("c", "d e/f/", true)),
                true));
  }

  @Test
  void mistakenRightsAreRefused() throws IOException {
    for (String rights :
        List.of(
            "",
            "read",
            "read=",
            "read=b,",
            "reed=b",
            "read=/b",
            "read=b*",
            "read=b/*",
            "read=b//",
            "read=b/../c",
            "read=b/%",
            "a-secret")) {
      assertRefused("A:" + rights + " secret-a", false, ":1: the rights after ':' are not valid");
    }
  }
}
