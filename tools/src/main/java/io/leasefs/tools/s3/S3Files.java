package io.leasefs.tools.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Lists;
import io.leasefs.s3.AccessKey;
import io.leasefs.s3.RequestSigner;
import io.leasefs.tools.s3.BenchClient.Request;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;

/** The objects of an endpoint, named as {@code /BUCKET/KEY}. Each thread gets a connection. */
public final class S3Files {
  private static final Pattern KEY = Pattern.compile("<Key>(.*?)</Key>");
  private static final byte[] EMPTY = {};

  private final URI endpoint;
  private final RequestSigner signer;
  private final Queue<BenchClient> idle = new ConcurrentLinkedQueue<>();

  public S3Files(URI endpoint, AccessKey key) {
    this.endpoint = endpoint;
    this.signer = new RequestSigner(key, endpoint.getAuthority());
  }

  /** Returns the body of the answer, and fails unless its status is that of a success. */
  public byte[] send(String method, String path, Map<String, String> headers, byte[] body)
      throws IOException {
    return send(BenchBucket.sign(signer, method, path, Map.of(), headers, body, body.length));
  }

  public int head(String path) throws IOException {
    Request request = BenchBucket.sign(signer, "HEAD", path, Map.of(), Map.of(), EMPTY, 0);
    return status(request, new ByteArrayOutputStream());
  }

  /** Returns all keys of a bucket that do not stand for a directory. */
  public List<String> list(String bucket) throws IOException {
    List<String> keys = new ArrayList<>();
    for (var query = Map.of("list-type", "2"); ; ) {
      Request request = BenchBucket.sign(signer, "GET", bucket, query, Map.of(), EMPTY, 0);
      String page = new String(send(request), UTF_8);
      KEY.matcher(page).results().forEach(key -> keys.add(key.group(1)));
      if (!page.contains("<IsTruncated>true")) {
        return keys.stream().filter(key -> !key.endsWith("/")).toList();
      }
      query = Map.of("list-type", "2", "start-after", keys.getLast());
    }
  }

  /** Sends DeleteObjects, and does not look at the results for the single keys. */
  public void delete(String bucket, List<String> paths) throws IOException {
    for (List<String> page : Lists.partition(paths, 1000)) {
      var keys =
          page.stream().map(path -> "<Key>" + path.substring(bucket.length() + 1) + "</Key>");
      var _ = send(BenchBucket.deletion(signer, bucket, keys.toList()));
    }
  }

  /** Closes the connections, which the endpoint would otherwise close while they are idle. */
  public void disconnect() throws IOException {
    for (BenchClient client = idle.poll(); client != null; client = idle.poll()) {
      client.close();
    }
  }

  private byte[] send(Request request) throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    int status = status(request, body);
    if (status / 100 != 2) {
      throw new IOException(request.head().lines().findFirst().orElseThrow() + ": " + status);
    }
    return body.toByteArray();
  }

  private int status(Request request, ByteArrayOutputStream body) throws IOException {
    BenchClient pooled = idle.poll();
    BenchClient client = pooled == null ? new BenchClient(endpoint) : pooled;
    try {
      return client.send(request, body).status();
    } finally {
      idle.add(client);
    }
  }
}
