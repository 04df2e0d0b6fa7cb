package io.leasefs.s3.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.primitives.Bytes;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.protocol.PercentEncoding;
import io.leasefs.s3.protocol.S3Exception;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * A setting's document, and the directories for which it was made.
 *
 * <pre>
 * attribute = fields NUL zlib(document)   ; the fields are bucket, directory, key, signature, others
 * others    = binding *("," binding)      ; the bindings after the first, which release 0.6 ignores
 * binding   = directory ":" key ":" signature
 * </pre>
 *
 * <p>Clones, restores and mirrors copy the attribute to other directories, and anyone who may write
 * to a directory can set it. A setting therefore allows and deletes nothing in an unrelated
 * directory.
 *
 * @param bucketName the bucket's name when the setting was made
 * @param document empty if it cannot be decoded
 * @param bindings the newest first. A mirrored bucket has one for each site.
 */
public record StoredSetting(String bucketName, String document, List<Binding> bindings) {
  public static final int MAX_DOCUMENT_BYTES = 128 << 10;
  private static final int MAX_BINDINGS = 4;

  /**
   * Says that an access key has made the setting for a directory.
   *
   * @param directory its id, in decimal
   * @param signature proves that
   */
  public record Binding(String directory, String accessKey, String signature) {
    public static String idOf(FileStatus bucket) {
      return Long.toString(bucket.id().value());
    }

    public boolean isFor(FileStatus bucket) {
      return directory.equals(idOf(bucket));
    }
  }

  /**
   * Ignores a setting that came with a copy of another directory. A copy under the same name is a
   * restored or mirrored bucket, and loses only its lifecycle rules, which would delete the
   * restored objects, and its notifications. Any copy keeps its policy, because that may deny
   * something; see {@link #isMeantFor}.
   */
  public static Optional<StoredSetting> of(FileStatus bucket, Setting setting) {
    return bucket
        .details()
        .xattrs()
        .get(setting.attribute())
        .filter(value -> applies(bucket, setting, fields(value)))
        .map(StoredSetting::decode);
  }

  /** Like {@link #of}, but also returns a setting that was made for another directory. */
  public static Optional<StoredSetting> ofAnyOrigin(FileStatus bucket, Setting setting) {
    return bucket.details().xattrs().get(setting.attribute()).map(StoredSetting::decode);
  }

  /** Whether it was made for this directory or for its name. Otherwise it must allow nothing. */
  public boolean isMeantFor(FileStatus bucket) {
    return bucketName.equals(bucket.path().name())
        || bindings.stream().anyMatch(binding -> binding.isFor(bucket));
  }

  /** The key that made it for this directory, or else the one that made it last. */
  public String accessKey(FileStatus bucket) {
    return bindings.stream()
        .filter(binding -> binding.isFor(bucket))
        .findFirst()
        .orElse(bindings.getFirst())
        .accessKey();
  }

  /** Adds a binding. Those of other sites stay, so that the setting still acts there. */
  public StoredSetting with(Binding newest) {
    Stream<Binding> others = bindings.stream().filter(binding -> !binding.equals(newest));
    return new StoredSetting(
        bucketName,
        document,
        Stream.concat(Stream.of(newest), others).limit(MAX_BINDINGS).toList());
  }

  private static boolean applies(FileStatus bucket, Setting setting, Fields fields) {
    boolean sameName = fields.get("bucket").equals(PercentEncoding.encode(bucket.path().name()));
    return setting == Setting.POLICY
        || bindings(fields).stream().anyMatch(binding -> binding.isFor(bucket))
        || (sameName && !setting.actsByItself());
  }

  private static int endOfFields(byte[] value) {
    return Math.max(0, Bytes.indexOf(value, (byte) 0));
  }

  private static Fields fields(byte[] value) {
    return Fields.parse(Arrays.copyOf(value, endOfFields(value)));
  }

  private static List<Binding> bindings(Fields fields) {
    Binding first =
        new Binding(fields.get("directory"), fields.get("key"), fields.get("signature"));
    Stream<Binding> others =
        Splitter.on(',')
            .splitToStream(fields.get("others"))
            .map(Splitter.on(':')::splitToList)
            .filter(parts -> parts.size() == 3)
            .map(parts -> new Binding(parts.get(0), parts.get(1), parts.get(2)));
    return Stream.concat(Stream.of(first), others).limit(MAX_BINDINGS).toList();
  }

  private static StoredSetting decode(byte[] value) {
    Fields fields = fields(value);
    try (InputStream content =
        new InflaterInputStream(
            new ByteArrayInputStream(value, endOfFields(value) + 1, value.length))) {
      return new StoredSetting(
          PercentEncoding.decode(fields.get("bucket")),
          new String(content.readNBytes(MAX_DOCUMENT_BYTES), UTF_8),
          bindings(fields));
    } catch (IOException | S3Exception damaged) {
      return new StoredSetting("", "", bindings(fields));
    }
  }

  byte[] encode() {
    Binding first = bindings.getFirst();
    String others =
        bindings.stream()
            .skip(1)
            .map(it -> String.join(":", it.directory(), it.accessKey(), it.signature()))
            .collect(Collectors.joining(","));
    ByteArrayOutputStream value = new ByteArrayOutputStream();
    value.writeBytes(
        new Fields()
            .put("directory", first.directory())
            .put("bucket", PercentEncoding.encode(bucketName))
            .put("key", first.accessKey())
            .put("signature", first.signature())
            .put("others", others)
            .encode());
    value.write(0);
    try (OutputStream content = new DeflaterOutputStream(value)) {
      content.write(document.getBytes(UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return value.toByteArray();
  }
}
