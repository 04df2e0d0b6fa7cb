package io.leasefs.cli.chunk;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Resolves a chunk argument: {@code 0x51c}, {@code /path#2} or {@code /path}. */
final class ChunkNames {
  private ChunkNames() {}

  /** Resolves one chunk. A path without an index means the file's last chunk. */
  static ChunkHandle one(LeaseFs client, String text) {
    if (!text.startsWith("/")) {
      return ChunkHandle.parse(text);
    }
    int mark = indexMark(client, text);
    String path = mark > 0 ? text.substring(0, mark) : text;

    List<ChunkHandle> chunks = mark > 0 ? handles(client.layout(path)) : ofFile(client, path);
    int index = mark > 0 ? index(text, mark) : chunks.size() - 1;
    if (index < 0 || index >= chunks.size()) {
      throw new LeaseFsException(
          ErrorCode.NOT_FOUND,
          path + ": has no chunk " + Math.max(index, 0) + ", it has " + chunks.size(),
          "see them with 'leasefs chunk ls " + path + "'");
    }
    return chunks.get(index);
  }

  /** Resolves chunks. A path without an index means all of the file's chunks. */
  static List<ChunkHandle> all(LeaseFs client, String text) {
    if (text.startsWith("/") && indexMark(client, text) < 0) {
      return ofFile(client, text).stream().distinct().toList();
    }
    return List.of(one(client, text));
  }

  /** Like {@link #all}, but an upload takes precedence over the file that it will replace. */
  static List<ChunkHandle> allOrUpload(LeaseFs client, String text) {
    boolean file = text.startsWith("/") && indexMark(client, text) < 0;
    List<ChunkHandle> uploading =
        file
            ? upload(client, FilePath.parse(text)).map(ChunkNames::handles).orElse(List.of())
            : List.of();
    return uploading.isEmpty() ? all(client, text) : uploading;
  }

  /** Like {@link #allOrUpload}, but fails if there is no chunk. */
  static List<ChunkHandle> beingWritten(LeaseFs client, String text) {
    List<ChunkHandle> chunks = allOrUpload(client, text);
    return chunks.isEmpty() ? List.of(one(client, text)) : chunks;
  }

  /** The chunks of a file, or of an upload that will get this name. */
  private static List<ChunkHandle> ofFile(LeaseFs client, String path) {
    return handles(layout(client, path));
  }

  /** The layout of a file, or of an upload that will get this name. */
  static FileLayout layout(LeaseFs client, String path) {
    try {
      return client.layout(path);
    } catch (LeaseFsException e) {
      if (e.code() != ErrorCode.NOT_FOUND) {
        throw e;
      }
      return upload(client, FilePath.parse(path)).orElseThrow(() -> e);
    }
  }

  private static List<ChunkHandle> handles(FileLayout file) {
    return file.storedChunks().stream().map(ChunkLayout::handle).toList();
  }

  private static Optional<FileLayout> upload(LeaseFs client, FilePath target) {
    Pattern hidden =
        Pattern.compile(
            Pattern.quote(FilePath.HIDDEN_PREFIX) + "[0-9a-f]+-" + Pattern.quote(target.name()));
    return LeaseFs.join(client.admin().leases(Optional.empty())).stream()
        .filter(lease ->
            lease
                .path()
                .filter(path ->
                    path.parent().equals(target.parent()) && hidden.matcher(path.name()).matches())
                .isPresent())
        .map(AdminApi.LeaseStatus::chunk)
        .max(Comparator.naturalOrder())
        .map(chunk -> LeaseFs.join(client.admin().chunk(chunk)).layout().spec().file())
        .map(client::layoutById);
  }

  /** Where the index begins, or -1. A file with this very name takes precedence. */
  private static int indexMark(LeaseFs client, String text) {
    int mark = text.lastIndexOf('#');
    if (mark < text.lastIndexOf('/')) {
      return -1;
    }
    return Tolerated.run(
            () -> client.list(text, "", 1), ErrorCode.NOT_FOUND, ErrorCode.INVALID_PATH)
        ? -1
        : mark;
  }

  private static int index(String text, int mark) {
    try {
      return Integer.parseInt(text.substring(mark + 1));
    } catch (NumberFormatException e) {
      throw invalid(
          "not a chunk's index: '" + text.substring(mark + 1) + "'", "write it as /path#0");
    }
  }
}
