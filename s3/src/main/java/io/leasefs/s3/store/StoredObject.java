package io.leasefs.s3.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Longs;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.checksum.Digests;
import io.leasefs.s3.protocol.EntityTags;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.eclipse.jetty.http.MimeTypes;

/**
 * A file or directory seen as an object.
 *
 * @param formerEtag present if the ETag follows from the content. It is the ETag that the file has
 *     below feature level 4, which clients may still hold.
 */
public record StoredObject(
    String key, FileStatus status, ObjectMetadata metadata, Optional<String> formerEtag) {
  private static final String EMPTY_MD5 = Digests.hex(Digests.md5().digest());

  StoredObject(String key, FileStatus status, ObjectMetadata metadata) {
    this(key, status, metadata, Optional.empty());
  }

  /** Waits for the length of an open file, on which both the size and the ETag depend. */
  static StoredObject of(LeaseFs fs, String key, FileStatus found) {
    return ContentEtags.apply(fs, withoutChecksum(fs, key, found));
  }

  /** Like {@link #of}, for a caller that applies {@link ContentEtags} to many objects at once. */
  static StoredObject withoutChecksum(LeaseFs fs, String key, FileStatus found) {
    FileStatus status = fs.withFlushedLength(found);
    return new StoredObject(
        key,
        status,
        S3Attributes.metadata(status)
            .orElseGet(() ->
                new ObjectMetadata(derivedEtag(status), Optional.empty(), derivedHeaders(status)))
            .withTags(S3Attributes.tags(status)));
  }

  static boolean isObject(FileStatus status) {
    return KeyVersions.isObject(status);
  }

  static boolean isObjectAt(String key, FileStatus status) {
    return status.isDirectory() == key.endsWith("/") && isObject(status);
  }

  StoredObject withChecksum(int crc32c) {
    String etag = etagOf(crc32c + " " + status.lengthBytes() + " " + status.modifiedTime());
    return new StoredObject(key, status, metadata.withEtag(etag), Optional.of(metadata.etag()));
  }

  /** Whether an If-Match or If-None-Match header names this object's content. */
  public boolean matches(String header) {
    return EntityTags.matches(header, metadata.etag())
        || formerEtag.filter(former -> EntityTags.matches(header, former)).isPresent();
  }

  /** Returns this object under its former ETag, if the header names only that one. */
  public StoredObject asNamedIn(String header) {
    return matches(header) && !EntityTags.matches(header, metadata.etag())
        ? new StoredObject(key, status, metadata.withEtag(formerEtag.orElseThrow()), formerEtag)
        : this;
  }

  /** A version keeps its id when a write in place moves it to another file. */
  private static String derivedEtag(FileStatus status) {
    return status.isDirectory()
        ? EMPTY_MD5
        : etagOf(
            status.versionId().file().orElse(status.id())
                + " "
                + S3Attributes.contentStamp(status));
  }

  /** The suffix, like that of a multipart ETag, tells clients that this is not an MD5. */
  private static String etagOf(String identity) {
    return Digests.hex(Digests.md5().digest(identity.getBytes(UTF_8))) + "-1";
  }

  private static SortedMap<String, String> derivedHeaders(FileStatus status) {
    String type =
        status.isDirectory() ? null : MimeTypes.DEFAULTS.getMimeByExtension(status.path().name());
    return type == null
        ? Collections.emptySortedMap()
        : new TreeMap<>(Map.of("content-type", type));
  }

  /**
   * When its age begins. The change time counts too, because moves are not recorded below feature
   * level 5, unless it may only be the time of the object's tags.
   */
  public long arrivedMillis() {
    boolean tagged = !metadata.tags().isEmpty() && S3Attributes.metadata(status).isPresent();
    return Math.max(lastModifiedMillis(), tagged ? 0 : status.details().changedMillis());
  }

  /**
   * Caches and the choice among versions rely on this time. A copied, moved or restored file keeps
   * an old modification time, so an object counts from its arrival at its key at the earliest.
   */
  public long lastModifiedMillis() {
    return Longs.max(
        status.createdMillis(), status.modifiedMillis(), status.details().arrivedMillis());
  }

  /** Whether its bytes may still change under the same version id, which is therefore not shown. */
  public boolean isUnfinished() {
    return status.openWriters() > 0 && !status.versionId().isNull();
  }

  /** Lifecycle rules leave a directory alone unless it has been put as an object. */
  public boolean canExpire() {
    return !status.isDirectory() || S3Attributes.metadata(status).isPresent();
  }

  public long size() {
    return status.isDirectory() ? 0 : status.lengthBytes();
  }

  public String quotedEtag() {
    return EntityTags.quote(metadata.etag());
  }
}
