package io.leasefs.cli.mirror;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.leasefs.cli.mirror.SwitchReport.Kind;
import io.leasefs.common.config.TextFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Compares the keys files of two sites' S3 gateways. No message shows a secret. */
final class AccessKeySurvey {
  private static final Splitter WORDS = Splitter.on(CharMatcher.whitespace()).omitEmptyStrings();

  private record Key(Set<String> rights, String secret) {}

  private AccessKeySurvey() {}

  static void compare(Path source, Path standby, SwitchReport report) throws IOException {
    Map<String, Key> present = read(standby);
    read(source)
        .forEach((id, key) -> {
          Key copy = present.get(id);
          if (copy == null) {
            report.differs(Kind.S3_KEY, id, "this S3 key is missing in " + standby);
          } else if (!copy.secret().equals(key.secret())) {
            report.differs(Kind.S3_KEY, id, "this S3 key has another secret in " + standby);
          } else if (!copy.rights().equals(key.rights())) {
            report.differs(Kind.S3_KEY, id, "this S3 key has other rights in " + standby);
          }
        });
  }

  private static Map<String, Key> read(Path file) throws IOException {
    if (!Files.isReadable(file) || Files.isDirectory(file)) {
      throw invalid(file + ": is not a readable file", "give the keys file of an S3 gateway");
    }
    Map<String, Key> keys = new LinkedHashMap<>();
    List<String> lines = TextFiles.read(file).lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      List<String> words = WORDS.splitToList(lines.get(i));
      if (words.isEmpty() || words.getFirst().startsWith("#")) {
        continue;
      }
      List<String> name = Splitter.on(':').limit(2).splitToList(words.getFirst());
      if (words.size() < 2 || !name.getFirst().matches("[\\w.@+-]{1,128}")) {
        throw invalid(
            file + ":" + (i + 1) + ": is not a line of a keys file",
            "each line is ACCESS_KEY[:RIGHTS] SECRET_KEY [IDENTITY]");
      }
      List<String> rights =
          name.size() == 1 ? List.of() : Splitter.on(',').splitToList(name.getLast());
      keys.put(name.getFirst(), new Key(Set.copyOf(rights), words.get(1)));
    }
    return keys;
  }
}
