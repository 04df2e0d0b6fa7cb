package io.leasefs.s3;

import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.model.ServerAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The settings of a gateway.
 *
 * @param listen port 0 lets the kernel choose
 * @param admin the address of /health and /metrics
 * @param domain requests for BUCKET.DOMAIN name their bucket by host; empty for none
 * @param uploadExpiry how long a multipart upload may go without a new part
 * @param skipTrash whether replaced and deleted objects are deleted permanently
 * @param allowAnonymous whether a bucket's policy can allow unsigned requests
 * @param lifecycleDay how long a day of a lifecycle rule lasts
 * @param privateBuckets whether every new bucket has the ACL "private"
 * @param proxies whose headers describe the client
 * @param encryptedDisks whether the operator has declared the cluster's disks encrypted
 */
public record GatewayConfig(
    LeaseFsConfig cluster,
    List<AccessKey> keys,
    ServerAddress listen,
    ServerAddress admin,
    Optional<HttpsCertificate> https,
    String domain,
    Duration uploadExpiry,
    boolean skipTrash,
    boolean allowAnonymous,
    Duration lifecycleDay,
    boolean privateBuckets,
    TrustedProxies proxies,
    boolean encryptedDisks) {

  /** The default settings, with plain HTTP on free loopback ports. */
  public static GatewayConfig onLoopback(LeaseFsConfig cluster, AccessKey key) {
    return onLoopback(cluster, key, 0);
  }

  /** The same, with S3 on this port. */
  public static GatewayConfig onLoopback(LeaseFsConfig cluster, AccessKey key, int port) {
    return onLoopback(cluster, key, port, /* skipTrash= */ false);
  }

  public static GatewayConfig onLoopback(
      LeaseFsConfig cluster, AccessKey key, int port, boolean skipTrash) {
    ServerAddress free = new ServerAddress("127.0.0.1", 0);
    return new GatewayConfig(
        cluster,
        List.of(key),
        new ServerAddress(free.host(), port),
        free,
        Optional.empty(),
        "",
        Duration.ofDays(1),
        skipTrash,
        /* allowAnonymous= */ false,
        Duration.ofDays(1),
        /* privateBuckets= */ true,
        TrustedProxies.NONE,
        /* encryptedDisks= */ false);
  }
}
