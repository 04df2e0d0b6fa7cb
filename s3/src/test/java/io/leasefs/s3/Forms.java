package io.leasefs.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Bytes;
import io.leasefs.s3.checksum.Digests;
import java.util.Base64;
import java.util.List;

/** Builds the bodies of upload forms. */
final class Forms {
  static final String TYPE = "multipart/form-data; boundary=edge";

  private Forms() {}

  /** Takes the names and values of the fields in turn. */
  static byte[] body(String fileName, byte[] file, List<String> fields) {
    StringBuilder head = new StringBuilder();
    for (int i = 0; i < fields.size(); i += 2) {
      head.append(part(fields.get(i), "")).append(fields.get(i + 1)).append("\r\n");
    }
    head.append(part("file", "; filename=\"" + fileName + "\""));
    String tail = "\r\n" + part("submit", "") + "Upload\r\n--edge--\r\n";
    return Bytes.concat(head.toString().getBytes(UTF_8), file, tail.getBytes(UTF_8));
  }

  private static String part(String name, String more) {
    return "--edge\r\nContent-Disposition: form-data; name=\"" + name + "\"" + more + "\r\n\r\n";
  }

  /** Returns the fields of a version 2 signature. In the conditions, ' stands for ". */
  static List<String> signed(AccessKey key, String expiration, String conditions) {
    String json = "{'expiration': '" + expiration + "', 'conditions': [" + conditions + "]}";
    byte[] policy = Base64.getEncoder().encode(json.replace('\'', '"').getBytes(UTF_8));
    byte[] signature = Digests.hmac("HmacSHA1", key.secret().getBytes(UTF_8), policy);
    return List.of(
        "AWSAccessKeyId",
        key.id(),
        "policy",
        new String(policy, UTF_8),
        "signature",
        Base64.getEncoder().encodeToString(signature));
  }
}
