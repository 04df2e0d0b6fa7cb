package io.leasefs.s3;

import static io.leasefs.s3.TestGateways.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.config.Credentials;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.server.certs.CertificateAuthority;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.s3.S3Client;

@ExtendWith(TestGateways.class)
class ReloadTest {
  @TempDir Path directory;

  @Test
  void followsTheKeysFile() throws IOException {
    AccessKey first = AccessKey.random();
    AccessKey second = AccessKey.random();
    Path file = Files.writeString(directory.resolve("keys"), first.id() + " " + first.secret());
    try (S3Gateway gateway = TestGateways.startWith(first);
        S3Client removed = TestGateways.client(gateway, first).build();
        S3Client added = TestGateways.client(gateway, second).build()) {
      gateway.followKeys(file);
      removed.createBucket(request -> request.bucket("reloaded"));
      assertFails("InvalidAccessKeyId", added::listBuckets);

      Files.writeString(file, second.id() + " " + second.secret());
      gateway.reload();

      assertFails("InvalidAccessKeyId", removed::listBuckets);
      assertThat(added.listBuckets().buckets()).anyMatch(it -> it.name().equals("reloaded"));
    }
  }

  @Test
  void removingTheLastKeyRevokesIt() throws IOException {
    AccessKey key = AccessKey.random();
    String line = key.id() + " " + key.secret();
    Path file = Files.writeString(directory.resolve("keys"), line);
    try (S3Gateway gateway = TestGateways.startWith(key);
        S3Client client = TestGateways.client(gateway, key).build()) {
      gateway.followKeys(file);
      for (String content : List.of("", "# " + line, "other " + key.secret() + " # a remark")) {
        Files.writeString(file, content);
        gateway.reload();
        assertFails("InvalidAccessKeyId", client::listBuckets);

        Files.writeString(file, line);
        gateway.reload();
        client.createBucket(request -> request.bucket("last-key"));
      }
      Files.delete(file);
      gateway.reload();
      assertFails("InvalidAccessKeyId", client::listBuckets);
    }
  }

  @Test
  void aBadLineDoesNotKeepARemovedKeyValid() throws IOException {
    AccessKey first = AccessKey.random();
    AccessKey second = AccessKey.random();
    String line = first.id() + " " + first.secret();
    Path file = Files.writeString(directory.resolve("keys"), line);
    try (S3Gateway gateway = TestGateways.startWith(first);
        S3Client removed = TestGateways.client(gateway, first).build();
        S3Client added = TestGateways.client(gateway, second).build()) {
      gateway.followKeys(file);
      for (String bad : List.of("no-secret", line + " missing-identity", (line + "\n").repeat(3))) {
        Files.writeString(file, line);
        gateway.reload();
        removed.createBucket(request -> request.bucket("bad-line"));

        Files.writeString(file, bad + "\n" + second.id() + " " + second.secret());
        gateway.reload();
        assertFails("InvalidAccessKeyId", removed::listBuckets);
        assertThat(added.listBuckets().buckets()).anyMatch(it -> it.name().equals("bad-line"));
      }
    }
  }

  @Test
  @Tag("slow")
  void presentsARenewedCertificateOnceItsKeyHasArrived() throws IOException {
    CertificateAuthority authority = CertificateAuthority.create(directory);
    Credentials served = authority.issue(new Identity("old", Role.MASTER));
    Credentials renewed = authority.issue(new Identity("new", Role.MASTER));
    Tls client = Tls.load(authority.issue(new Identity("client", Role.USER)));
    try (S3Gateway gateway = startWith(served)) {
      Files.write(served.cert(), Files.readAllBytes(renewed.cert()));
      gateway.reload();
      assertThat(subject(gateway, client)).contains("CN=old");

      Files.write(served.key(), Files.readAllBytes(renewed.key()));
      gateway.reload();
      assertThat(subject(gateway, client)).contains("CN=new");
    }
  }

  @Test
  void isUnhealthyUntilAnExpiredCertificateIsRenewed() throws IOException {
    CertificateAuthority authority = CertificateAuthority.create(directory);
    Identity name = new Identity("gateway", Role.MASTER);
    Instant now = Instant.now();
    Credentials served =
        authority.issue(name, List.of("127.0.0.1"), now.minusSeconds(60), now.minusSeconds(30));
    Credentials renewed = authority.issue(name);
    try (S3Gateway gateway = startWith(served)) {
      assertThat(health(gateway)).contains("\"expired\"", served.cert() + " expired at ");

      Files.write(served.cert(), Files.readAllBytes(renewed.cert()));
      Files.write(served.key(), Files.readAllBytes(renewed.key()));
      gateway.reload();
      assertThat(health(gateway)).doesNotContain("expired");
    }
  }

  private static String health(S3Gateway gateway) throws IOException {
    URI uri = URI.create("http://" + gateway.adminAddress() + "/health");
    var call = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
    try (InputStream body =
        call.getResponseCode() == 200 ? call.getInputStream() : call.getErrorStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static S3Gateway startWith(Credentials served) {
    ServerAddress free = new ServerAddress("127.0.0.1", 0);
    return S3Gateway.start(
        new GatewayConfig(
            TestGateways.cluster.clientConfig(),
            List.of(TestGateways.KEY),
            free,
            free,
            Optional.of(new HttpsCertificate(served.cert(), served.key())),
            "",
            Duration.ofDays(1),
            false,
            false,
            Duration.ofDays(1),
            /* privateBuckets= */ false,
            TrustedProxies.NONE,
            /* encryptedDisks= */ false));
  }

  private static String subject(S3Gateway gateway, Tls client) throws IOException {
    try (var socket =
        (SSLSocket)
            client
                .jdkContext()
                .getSocketFactory()
                .createSocket("127.0.0.1", gateway.endpoint().getPort())) {
      socket.startHandshake();
      return socket.getSession().getPeerPrincipal().getName();
    }
  }
}
