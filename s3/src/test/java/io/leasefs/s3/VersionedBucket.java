package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.newBucket;
import static io.leasefs.s3.TestGateways.other;
import static io.leasefs.s3.TestGateways.s3;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.sync.RequestBody;

/** A new bucket of {@link TestGateways} with short forms of the requests on versions. */
record VersionedBucket(String name) {
  static VersionedBucket enabled() {
    VersionedBucket bucket = new VersionedBucket(newBucket());
    bucket.setStatus("Enabled");
    return bucket;
  }

  void setStatus(String status) {
    s3.putBucketVersioning(it -> it.bucket(name).versioningConfiguration(to -> to.status(status)));
  }

  String put(String key, String content) {
    return s3.putObject(it -> it.bucket(name).key(key), RequestBody.fromString(content))
        .versionId();
  }

  String get(String key, @Nullable String version) {
    return other.getObjectAsBytes(it -> it.bucket(name).key(key).versionId(version)).asUtf8String();
  }

  String delete(String key, @Nullable String version) {
    return s3.deleteObject(it -> it.bucket(name).key(key).versionId(version)).versionId();
  }

  /** The ids of all versions, and then those of all markers. */
  List<String> ids() {
    var page = other.listObjectVersions(it -> it.bucket(name));
    return Stream.concat(
            page.versions().stream().map(it -> it.versionId()),
            page.deleteMarkers().stream().map(it -> it.versionId()))
        .toList();
  }
}
