package io.leasefs.s3.auth;

import io.leasefs.s3.checksum.Digests;
import java.security.MessageDigest;
import java.util.SortedMap;

/** Verifies the chain of signatures that begins with the request's and covers each chunk. */
final class ChunkSignatures {
  private final SignatureV4 signer;
  private final MessageDigest chunk = Digests.sha256();
  private String previous;

  ChunkSignatures(SignatureV4 signer, String requestSignature) {
    this.signer = signer;
    this.previous = requestSignature;
  }

  void update(byte[] bytes, int offset, int length) {
    chunk.update(bytes, offset, length);
  }

  void verifyChunk(String signature) {
    previous = signer.signChunk(previous, chunk.digest());
    if (!SignatureV4.same(previous, signature)) {
      throw SignatureV4.mismatch("chunk");
    }
  }

  void verifyTrailers(SortedMap<String, String> trailers, String signature) {
    StringBuilder text = new StringBuilder();
    trailers.forEach((name, value) -> text.append(name).append(':').append(value).append('\n'));
    if (!SignatureV4.same(signer.signTrailer(previous, text.toString()), signature)) {
      throw SignatureV4.mismatch("trailer");
    }
  }
}
