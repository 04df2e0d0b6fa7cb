package io.leasefs.cli.mirror;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import io.leasefs.cli.mirror.SwitchReport.Kind;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.text.Printable;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the settings of S3 buckets that act at the source, and need consent at the other side. The
 * gateway's {@code StoredSetting} defines their format and when they act.
 */
record BucketSurvey(SwitchSide from, SwitchSide to, SwitchReport report) {
  private static final String PREFIX = "s3.bucket.";

  /** The name of the bucket for which a setting was made, and the ids of its directories. */
  private record Origin(String bucket, Set<String> directories) {
    static Origin parse(byte[] value) {
      String text = new String(value, ISO_8859_1);
      String bucket = "";
      Set<String> directories = new HashSet<>();
      for (String line : Splitter.on('\n').split(text.substring(0, Math.max(0, text.indexOf(0))))) {
        String field = line.substring(line.indexOf('=') + 1);
        if (line.matches("bucket=([^%+]|%\\p{XDigit}{2})*+")) {
          bucket = URLDecoder.decode(field, UTF_8);
        } else if (line.startsWith("directory=") || line.startsWith("others=")) {
          Splitter.on(',').split(field).forEach(it -> directories.add(it.replaceFirst(":.*", "")));
        }
      }
      return new Origin(bucket, directories);
    }

    boolean acts(String setting, FilePath path, Optional<FileStatus> directory, SwitchSide side) {
      boolean needsBinding =
          setting.equals("lifecycle")
              || (setting.equals("policy") && side.credentials().isPresent());
      return directory
              .filter(it -> directories.contains(Long.toString(it.id().value())))
              .isPresent()
          || (!needsBinding && bucket.equals(path.name()));
    }
  }

  void run() {
    String directory = from.directory().text();
    if (from.directory().equals(FilePath.ROOT)) {
      from.fs().entries(directory).forEach(this::check);
    } else if (isBucket(from.directory())) {
      check(from.fs().stat(directory));
    }
  }

  private static boolean isBucket(FilePath path) {
    return path.names().size() == 1 && !path.name().startsWith(".");
  }

  private void check(FileStatus bucket) {
    List<String> attributes =
        bucket.details().xattrs().names().stream().filter(name -> name.startsWith(PREFIX)).toList();
    if (attributes.isEmpty() || !bucket.isDirectory() || !isBucket(bucket.path())) {
      return;
    }
    FilePath path = to.counterpart(from, bucket.path());
    if (!isBucket(path)) {
      report.differs(
          Kind.BUCKET_SETTINGS, to.label(path), "is no bucket, because it is not at the top level");
      return;
    }
    Optional<FileStatus> copy = to.fs().find(path.text());
    List<String> lost = new ArrayList<>();
    for (String attribute : attributes) {
      String setting = attribute.substring(PREFIX.length());
      Origin origin = Origin.parse(bucket.details().xattrs().get(attribute).orElseThrow());
      if (origin.acts(setting, bucket.path(), Optional.of(bucket), from)
          && !origin.acts(setting, path, copy, to)) {
        lost.add(setting);
      }
    }
    if (!lost.isEmpty()) {
      report.differs(
          Kind.BUCKET_SETTINGS,
          to.label(path),
          "to put its S3 settings (%s) in force, run 'leasefs s3 --adopt %s' with the keys of its gateway once it is the source"
              .formatted(String.join(", ", lost), Printable.shellWord(path.name())));
    }
  }
}
