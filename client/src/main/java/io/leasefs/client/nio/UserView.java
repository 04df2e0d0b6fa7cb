package io.leasefs.client.nio;

import io.leasefs.common.model.Xattrs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The extended attributes whose names begin with {@code user.}, without that prefix, as on Linux.
 */
record UserView(ClusterPath path, boolean followsLinks) implements UserDefinedFileAttributeView {
  static final String NAME = "user";
  static final String PREFIX = "user.";

  @Override
  public String name() {
    return NAME;
  }

  /** Returns the values by name, from one lookup. */
  Map<String, byte[]> values() throws IOException {
    Xattrs xattrs = Lookup.existing(path, followsLinks).details().xattrs();
    Map<String, byte[]> values = new TreeMap<>();
    for (String name : xattrs.names()) {
      if (name.startsWith(PREFIX)) {
        values.put(name.substring(PREFIX.length()), xattrs.get(name).orElseThrow());
      }
    }
    return values;
  }

  @Override
  public List<String> list() throws IOException {
    return List.copyOf(values().keySet());
  }

  @Override
  public int size(String name) throws IOException {
    return value(name).length;
  }

  @Override
  public int read(String name, ByteBuffer target) throws IOException {
    if (target.isReadOnly()) {
      throw new IllegalArgumentException("the buffer is read-only");
    }
    byte[] value = value(name);
    if (value.length > target.remaining()) {
      throw Failures.of(
          path, "attribute '" + name + "' needs a buffer of " + value.length + " bytes");
    }
    target.put(value);
    return value.length;
  }

  @Override
  public int write(String name, ByteBuffer source) throws IOException {
    String stored = PREFIX.concat(name);
    byte[] value = new byte[source.remaining()];
    source.duplicate().get(value);
    Failures.run(path, () -> path.client().setXattr(resolved(), stored, value));
    source.position(source.limit());
    return value.length;
  }

  @Override
  public void delete(String name) throws IOException {
    String stored = PREFIX.concat(name);
    Failures.run(path, () -> path.client().removeXattr(resolved(), stored));
  }

  private byte[] value(String name) throws IOException {
    byte[] value = values().get(name);
    if (value == null) {
      throw Failures.of(path, "no attribute '" + name + "'");
    }
    return value;
  }

  private String resolved() throws IOException {
    return Lookup.existing(path, followsLinks).path().text();
  }
}
