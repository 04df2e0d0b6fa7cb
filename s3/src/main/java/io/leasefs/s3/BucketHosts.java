package io.leasefs.s3;

import com.google.common.base.Ascii;
import com.google.common.net.InetAddresses;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.Buckets;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Decides whether the host of a request names a bucket. */
final class BucketHosts {
  private static final String LOCALHOST = "localhost";
  private static final int MAX_BUCKET_CHARS = 63;

  /** The gateway's own names, longest first. */
  private final List<String> domains;

  BucketHosts(GatewayConfig config) {
    domains =
        Stream.of(config.domain(), config.listen().host(), LOCALHOST)
            .map(BucketHosts::normalize)
            .filter(name -> !name.isEmpty())
            .sorted(Comparator.comparingInt(String::length).reversed())
            .toList();
  }

  /** Returns the bucket of {@code BUCKET.DOMAIN}, or the empty string for any other host. */
  String bucketOf(String host) {
    String name = normalize(host);
    return domainOf(name)
        .filter(domain -> !domain.equals(name))
        .map(domain -> host.substring(0, name.length() - domain.length() - 1))
        .orElse("");
  }

  /** Refuses an unknown host that begins with a bucket, since the path may then be only a key. */
  void checkUnambiguous(String host, Predicate<Bucket> exists) {
    String name = normalize(host);
    if (domainOf(name).isPresent() || InetAddresses.isUriInetAddress(name)) {
      return;
    }
    for (int dot = name.lastIndexOf('.', MAX_BUCKET_CHARS);
        dot > 0;
        dot = name.lastIndexOf('.', dot - 1)) {
      String bucket = name.substring(0, dot);
      if (Buckets.isHostName(bucket) && exists.test(new Bucket(bucket))) {
        throw S3Error.INVALID_REQUEST.exception(
            "The host %s may name the bucket '%s'. Start the gateway with --domain %s if it does, or with --domain %s if it does not."
                .formatted(name, bucket, name.substring(dot + 1), name));
      }
    }
  }

  private Optional<String> domainOf(String name) {
    for (String domain : domains) {
      if (name.equals(domain) || name.endsWith("." + domain)) {
        return Optional.of(domain);
      }
    }
    return Optional.empty();
  }

  private static String normalize(String host) {
    return Ascii.toLowerCase(host.endsWith(".") ? host.substring(0, host.length() - 1) : host);
  }
}
