package io.leasefs.client.nio;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.Objects;

/** A valid combination of open options. Those that need write access are false without it. */
record OpenFlags(
    boolean read,
    boolean write,
    boolean append,
    boolean truncate,
    boolean create,
    boolean createNew,
    boolean sync,
    boolean deleteOnClose,
    boolean followLinks) {

  static OpenFlags of(Collection<? extends OpenOption> options) {
    for (OpenOption option : options) {
      if (!(Objects.requireNonNull(option) instanceof StandardOpenOption
          || option instanceof LinkOption)) {
        throw new UnsupportedOperationException("LeaseFS does not support the option " + option);
      }
    }
    boolean append = options.contains(APPEND);
    if (append && (options.contains(READ) || options.contains(TRUNCATE_EXISTING))) {
      throw new IllegalArgumentException(
          "APPEND cannot be combined with READ or TRUNCATE_EXISTING");
    }
    boolean write = append || options.contains(WRITE);
    boolean deleteOnClose = options.contains(DELETE_ON_CLOSE);
    return new OpenFlags(
        options.contains(READ) || !write,
        write,
        append,
        write && options.contains(TRUNCATE_EXISTING),
        write && options.contains(CREATE),
        write && options.contains(CREATE_NEW),
        write && (options.contains(SYNC) || options.contains(DSYNC)),
        deleteOnClose,
        // As on Unix, DELETE_ON_CLOSE never deletes the target of a link.
        !deleteOnClose && !options.contains(LinkOption.NOFOLLOW_LINKS));
  }
}
