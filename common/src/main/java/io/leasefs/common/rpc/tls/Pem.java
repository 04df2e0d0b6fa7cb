package io.leasefs.common.rpc.tls;

import com.google.common.primitives.Bytes;
import io.leasefs.common.config.TextFiles;
import io.leasefs.common.error.LeaseFsException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The contents of a PEM file. Every method fails with INVALID_ARGUMENT and names the file. */
public record Pem(Path file, String text) {
  private static final int DER_SEQUENCE = 0x30;
  private static final int DER_OCTET_STRING = 0x04;
  private static final byte[] DER_ZERO = {2, 1, 0};

  public static Pem read(Path file) {
    String why;
    try {
      return new Pem(file, TextFiles.read(file));
    } catch (TextFiles.MalformedTextException e) {
      throw LeaseFsException.invalid(
          file + ": cannot read the PEM file: " + e.getMessage(),
          "save it as UTF-8, or convert a DER or PKCS #12 file to PEM with openssl");
    } catch (NoSuchFileException e) {
      why = "no such file";
    } catch (AccessDeniedException e) {
      why = "permission denied";
    } catch (IOException e) {
      why = e.getMessage();
    }
    throw LeaseFsException.invalid(
        file + ": cannot read the PEM file: " + why,
        "check the path, or create the file with 'leasefs certs'");
  }

  /** At least one certificate, in the order of the file. */
  public List<X509Certificate> certificates() {
    List<X509Certificate> found = new ArrayList<>();
    try {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      for (byte[] der : blocks("CERTIFICATE")) {
        found.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(der)));
      }
    } catch (CertificateException e) {
      throw invalid("a certificate is damaged", "copy or issue it again");
    }
    if (found.isEmpty()) {
      throw invalid("contains no certificate", "use a PEM file with 'BEGIN CERTIFICATE'");
    }
    return List.copyOf(found);
  }

  /** The private key of this certificate, in PKCS #8, PKCS #1 or SEC 1 form. */
  public PrivateKey privateKey(X509Certificate certificate) {
    if (text.contains("BEGIN ENCRYPTED") || text.contains("Proc-Type: 4,ENCRYPTED")) {
      throw invalid("the private key is encrypted", "decrypt it with 'openssl pkey'");
    }
    PublicKey publicKey = certificate.getPublicKey();
    if (!isSupported(publicKey)) {
      throw invalid("the certificate's key type is not supported", "use RSA, P-256 or P-384");
    }
    List<byte[]> keys = blocks("PRIVATE KEY");
    blocks("(?:RSA|EC) PRIVATE KEY").forEach(bare -> keys.add(toPkcs8(bare, publicKey)));
    if (keys.isEmpty()) {
      throw invalid("contains no private key", "use a PEM file with 'BEGIN PRIVATE KEY'");
    }
    try {
      PrivateKey key =
          KeyFactory.getInstance(publicKey.getAlgorithm())
              .generatePrivate(new PKCS8EncodedKeySpec(keys.get(0)));
      checkPair(key, publicKey);
      return key;
    } catch (GeneralSecurityException e) {
      throw invalid(
          "the private key does not match the certificate",
          "use the key that was created with the certificate");
    }
  }

  /** The JDK's name of the signature algorithm for an RSA or EC key. */
  public static String signatureAlgorithm(PrivateKey key) {
    return key.getAlgorithm().equals("RSA") ? "SHA256withRSA" : "SHA256withECDSA";
  }

  /** Leaves out the text, which may be a private key. */
  @Override
  public String toString() {
    return file.toString();
  }

  /** The types that both the JDK and BoringSSL accept by default. */
  private static boolean isSupported(PublicKey key) {
    return key instanceof ECPublicKey ec
        ? Set.of(256, 384).contains(ec.getParams().getOrder().bitLength())
        : key.getAlgorithm().equals("RSA");
  }

  private static void checkPair(PrivateKey key, PublicKey publicKey)
      throws GeneralSecurityException {
    Signature signature = Signature.getInstance(signatureAlgorithm(key));
    signature.initSign(key);
    byte[] signed = signature.sign();
    signature.initVerify(publicKey);
    if (!signature.verify(signed)) {
      throw new GeneralSecurityException("not a key pair");
    }
  }

  private List<byte[]> blocks(String label) {
    List<byte[]> found = new ArrayList<>();
    Matcher block =
        Pattern.compile("-----BEGIN " + label + "-----([^-]*)(-----END)?").matcher(text);
    while (block.find()) {
      if (block.group(2) == null) {
        throw invalid("a PEM block has no end", "copy the file again");
      }
      try {
        found.add(Base64.getMimeDecoder().decode(block.group(1)));
      } catch (IllegalArgumentException e) {
        throw invalid("a PEM block is not valid Base64", "copy the file again");
      }
    }
    return found;
  }

  /** The JDK reads only PKCS #8: a version, the public key's algorithm identifier, and the key. */
  private static byte[] toPkcs8(byte[] bare, PublicKey publicKey) {
    byte[] info = publicKey.getEncoded();
    int start = 2 + (info[1] < 0 ? info[1] & 0x7f : 0);
    byte[] algorithm = Arrays.copyOfRange(info, start, start + 2 + info[start + 1]);
    return der(DER_SEQUENCE, Bytes.concat(DER_ZERO, algorithm, der(DER_OCTET_STRING, bare)));
  }

  private static byte[] der(int tag, byte[] value) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (value.length > 0xff) {
      out.write(0x82);
      out.write(value.length >> 8);
    } else if (value.length > 0x7f) {
      out.write(0x81);
    }
    out.write(value.length);
    out.writeBytes(value);
    return out.toByteArray();
  }

  private LeaseFsException invalid(String what, String hint) {
    return LeaseFsException.invalid(file + ": " + what, hint);
  }
}
