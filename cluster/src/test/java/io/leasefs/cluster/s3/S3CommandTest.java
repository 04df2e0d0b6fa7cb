package io.leasefs.cluster.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.cli.command.Streams;
import io.leasefs.cluster.LeaseFsMain;
import io.leasefs.server.config.ConfigReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class S3CommandTest {
  @TempDir Path directory;

  @Test
  void flagsRankAboveVariablesAndThoseAboveTheFile() throws IOException {
    String file = "master: 127.0.0.1:1\nkeys: from-file\n";
    Map<String, String> variables = Map.of("LEASEFS_KEYS", "from-variable");

    assertThat(refusal(file, Map.of())).contains("from-file: is not a readable file");
    assertThat(refusal(file, variables)).contains("from-variable: is not");
    assertThat(refusal(file, variables, "--keys=from-flag")).contains("from-flag: is not");
  }

  @Test
  void namesTheLineOfAWrongSetting() throws IOException {
    assertThat(refusal("\nlisen: x", Map.of())).contains("s3.conf:2: unknown setting 'lisen'");
    assertThat(refusal("upload-expiry: 1ms", Map.of())).contains("s3.conf:1:", "at least 1s");
    assertThat(refusal("master: a:b", Map.of())).contains("s3.conf:1: master:");
  }

  @Test
  void bucketsArePrivateUnlessThatIsTurnedOff() {
    ConfigReader reader = new ConfigReader(GatewayKeys.all());
    assertThat(reader.read(List.of(), Map.of()).get(GatewayKeys.PRIVATE_BUCKETS)).isTrue();
    assertThat(
            reader
                .read(List.of("--private-buckets=false"), Map.of())
                .get(GatewayKeys.PRIVATE_BUCKETS))
        .isFalse();
  }

  @Test
  void templateIsValidWhenUncommented() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("s3.conf"),
            Files.readString(Path.of("../conf/s3.conf")).replaceAll("(?m)^# ([a-z.-]+: )", "$1"));

    assertThat(
            new ConfigReader(GatewayKeys.all())
                .read(List.of("--config=" + file), Map.of())
                .get(GatewayKeys.KEYS))
        .isEqualTo("/etc/leasefs/s3.keys");
  }

  private String refusal(String file, Map<String, String> variables, String... flags)
      throws IOException {
    Files.writeString(directory.resolve("s3.conf"), file);
    Map<String, String> environment = new HashMap<>(variables);
    environment.put(
        "LEASEFS_CONFIG",
        Files.writeString(directory.resolve("contexts"), "output: table\n").toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Streams streams =
        new Streams(
            InputStream.nullInputStream(),
            out,
            new PrintStream(out, true, StandardCharsets.UTF_8),
            false,
            false,
            false,
            environment,
            directory);
    String[] arguments =
        Stream.concat(Stream.of("s3", "--config=s3.conf"), Stream.of(flags)).toArray(String[]::new);

    assertThat(LeaseFsMain.cli(streams).run(arguments)).isEqualTo(2);
    return out.toString(StandardCharsets.UTF_8);
  }
}
