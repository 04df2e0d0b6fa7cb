package io.leasefs.client.nio;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.LinkOption;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileOwnerAttributeView;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.nio.file.attribute.UserPrincipal;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds attribute views by type, and attributes by names such as {@code posix:owner,size}. */
final class AttributeViews {
  private static final Map<Class<?>, String> NAME_BY_TYPE =
      Map.of(
          BasicFileAttributeView.class,
          "basic",
          FileOwnerAttributeView.class,
          "owner",
          PosixFileAttributeView.class,
          "posix",
          UserDefinedFileAttributeView.class,
          UserView.NAME);

  static final Set<String> NAMES = Set.copyOf(NAME_BY_TYPE.values());

  /** The part of an attribute specification before and after the colon. */
  private record Selector(String view, String names) {
    static Selector parse(String text) {
      int colon = text.indexOf(':');
      String view = colon < 0 ? "basic" : text.substring(0, colon);
      if (!NAMES.contains(view)) {
        throw new UnsupportedOperationException("LeaseFS has no attribute view '" + view + "'");
      }
      return new Selector(view, text.substring(colon + 1));
    }
  }

  private AttributeViews() {}

  static boolean supports(Class<? extends FileAttributeView> type) {
    return NAME_BY_TYPE.containsKey(type);
  }

  static <V extends FileAttributeView> @Nullable V view(
      ClusterPath path, Class<V> type, LinkOption... options) {
    String name = NAME_BY_TYPE.get(type);
    if (name == null) {
      return null;
    }
    boolean follows = Lookup.followsLinks(options);
    return type.cast(
        name.equals(UserView.NAME)
            ? new UserView(path, follows)
            : new StatusView(name, path, follows));
  }

  static <A extends BasicFileAttributes> A read(
      ClusterPath path, Class<A> type, LinkOption... options) throws IOException {
    if (!type.isAssignableFrom(PosixFileAttributes.class)) {
      throw new UnsupportedOperationException("LeaseFS has no " + type.getSimpleName());
    }
    return type.cast(new StatusView("posix", path, Lookup.followsLinks(options)).readAttributes());
  }

  static Map<String, Object> read(ClusterPath path, String attributes, LinkOption... options)
      throws IOException {
    if (attributes.equals("unix:nlink")) {
      // The rest of that view needs numeric owners, which the cluster does not have.
      return Map.of("nlink", Lookup.existing(path, Lookup.followsLinks(options)).details().links());
    }
    Selector selector = Selector.parse(attributes);
    Map<String, ?> all =
        selector.view().equals(UserView.NAME)
            ? new UserView(path, Lookup.followsLinks(options)).values()
            : values(selector.view(), read(path, PosixFileAttributes.class, options));
    Map<String, Object> selected = new LinkedHashMap<>();
    for (String name : selector.names().split(",", -1)) {
      Object value = all.get(name);
      if (value != null) {
        selected.put(name, value);
      } else if (name.equals("*")) {
        selected.putAll(all);
      } else {
        throw new IllegalArgumentException(
            "unknown attribute '" + selector.view() + ":" + name + "'");
      }
    }
    return Collections.unmodifiableMap(selected);
  }

  private static Map<String, Object> values(String view, PosixFileAttributes from) {
    Map<String, Object> values = new LinkedHashMap<>();
    if (!view.equals("owner")) {
      values.put("size", from.size());
      values.put("creationTime", from.creationTime());
      values.put("lastModifiedTime", from.lastModifiedTime());
      values.put("lastAccessTime", from.lastAccessTime());
      values.put("fileKey", from.fileKey());
      values.put("isRegularFile", from.isRegularFile());
      values.put("isDirectory", from.isDirectory());
      values.put("isSymbolicLink", from.isSymbolicLink());
      values.put("isOther", from.isOther());
    }
    if (!view.equals("basic")) {
      values.put("owner", from.owner());
    }
    if (view.equals("posix")) {
      values.put("group", from.group());
      values.put("permissions", from.permissions());
    }
    return values;
  }

  @SuppressWarnings("unchecked") // Modes checks the elements of the set.
  static void set(ClusterPath path, String attribute, Object value, LinkOption... options)
      throws IOException {
    Objects.requireNonNull(value);
    Selector selector = Selector.parse(attribute);
    if (selector.view().equals(UserView.NAME)) {
      ByteBuffer bytes =
          value instanceof byte[] array ? ByteBuffer.wrap(array) : (ByteBuffer) value;
      new UserView(path, Lookup.followsLinks(options)).write(selector.names(), bytes);
      return;
    }
    StatusView view = new StatusView(selector.view(), path, Lookup.followsLinks(options));
    switch (selector.view() + ":" + selector.names()) {
      case "basic:lastModifiedTime", "posix:lastModifiedTime" ->
          view.setTimes((FileTime) value, null, null);
      case "basic:lastAccessTime", "posix:lastAccessTime" ->
          view.setTimes(null, (FileTime) value, null);
      case "basic:creationTime", "posix:creationTime" ->
          view.setTimes(null, null, (FileTime) value);
      case "owner:owner", "posix:owner" -> view.setOwner((UserPrincipal) value);
      case "posix:group" -> view.setGroup((GroupPrincipal) value);
      case "posix:permissions" -> view.setPermissions((Set<PosixFilePermission>) value);
      default -> throw new IllegalArgumentException("attribute '" + attribute + "' cannot be set");
    }
  }
}
