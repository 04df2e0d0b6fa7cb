package io.leasefs.testkit.nio;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Draws {@code java.nio.file} operations on a few names, so that they often meet existing files.
 */
final class RandomFileOperations {
  /** Runs below a base directory of any file system and returns a comparable result. */
  interface Body {
    Object run(Path base) throws IOException;
  }

  /** Runs on an open channel and returns a comparable result. */
  private interface ChannelBody {
    Object run(FileChannel channel) throws IOException;
  }

  /** An operation, with its arguments as text. */
  record Operation(String kind, String arguments, Body body) {}

  private static final String DONE = "done";
  private static final String SKIPPED = "skipped";
  private final Random random;

  RandomFileOperations(long seed) {
    random = new Random(seed);
  }

  static String outcome(Body body, Path base) {
    try {
      return String.valueOf(body.run(base));
    } catch (IOException | RuntimeException failure) {
      // Jimfs throws a plain IOException where the JDK and LeaseFS throw FileSystemException.
      return "throws "
          + (failure.getClass() == IOException.class
                  ? FileSystemException.class
                  : failure.getClass())
              .getSimpleName();
    }
  }

  /** Describes every entry below the base. */
  static String tree(Path base) throws IOException {
    StringBuilder text = new StringBuilder();
    try (Stream<Path> paths = Files.walk(base)) {
      for (Path path : paths.sorted().toList()) {
        text.append(base.relativize(path)).append(' ').append(attributes(path, NOFOLLOW_LINKS));
        if (Files.isRegularFile(path, NOFOLLOW_LINKS)) {
          text.append(' ').append(hex(Files.readAllBytes(path)));
        }
        text.append('\n');
      }
    }
    return text.toString();
  }

  Operation next() {
    String path = path();
    LinkOption[] links = some(NOFOLLOW_LINKS).toArray(LinkOption[]::new);
    String arguments = path + " " + List.of(links);
    return switch (random.nextInt(26)) {
      case 0, 1 ->
          new Operation("createDirectory", path, base -> Files.createDirectory(base.resolve(path)));
      case 2 -> new Operation("createFile", path, base -> Files.createFile(base.resolve(path)));
      case 3, 4, 5 -> write(path);
      case 6 -> new Operation("read", path, base -> hex(Files.readAllBytes(base.resolve(path))));
      case 7, 8, 9 -> channel(path);
      case 10, 11 ->
          new Operation("deleteIfExists", path, base -> Files.deleteIfExists(base.resolve(path)));
      case 12, 13 -> copy(path);
      case 14, 15 -> move(path);
      case 16 -> list(path);
      case 17 ->
          new Operation("readAttributes", arguments, base -> attributes(base.resolve(path), links));
      case 18 -> setAttribute(path);
      case 19 ->
          new Operation(
              "exists",
              arguments,
              base ->
                  List.of(
                      Files.exists(base.resolve(path), links),
                      Files.notExists(base.resolve(path), links)));
      case 20 -> new Operation("toRealPath", path, base -> base.resolve(path).toRealPath());
      case 21, 22 -> link(path);
      case 23 ->
          new Operation(
              "readSymbolicLink", path, base -> Files.readSymbolicLink(base.resolve(path)));
      default -> userAttribute(path);
    };
  }

  private Operation write(String path) {
    OpenOption[] options =
        random.nextBoolean() ? new OpenOption[0] : openOptions(false).toArray(OpenOption[]::new);
    byte[] bytes = bytes();
    return new Operation(
        "write",
        path + " " + List.of(options) + " " + hex(bytes),
        base ->
            isDangling(base.resolve(path))
                ? SKIPPED
                : Files.write(base.resolve(path), bytes, options));
  }

  /** Jimfs cannot create a file through a dangling link, as Unix and LeaseFS can. */
  private static boolean isDangling(Path path) {
    return Files.isSymbolicLink(path) && Files.notExists(path);
  }

