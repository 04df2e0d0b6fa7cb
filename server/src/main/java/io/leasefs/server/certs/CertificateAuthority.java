package io.leasefs.server.certs;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.rpc.tls.Pem;
import io.leasefs.common.security.Identity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/**
 * A CA whose certificate and key are ca.crt and ca.key in a directory. New keys use P-256, and only
 * their owner can read them. Thread-safe. I/O errors are thrown as {@link UncheckedIOException}.
 */
public final class CertificateAuthority {
  /** A program that does not know a critical extension must refuse the certificate. */
  private static final boolean CRITICAL = true;

  private static final boolean NOT_CRITICAL = false;

  public static final List<String> LOOPBACK = List.of("localhost", "127.0.0.1", "::1");
  public static final Duration VALIDITY = Duration.ofDays(365);

  /** Certificates are valid from this long ago, for hosts whose clocks are behind. */
  public static final Duration BACKDATING = Duration.ofHours(1);

  private static final String NAME = "ca";
  private static final Duration CA_VALIDITY = Duration.ofDays(3650);
  private static final Pattern DNS_NAME =
      Pattern.compile("(\\*\\.)?[A-Za-z0-9][A-Za-z0-9.-]{0,252}");
  private static final SecureRandom RANDOM = new SecureRandom();

  private final Path directory;
  private final Pem bundle;
  private final X509Certificate certificate;
  private final PrivateKey key;

  private CertificateAuthority(Path directory) {
    Credentials own = Credentials.in(directory, NAME);
    this.directory = directory;
    this.bundle = Pem.read(own.cert());
    this.certificate = bundle.certificates().getFirst();
    this.key = Pem.read(own.key()).privateKey(certificate);
  }

  public static boolean existsIn(Path directory) {
    Credentials own = Credentials.in(directory, NAME);
    return Files.exists(own.cert()) || Files.exists(own.key());
  }

  /** Opens an existing CA, or fails with NOT_FOUND. */
  public static CertificateAuthority open(Path directory) {
    if (!existsIn(directory)) {
      throw new LeaseFsException(
          ErrorCode.NOT_FOUND,
          directory + " contains no CA",
          "create one with 'leasefs certs init', or pass --dir");
    }
    return new CertificateAuthority(directory);
  }

  public static CertificateAuthority openOrCreate(Path directory) {
    return existsIn(directory) ? open(directory) : create(directory);
  }

