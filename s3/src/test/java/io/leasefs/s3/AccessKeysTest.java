package io.leasefs.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.config.Credentials;
import io.leasefs.s3.access.KeyLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AccessKeysTest {
  @TempDir Path directory;

  @Test
  void errorsNameTheLineButNotTheSecret() throws IOException {
    assertRefused("A secret-a1\nB", false, ":2: the secret key is missing");
    assertRefused("A secret-a1\nA secret-b1", false, ":2: the access key A is listed twice");
    assertRefused("A secret", false, ":1: the secret key of A has fewer than 8 characters");
    assertRefused("A secret-a1", true, ":1: a key needs an identity in secure mode");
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
    Path file = Files.writeString(directory.resolve("keys"), "\uFEFFA secret-a1\r\n");
    assertThat(AccessKeys.fromFile(file, false))
        .containsExactly(new AccessKey("A", "secret-a1", Optional.empty()));
  }

  @Test
  void rightsFollowTheAccessKey() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("keys"), "A:read=*,write=b/,write=c/d%20e/f/,policy secret-a1");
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
      assertRefused("A:" + rights + " secret-a1", false, ":1: the rights after ':' are not valid");
    }
  }

  @Test
  void slipsAreRefusedWithTheirLineAndWithoutTheSecret() throws IOException {
    String third = "the text after the secret key is not the name of a readable certificate";
    String comment = "a comment must be on a line of its own";
    String rights = "the rights must follow the access key and ':' without a space";
    String comma = "rights are separated by commas";
    String words = "the secret key consists only of words, like a heading or a remark";
    String quotes = "quotation marks are not supported";
    String invisible = "the line contains the invisible character U+";
    String[][] slips = {
      {"app:read=data/my reports-of-2026 SECRET12", third},
      {"app:read=data/my reports SECRET12", third},
      {"app SECRET12 SECRET12", third},
      {"app SECRET12 certs/absent", third},
      {"app = SECRET12", third},
      {"app SECRET12 # nightly", comment},
      {"app SECRET12 alice #nightly", comment},
      {"app # SECRET12", comment},
      {"app read=data/reports", rights},
      {"app :write=data SECRET12", rights},
      {"app SECRET12 read=data", rights},
      {"app:read=data ,write=logs", rights},
      {"app:read=data/a;write=data/b SECRET12", comma},
      {"app:read=data;write=logs SECRET12", comma},
      {"app:read=data.write=logs SECRET12", comma},
      {"app:read=data/a:write=data/b SECRET12", comma},
      {"app:read=data/a|policy SECRET12", comma},
      {"app:read=data/a; SECRET12", comma},
      {"app:read=data/a\uFF0Cwrite=data/b SECRET12", comma},
      {"app:read=\"data/a\" SECRET12", quotes},
      {"app:read=data/'a' SECRET12", quotes},
      {"app \"SECRET12\"", quotes},
      {"app \u201CSECRET12\u201D", quotes},
      {"app:read=data\\a SECRET12", "the rights after ':' are not valid"},
      {"app:read=arn:aws:s3:::data SECRET12", "the rights after ':' are not valid"},
      {"app:read=%2A/a SECRET12", "the rights after ':' are not valid"},
      {"app SECRET12\u200B", invisible + "200B"},
      {"app SECRET12\u001A", invisible + "001A"},
      {"SECRET12 app", "the secret key has fewer than 8 characters"},
      {"access_key\tsecret_key", words},
      {"AWSAccessKeyId AWSSecretAccessKey", words},
      {"s3_access_key s3_secret_access_key", words},
      {"username password", words},
      {"app readonly", words},
      {"---------- ----------", words},
      {"ACCESS_KEY SECRET_KEY", "the line is a heading or a variable, not a key"},
      {"export LEASEFS_S3_ACCESS_KEY=app", "the line is a heading or a variable, not a key"},
    };
    createIdentity("alice");
    Path file = directory.resolve("keys");
    for (String[] slip : slips) {
      Files.writeString(file, "# keys\nfirst 1st-secret\n" + slip[0] + "\n");
      assertThatThrownBy(() -> AccessKeys.fromFile(file, false), "%s", slip[0])
          .hasMessage(file + ":3: " + slip[1]);
    }
    assertRefused(
        "SECRET12 app-secret1\nSECRET12 app-secret1", false, ":2: the access key is listed twice");
  }

  @Test
  void unusualLinesKeepTheirMeaning() throws IOException {
    for (String secret :
        List.of("#1-secret", "1#b;c,d:e", "it's-1-\"secret\"", "1bcdread=", "qWzpLkmXcvRtyBnD")) {
      assertThat(only("A\t" + secret + " \r\n").secret()).isEqualTo(secret);
    }
    for (String name :
        List.of(
            "year=2026", "a;b", "a:b", "#1", "policy", "a-policy", "is_read=1", "read=1", "it's")) {
      assertThat(only("A:read=b/" + name + " secret-a1").limits().orElseThrow().scopes())
          .containsExactly(new KeyLimits.Scope("b", name + "/", false));
    }
    assertThat(only("A:read=b/c%3Bwrite=d secret-a1").limits().orElseThrow().scopes())
        .containsExactly(new KeyLimits.Scope("b", "c;write=d/", false));
    for (String name : List.of("my certs/a b", "team #1/read=a")) {
      Credentials identity = createIdentity(name);
      assertThat(only("A secret-a1 " + name).identity()).contains(identity);
    }
  }

  @Test
  void aReloadReportsEachLineAndKeepsAnIdentityWhoseFilesAreBeingReplaced() throws IOException {
    Credentials renewed = Credentials.in(directory, "renewed");
    Files.delete(createIdentity("keyless").key());
    Path file =
        Files.writeString(
            directory.resolve("keys"),
            "A secret-a1 renewed\nB secret-b1 absent\nC secret-c1 keyless\n");
    List<String> problems = new ArrayList<>();

    assertThat(
            AccessKeys.fromFile(file, true, renewed::equals, it -> problems.add(it.getMessage())))
        .containsExactly(new AccessKey("A", "secret-a1", Optional.of(renewed)));
    assertThat(problems)
        .containsExactly(
            file + ":2: the text after the secret key is not the name of a readable certificate",
            file + ":3: " + directory.resolve("keyless.key") + " is not a readable file");
  }

  private AccessKey only(String line) throws IOException {
    return AccessKeys.fromFile(Files.writeString(directory.resolve("keys"), line), false)
        .getFirst();
  }

  private Credentials createIdentity(String name) throws IOException {
    Path path = directory.resolve(name);
    Files.createDirectories(path.resolveSibling(""));
    Credentials files = Credentials.in(path.resolveSibling(""), String.valueOf(path.getFileName()));
    for (Path file : List.of(files.cert(), files.key(), files.ca())) {
      Files.writeString(file, "");
    }
    return files;
  }
}
