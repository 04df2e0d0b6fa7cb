package io.leasefs.tools.torture;

import com.google.common.base.CharMatcher;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A process's use of resources, read from {@code /proc}.
 *
 * @param residentMib without the Java heap, which has a limit of its own and becomes resident only
 *     gradually
 * @param descriptors leaves out one for each existing file, because servers cache open files; what
 *     remains is sockets, deleted files and files that are open more than once
 */
record ProcessSample(long residentMib, long descriptors) {
  private static final Path PROC = Path.of("/proc");
  private static final Pattern MAPPING = Pattern.compile("([0-9a-f]+)-[0-9a-f]+ .*");

  /** HotSpot maps a heap of up to 30 GiB below this address, and native memory above it. */
  private static final long HEAP_END = 1L << 35;

  static boolean isSupported() {
    return Files.exists(PROC.resolve("self/fd"));
  }

  static ProcessSample of(ServerChild server) {
    try {
      return read(PROC.resolve(Long.toString(server.pid())));
    } catch (IOException e) {
      throw new Violation(server.name() + " is not running; its log is " + server.log());
    }
  }

  static ProcessSample read(Path process) throws IOException {
    return new ProcessSample(
        residentKib(process.resolve("smaps")) >> 10, countDescriptors(process.resolve("fd")));
  }

  private static long residentKib(Path mappings) throws IOException {
    long kib = 0;
    boolean inHeap = false;
    for (String line : Files.readAllLines(mappings)) {
      Matcher mapping = MAPPING.matcher(line);
      if (mapping.matches()) {
        inHeap = Long.compareUnsigned(Long.parseUnsignedLong(mapping.group(1), 16), HEAP_END) < 0;
      } else if (line.startsWith("Rss:") && !inHeap) {
        kib += Long.parseLong(CharMatcher.inRange('0', '9').retainFrom(line));
      }
    }
    return kib;
  }

  static long countDescriptors(Path directory) throws IOException {
    long count = 0;
    Set<Path> files = new HashSet<>();
    try (DirectoryStream<Path> links = Files.newDirectoryStream(directory)) {
      for (Path link : links) {
        try {
          Path target = Files.readSymbolicLink(link);
          count += Files.isRegularFile(target) && files.add(target) ? 0 : 1;
        } catch (NoSuchFileException closed) {
          // It was closed after the directory was read.
        }
      }
    }
    return count;
  }
}