  private Set<OpenOption> openOptions(boolean mayRead) {
    Set<OpenOption> options = new LinkedHashSet<>();
    switch (random.nextInt(mayRead ? 6 : 3)) {
      case 0 -> options.add(WRITE);
      case 1 -> options.addAll(List.of(WRITE, APPEND));
      case 2 -> options.addAll(List.of(WRITE, TRUNCATE_EXISTING));
      case 3 -> options.add(READ);
      default -> options.addAll(List.of(READ, WRITE));
    }
    options.addAll(random.nextInt(5) == 0 ? List.of(CREATE_NEW) : some(CREATE));
    if (random.nextInt(8) == 0) {
      options.add(SYNC);
    }
    return options;
  }

  private Operation channel(String path) {
    Set<OpenOption> options = openOptions(true);
    Map<String, ChannelBody> steps = new LinkedHashMap<>();
    for (int i = random.nextInt(8); i > 0; i--) {
      addChannelStep(steps, options.contains(APPEND));
    }
    return new Operation(
        "channel",
        path + " " + options + " " + steps.keySet(),
        base -> {
          if (isDangling(base.resolve(path))) {
            return SKIPPED;
          }
          List<String> results = new ArrayList<>();
          try (FileChannel channel = FileChannel.open(base.resolve(path), options)) {
            for (ChannelBody step : steps.values()) {
              results.add(outcome(_ -> step.run(channel), base));
              // In append mode the position is unspecified.
              results.add(
                  (options.contains(APPEND) ? "" : channel.position()) + "/" + channel.size());
            }
          }
          return results;
        });
  }

  private void addChannelStep(Map<String, ChannelBody> steps, boolean appends) {
    byte[] bytes = bytes();
    int offset = random.nextInt(30);
    int count = 1 + random.nextInt(12);
    String at = " " + offset;
    switch (random.nextInt(appends ? 5 : 11)) {
      case 0 -> steps.put("write " + hex(bytes), channel -> channel.write(ByteBuffer.wrap(bytes)));
      case 1 ->
          steps.put(
              "gather " + hex(bytes),
              channel ->
                  channel.write(new ByteBuffer[] {ByteBuffer.wrap(bytes), ByteBuffer.wrap(bytes)}));
      case 2 -> steps.put("truncate" + at, channel -> channel.truncate(offset).size());
      case 3 ->
          steps.put(
              "force",
              channel -> {
                channel.force(true);
                return DONE;
              });
      case 4 ->
          steps.put(
              "read " + count,
              channel -> {
                ByteBuffer buffer = ByteBuffer.allocate(count);
                return channel.read(buffer) + " " + hex(buffer.array());
              });
      case 5 -> steps.put("position" + at, channel -> channel.position(offset).position());
      case 6 ->
          steps.put(
              "write " + hex(bytes) + at, channel -> channel.write(ByteBuffer.wrap(bytes), offset));
      case 7 ->
          steps.put(
              "read " + count + at,
              channel -> {
                ByteBuffer buffer = ByteBuffer.allocate(count);
                return channel.read(buffer, offset) + " " + hex(buffer.array());
              });
      case 8 ->
          steps.put(
              "scatter " + count,
              channel -> {
                ByteBuffer[] buffers = {ByteBuffer.allocate(count), ByteBuffer.allocate(3)};
                return channel.read(buffers)
                    + " "
                    + hex(buffers[0].array())
                    + hex(buffers[1].array());
              });
      case 9 ->
          steps.put(
              "transferTo " + count + at,
              channel -> {
                ByteArrayOutputStream out = new ByteArrayOutputStream();
                return channel.transferTo(offset, count, Channels.newChannel(out))
                    + " "
                    + hex(out.toByteArray());
              });
      default ->
          steps.put(
              "transferFrom " + hex(bytes) + " " + count + at,
              channel ->
                  channel.transferFrom(
                      Channels.newChannel(new ByteArrayInputStream(bytes)),
                      Math.min(offset, channel.size()),
                      count));
    }
  }