  /** Creates a CA that is valid for ten years, or fails with ALREADY_EXISTS. */
  public static CertificateAuthority create(Path directory) {
    if (existsIn(directory)) {
      throw new LeaseFsException(
          ErrorCode.ALREADY_EXISTS,
          directory + " already contains a CA",
          "use it with 'leasefs certs issue', or pass another --dir");
    }
    // A unique name distinguishes the old and the new CA during a rotation.
    X500Principal subject = new X500Principal("CN=LeaseFS CA %08x".formatted(RANDOM.nextInt()));
    Instant now = Instant.now();
    try {
      KeyPair pair = newKeyPair();
      X509v3CertificateBuilder draft =
          draft(subject, subject, pair, now.minus(BACKDATING), now.plus(CA_VALIDITY))
              .addExtension(Extension.basicConstraints, CRITICAL, new BasicConstraints(0))
              .addExtension(
                  Extension.keyUsage,
                  CRITICAL,
                  new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
      signAndSave(draft, pair.getPrivate(), pair, Credentials.in(directory, NAME));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (GeneralSecurityException | OperatorCreationException e) {
      throw new IllegalStateException("cannot create a CA", e);
    }
    return open(directory);
  }

  public Instant expiry() {
    return certificate.getNotAfter().toInstant();
  }

  /** Issues a certificate for a year and for loopback, in a new subdirectory. */
  public Credentials issue(Identity identity) {
    Instant now = Instant.now();
    return issue(identity, LOOPBACK, now.minus(BACKDATING), now.plus(VALIDITY));
  }

  /** Issues a certificate in a new subdirectory. */
  public Credentials issue(
      Identity identity, List<String> hosts, Instant notBefore, Instant notAfter) {
    return issue(
        identity,
        hosts,
        notBefore,
        notAfter,
        directory.resolve("issued-%016x".formatted(RANDOM.nextLong())));
  }

  /**
   * Writes or replaces NAME.crt and NAME.key in {@code out}, and adds ca.crt if it is missing.
   *
   * @param hosts the DNS names and IP addresses of a server; empty for a client
   */
  public Credentials issue(
      Identity identity, List<String> hosts, Instant notBefore, Instant notAfter, Path out) {
    if (identity.name().equalsIgnoreCase(NAME)) {
      throw invalid("the name 'ca' is reserved", "choose another name");
    }
    Credentials files = Credentials.in(out, identity.name());
    try {
      KeyPair pair = newKeyPair();
      KeyPurposeId[] purposes =
          hosts.isEmpty()
              ? new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth}
              : new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth, KeyPurposeId.id_kp_serverAuth};
      X509v3CertificateBuilder draft =
          draft(
                  certificate.getSubjectX500Principal(),
                  identity.subject(),
                  pair,
                  notBefore,
                  notAfter)
              .addExtension(
                  Extension.basicConstraints, CRITICAL, new BasicConstraints(/* cA= */ false))
              .addExtension(Extension.keyUsage, CRITICAL, new KeyUsage(KeyUsage.digitalSignature))
              .addExtension(
                  Extension.extendedKeyUsage, NOT_CRITICAL, new ExtendedKeyUsage(purposes))
              .addExtension(Extension.authorityKeyIdentifier, NOT_CRITICAL, keyIdentifier());
      if (!hosts.isEmpty()) {
        GeneralName[] names =
            hosts.stream()
                .distinct()
                .map(CertificateAuthority::hostName)
                .toArray(GeneralName[]::new);
        draft.addExtension(Extension.subjectAlternativeName, NOT_CRITICAL, new GeneralNames(names));
      }
      signAndSave(draft, key, pair, files);
      if (Files.notExists(files.ca())) {
        save(files.ca(), bundle.certificates());
      }
      return files;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (GeneralSecurityException | OperatorCreationException e) {
      throw new IllegalStateException("cannot issue a certificate for " + identity, e);
    }
  }

  /**
   * Extends the certificate of a root CA in ca.crt. This object keeps the old one. The serial
   * number stays too, because certificates from release 0.5 name their issuer by it.
   */
  public void renewSelf(Instant notAfter) {
    if (!hasSigned(certificate)) {
      throw invalid(
          bundle.file() + " is an intermediate CA", "have the CA that issued it renew it");
    }
    if (notAfter.isBefore(expiry())) {
      throw invalid(bundle.file() + " is already valid until " + expiry(), "pass more --days");
    }
    extend(bundle, certificate.getSerialNumber(), notAfter);
  }

  /** Extends a certificate of this CA in its file, for the same key, identity and hosts. */
  public Identity renew(Path file, Instant notAfter) {
    Pem chain = Pem.read(file);
    X509Certificate old = chain.certificates().getFirst();
    if (old.getBasicConstraints() >= 0) {
      throw invalid(file + " is the certificate of a CA", "use 'leasefs certs renew-ca'");
    }
    if (!hasSigned(old)) {
      throw invalid(
          file + " was not issued by the CA in " + directory,
          "pass that CA's --dir, or create a new certificate with 'leasefs certs issue'");
    }
    Identity identity = Identity.of(old);
    extend(chain, new BigInteger(127, RANDOM), notAfter);
    return identity;
  }

  /**
   * Puts the certificates of ca.crt into a file of trusted CAs, in place of earlier ones for the
   * same name and key. Other CAs stay until they expire. Returns how many the file then holds.
   */
  public int addTo(Path file) {
    List<X509Certificate> trusted = new ArrayList<>(bundle.certificates());
    if (Files.exists(file)) {
      for (X509Certificate old : Pem.read(file).certificates()) {
        if (old.getNotAfter().toInstant().isAfter(Instant.now())
            && trusted.stream().noneMatch(other -> isSameAuthority(old, other))) {
          trusted.add(old);
        }
      }
    }
    save(file, trusted);
    return trusted.size();
  }

  private static boolean isSameAuthority(X509Certificate one, X509Certificate other) {
    return one.getPublicKey().equals(other.getPublicKey())
        && one.getSubjectX500Principal().equals(other.getSubjectX500Principal());
  }

  private boolean hasSigned(X509Certificate other) {
    try {
      other.verify(certificate.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /** Replaces the first certificate of a file. */
  private void extend(Pem file, BigInteger serial, Instant notAfter) {
    List<X509Certificate> all = new ArrayList<>(file.certificates());
    if (file.text().contains("PRIVATE KEY")) {
      throw invalid(file + " also holds a private key", "move the key to a file of its own");
    }
    X509Certificate old = all.getFirst();
    try {
      X509v3CertificateBuilder draft =
          new JcaX509v3CertificateBuilder(
              certificate.getSubjectX500Principal(),
              serial,
              Date.from(Instant.now().minus(BACKDATING)),
              Date.from(notAfter),
              old.getSubjectX500Principal(),
              old.getPublicKey());
      Extensions extensions = new JcaX509CertificateHolder(old).getExtensions();
      if (extensions != null) {
        for (var id : extensions.getExtensionOIDs()) {
          if (id.equals(Extension.authorityKeyIdentifier)) {
            draft.addExtension(id, NOT_CRITICAL, keyIdentifier());
          } else {
            draft.addExtension(extensions.getExtension(id));
          }
        }
      }
      all.set(0, new JcaX509CertificateConverter().getCertificate(sign(draft, key)));
    } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
      throw new IllegalStateException("cannot renew " + file, e);
    }
    save(file.file(), all);
  }

  /** Names this CA by its key alone, because other tools change its serial number at a renewal. */
  private AuthorityKeyIdentifier keyIdentifier() throws GeneralSecurityException {
    return new AuthorityKeyIdentifier(
        new JcaX509ExtensionUtils()
            .createAuthorityKeyIdentifier(certificate)
            .getKeyIdentifierOctets());
  }

  private static X509CertificateHolder sign(X509v3CertificateBuilder draft, PrivateKey signer)
      throws OperatorCreationException {
    return draft.build(new JcaContentSignerBuilder(Pem.signatureAlgorithm(signer)).build(signer));
  }

  private static void save(Path file, List<X509Certificate> certificates) {
    try {
      StringBuilder text = new StringBuilder();
      for (X509Certificate one : certificates) {
        text.append(pem("CERTIFICATE", one.getEncoded()));
      }
      AtomicFiles.replace(file, text.toString(), "rw-r--r--");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot encode a certificate for " + file, e);
    }
  }

  private static GeneralName hostName(String host) {
    if (IPAddress.isValid(host)) {
      return new GeneralName(GeneralName.iPAddress, host);
    }
    if (!DNS_NAME.matcher(host).matches()) {
      throw invalid(
          "not a host name or IP address: '" + host + "'",
          "write it without a port or underscores, such as cs1.example.org");
    }
    return new GeneralName(GeneralName.dNSName, host);
  }

  private static KeyPair newKeyPair() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp256r1"));
    return generator.generateKeyPair();
  }

  private static X509v3CertificateBuilder draft(
      X500Principal issuer,
      X500Principal subject,
      KeyPair pair,
      Instant notBefore,
      Instant notAfter)
      throws IOException, GeneralSecurityException {
    return new JcaX509v3CertificateBuilder(
            issuer,
            new BigInteger(127, RANDOM),
            Date.from(notBefore),
            Date.from(notAfter),
            subject,
            pair.getPublic())
        .addExtension(
            Extension.subjectKeyIdentifier,
            NOT_CRITICAL,
            new JcaX509ExtensionUtils().createSubjectKeyIdentifier(pair.getPublic()));
  }

  private static void signAndSave(
      X509v3CertificateBuilder draft, PrivateKey signer, KeyPair pair, Credentials files)
      throws IOException, OperatorCreationException {
    byte[] signed = sign(draft, signer).getEncoded();
    AtomicFiles.replace(
        files.key(), pem("PRIVATE KEY", pair.getPrivate().getEncoded()), "rw-------");
    AtomicFiles.replace(files.cert(), pem("CERTIFICATE", signed), "rw-r--r--");
  }

  private static String pem(String label, byte[] der) {
    String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
    return "-----BEGIN " + label + "-----\n" + body + "\n-----END " + label + "-----\n";
  }
}
