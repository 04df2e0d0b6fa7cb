package io.leasefs.tools.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.util.Locale;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * One HTTP/1.1 connection, for one thread. It needs much less CPU time than the JDK's clients,
 * which would take that time from the servers that are measured.
 */
final class BenchClient implements Closeable {
  /**
   * A signed request, which can be sent repeatedly.
   *
   * @param block repeated until the body has {@code bodyBytes}
   */
  @SuppressWarnings("ArrayRecordComponent") // Requests share a block, and are never compared.
  record Request(String head, byte[] block, long bodyBytes) {}

  /** The text is empty unless the body is XML. */
  record Response(int status, long bodyBytes, String text) {}

  private final URI endpoint;
  private Socket socket;
  private InputStream in;
  private OutputStream out;
  private final byte[] buffer = new byte[128 << 10];
  private int position;
  private int end;

  BenchClient(URI endpoint) throws IOException {
    this.endpoint = endpoint;
    connect();
  }

  private void connect() throws IOException {
    boolean secure = endpoint.getScheme().equals("https");
    int port = endpoint.getPort() >= 0 ? endpoint.getPort() : secure ? 443 : 80;
    Socket plain = new Socket(Proxy.NO_PROXY);
    plain.connect(new InetSocketAddress(endpoint.getHost(), port), 10_000);
    plain.setTcpNoDelay(true);
    plain.setSoTimeout(300_000);
    socket = secure ? handshake(plain, endpoint.getHost()) : plain;
    in = socket.getInputStream();
    out = new BufferedOutputStream(socket.getOutputStream(), 16 << 10);
  }

  private static Socket handshake(Socket plain, String host) throws IOException {
    var factory = (SSLSocketFactory) SSLSocketFactory.getDefault();
    var tls = (SSLSocket) factory.createSocket(plain, host, plain.getPort(), /* autoClose= */ true);
    SSLParameters parameters = tls.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    tls.setSSLParameters(parameters);
    tls.startHandshake();
    return tls;
  }

  Response send(Request request) throws IOException {
    out.write(request.head().getBytes(ISO_8859_1));
    for (long left = request.bodyBytes(); left > 0; left -= request.block().length) {
      out.write(request.block(), 0, (int) Math.min(left, request.block().length));
    }
    out.flush();
    String first = line();
    if (!first.startsWith("HTTP/1.") || first.length() < 12) {
      throw new IOException("the answer is not HTTP");
    }
    long length = 0;
    boolean chunked = false;
    boolean xml = false;
    boolean last = false;
    for (String header = line(); !header.isEmpty(); header = line()) {
      String lower = header.toLowerCase(Locale.ROOT);
      if (lower.startsWith("content-length:") && !request.head().startsWith("HEAD")) {
        length = Long.parseLong(lower.substring(lower.indexOf(':') + 1).strip());
      }
      chunked |= lower.startsWith("transfer-encoding:") && !request.head().startsWith("HEAD");
      last |= lower.equals("connection: close");
      xml |= lower.startsWith("content-type:") && lower.contains("xml");
    }
    StringBuilder text = new StringBuilder();
    read(length, xml, text);
    while (chunked) {
      long size = Long.parseLong(line(), 16);
      read(size, xml, text);
      length += size;
      chunked = line().isEmpty() && size > 0;
    }
    if (last) {
      close();
      connect();
    }
    return new Response(Integer.parseInt(first, 9, 12, 10), length, text.toString());
  }

  private void read(long bytes, boolean keep, StringBuilder text) throws IOException {
    for (long left = bytes; left > 0; ) {
      fill();
      int count = (int) Math.min(left, end - position);
      text.append(keep ? new String(buffer, position, count, ISO_8859_1) : "");
      position += count;
      left -= count;
    }
  }

  private String line() throws IOException {
    for (String line = ""; ; ) {
      fill();
      int start = position;
      while (position < end && buffer[position] != '\n') {
        position++;
      }
      line = line.concat(new String(buffer, start, position - start, ISO_8859_1));
      if (position < end) {
        position++;
        return line.stripTrailing();
      }
    }
  }

  private void fill() throws IOException {
    if (position == end) {
      position = 0;
      end = in.read(buffer);
      if (end < 0) {
        throw new EOFException("the server has closed the connection");
      }
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
