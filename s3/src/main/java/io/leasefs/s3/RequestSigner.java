package io.leasefs.s3;

import io.leasefs.s3.auth.SignatureV4;
import io.leasefs.s3.protocol.Timestamps;
import java.time.Instant;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Signs a client's requests to one gateway, without their payloads. */
public record RequestSigner(AccessKey key, String host) {
  /** Returns the headers with their signature, and without the host, which the client adds. */
  public Map<String, String> sign(
      String method, String path, Map<String, String> query, Map<String, String> given) {
    Instant now = Instant.now();
    SortedMap<String, String> headers = new TreeMap<>(given);
    headers.put("host", host);
    headers.put("x-amz-content-sha256", SignatureV4.UNSIGNED_PAYLOAD);
    headers.put("x-amz-date", Timestamps.signature(now));
    SignatureV4 signer = new SignatureV4(key.secret(), now, "us-east-1");
    headers.put(
        "authorization",
        "%s Credential=%s/%s, SignedHeaders=%s, Signature=%s"
            .formatted(
                SignatureV4.ALGORITHM,
                key.id(),
                signer.scope(),
                String.join(";", headers.keySet()),
                signer.signRequest(method, path, query, headers, SignatureV4.UNSIGNED_PAYLOAD)));
    headers.remove("host");
    return headers;
  }
}
