package io.leasefs.s3.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Bytes;
import io.leasefs.common.model.FileId;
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
import java.util.Optional;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * A setting's document and its origin.
 *
 * <pre>
 * attribute = fields NUL zlib(document)     ; the fields are directory, bucket, key and signature
 * </pre>
 *
 * @param bucketName the bucket's name when the setting was made
 * @param accessKey the key that made it
 * @param signature proves that, since anyone who may write to the directory can set its attributes
 * @param document empty if it cannot be decoded
 */
public record StoredSetting(
    String bucketName, String accessKey, String signature, String document) {
  public static final int MAX_DOCUMENT_BYTES = 128 << 10;

  /**
   * Ignores a setting that came with a copy of another directory. A copy under the same name is a
   * restored bucket, and loses only its lifecycle rules, which would delete the restored objects.
   */
  public static Optional<StoredSetting> of(FileStatus bucket, Setting setting) {
    return bucket
        .details()
        .xattrs()
        .get(setting.attribute())
        .flatMap(value -> decode(bucket, setting, value));
  }

  private static Optional<StoredSetting> decode(FileStatus bucket, Setting setting, byte[] value) {
    int end = Math.max(0, Bytes.indexOf(value, (byte) 0));
    Fields fields = Fields.parse(Arrays.copyOf(value, end));
    boolean sameDirectory = fields.get("directory").equals(Long.toString(bucket.id().value()));
    boolean sameName = fields.get("bucket").equals(PercentEncoding.encode(bucket.path().name()));
    if (!sameDirectory && (!sameName || setting == Setting.LIFECYCLE)) {
      return Optional.empty();
    }
    String name;
    String document;
    try (InputStream content =
        new InflaterInputStream(new ByteArrayInputStream(value, end + 1, value.length))) {
      name = PercentEncoding.decode(fields.get("bucket"));
      document = new String(content.readNBytes(MAX_DOCUMENT_BYTES), UTF_8);
    } catch (IOException | S3Exception damaged) {
      name = "";
      document = "";
    }
    return Optional.of(
        new StoredSetting(name, fields.get("key"), fields.get("signature"), document));
  }

  byte[] encode(FileId directory) {
    ByteArrayOutputStream value = new ByteArrayOutputStream();
    value.writeBytes(
        new Fields()
            .put("directory", Long.toString(directory.value()))
            .put("bucket", PercentEncoding.encode(bucketName))
            .put("key", accessKey)
            .put("signature", signature)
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
