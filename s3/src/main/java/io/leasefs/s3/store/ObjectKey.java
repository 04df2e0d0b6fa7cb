package io.leasefs.s3.store;

import com.google.common.base.Splitter;
import com.google.common.base.Utf8;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.VersionId;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A key that is a path inside its bucket. A key that ends in a slash names a directory. The
 * constructor refuses any other key.
 *
 * @param version the version that a request names; empty for the current one
 */
public record ObjectKey(Bucket bucket, String text, Optional<VersionId> version) {
  private static final int MAX_BYTES = 1024;

  public ObjectKey {
    if (Utf8.encodedLength(text) > MAX_BYTES) {
      throw S3Error.KEY_TOO_LONG_ERROR.exception("A key has at most " + MAX_BYTES + " bytes.");
    }
    Optional<String> problem = problem(withoutFinalSlash(text));
    if (problem.isPresent()) {
      throw S3Error.INVALID_ARGUMENT.exception(
          "The key cannot be a file path: " + problem.get() + ".");
    }
  }

  public ObjectKey(Bucket bucket, String text) {
    this(bucket, text, Optional.empty());
  }

  /** Returns why a relative path is not valid. */
  static Optional<String> problem(String path) {
    for (String name : Splitter.on('/').split(path)) {
      if (name.isEmpty()) {
        return Optional.of("it has a leading or doubled '/'");
      }
      if (name.equals(".") || name.equals("..")) {
        return Optional.of("it has a segment '.' or '..'");
      }
      if (Utf8.encodedLength(name) > FilePath.MAX_NAME_BYTES) {
        return Optional.of("a segment has more than " + FilePath.MAX_NAME_BYTES + " bytes");
      }
      if (name.indexOf(0) >= 0) {
        return Optional.of("it contains U+0000");
      }
      if (name.startsWith(FilePath.HIDDEN_PREFIX) || name.startsWith(StagingName.PREFIX)) {
        return Optional.of(
            "names that begin with %s or %s are reserved"
                .formatted(FilePath.HIDDEN_PREFIX, StagingName.PREFIX));
      }
    }
    return Optional.empty();
  }

  /** Whether a text is a valid key that does not name a directory. */
  static boolean isFile(String text) {
    return Utf8.encodedLength(text) <= MAX_BYTES && problem(text).isEmpty();
  }

  public boolean isDirectory() {
    return text.endsWith("/");
  }

  public S3Exception missing() {
    return version
        .map(id ->
            S3Error.NO_SUCH_VERSION
                .exception("The version does not exist.")
                .with("VersionId", id.text()))
        .orElseGet(() -> S3Error.NO_SUCH_KEY.exception("The key does not exist."))
        .with("Key", text);
  }

  String path() {
    return bucket.child(withoutFinalSlash(text));
  }

  /**
   * The path by which to reach the file that was found for this key. An old version has no name.
   */
  FilePath address(FileStatus found) {
    return version.isPresent() ? FilePath.ofId(found.id()) : found.path();
  }

  FilePath parent() {
    return FilePath.parse(path()).parent();
  }

  /** The directories above the key, from its bucket down. */
  List<FilePath> directories() {
    List<FilePath> above = new ArrayList<>();
    for (FilePath path = parent(); !path.isRoot(); path = path.parent()) {
      above.add(path);
    }
    return above.reversed();
  }

  private static String withoutFinalSlash(String text) {
    return text.endsWith("/") ? text.substring(0, text.length() - 1) : text;
  }
}