  /**
   * Always with attributes: Jimfs otherwise resets the permissions, which Unix and LeaseFS copy.
   */
  private Operation copy(String path) {
    String target = path();
    List<CopyOption> options = new ArrayList<>(some(REPLACE_EXISTING, NOFOLLOW_LINKS));
    options.add(COPY_ATTRIBUTES);
    return new Operation(
        "copy",
        path + " " + target + " " + options,
        base ->
            Files.copy(
                base.resolve(path), base.resolve(target), options.toArray(CopyOption[]::new)));
  }

  private Operation move(String path) {
    String target = path();
    CopyOption[] options = some(REPLACE_EXISTING).toArray(CopyOption[]::new);
    return new Operation(
        "move",
        path + " " + target + " " + List.of(options),
        base -> Files.move(base.resolve(path), base.resolve(target), options));
  }

  private Operation list(String path) {
    String glob = pick("*", "[ab]", "{a,c}");
    return new Operation(
        "list",
        path + " " + glob,
        base -> {
          try (DirectoryStream<Path> entries = Files.newDirectoryStream(base.resolve(path), glob)) {
            return StreamSupport.stream(entries.spliterator(), false).sorted().toList();
          }
        });
  }

  private Operation link(String path) {
    String target = path();
    boolean absolute = random.nextBoolean();
    return new Operation(
        "createSymbolicLink",
        path + " " + (absolute ? "BASE/" : "") + target,
        base ->
            Files.createSymbolicLink(
                base.resolve(path),
                absolute ? base.resolve(target) : base.getFileSystem().getPath(target)));
  }

  private Operation userAttribute(String path) {
    String name = "user:" + pick("x", "y");
    byte[] value = bytes();
    return new Operation(
        "userAttribute",
        path + " " + name,
        base -> userAttributes(Files.setAttribute(base.resolve(path), name, value)));
  }

  private static Map<String, String> userAttributes(Path path) throws IOException {
    Map<String, String> values = new TreeMap<>();
    Files.readAttributes(path, "user:*")
        .forEach((name, value) -> values.put(name, hex((byte[]) value)));
    return values;
  }

  private Operation setAttribute(String path) {
    String name = pick("posix:permissions", "lastModifiedTime");
    Object value =
        name.equals("lastModifiedTime")
            ? FileTime.fromMillis(random.nextInt(1 << 30))
            : PosixFilePermissions.fromString(pick("rwx------", "rwxr-x---", "rwxrwxrwx"));
    return new Operation(
        "setAttribute",
        path + " " + value,
        base ->
            Files.getAttribute(Files.setAttribute(base.resolve(path), name, value), name)
                .equals(value));
  }

  private static String attributes(Path path, LinkOption... links) throws IOException {
    PosixFileAttributes read = Files.readAttributes(path, PosixFileAttributes.class, links);
    if (read.isSymbolicLink()) {
      return "link " + Files.readSymbolicLink(path);
    }
    // Jimfs has one default mode for files and directories, so execute bits are left out.
    String mode = PosixFilePermissions.toString(read.permissions()).replace('x', '-');
    return mode
        + userAttributes(path)
        + (read.isDirectory() ? " directory" : " file " + read.size());
  }

  private String path() {
    return switch (random.nextInt(12)) {
      case 0 -> name() + "/../" + name();
      case 1 -> name() + "/" + name() + "/" + name();
      case 2, 3, 4, 5 -> name() + "/" + name();
      default -> name();
    };
  }

  private String name() {
    return pick("a", "b", "c", "d");
  }

  private String pick(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  @SafeVarargs
  private <T> List<T> some(T... choices) {
    List<T> chosen = new ArrayList<>();
    for (T choice : choices) {
      if (random.nextBoolean()) {
        chosen.add(choice);
      }
    }
    return chosen;
  }

  private byte[] bytes() {
    byte[] bytes = new byte[1 + random.nextInt(12)];
    random.nextBytes(bytes);
    return bytes;
  }

  private static String hex(byte[] bytes) {
    return HexFormat.of().formatHex(bytes);
  }
}
