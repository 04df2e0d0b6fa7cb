package io.leasefs.client.nio;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileStoreAttributeView;
import org.jspecify.annotations.Nullable;

/** The disks of all chunkservers as one store. Sizes are raw: every replica counts. */
final class ClusterFileStore extends FileStore {
  private final ClusterFileSystem fileSystem;

  ClusterFileStore(ClusterFileSystem fileSystem) {
    this.fileSystem = fileSystem;
  }

  @Override
  public String name() {
    return fileSystem.toString();
  }

  @Override
  public String type() {
    return LeaseFsProvider.SCHEME;
  }

  @Override
  public boolean isReadOnly() {
    return false;
  }

  @Override
  public long getTotalSpace() throws IOException {
    return status().totalBytes();
  }

  @Override
  public long getUsableSpace() throws IOException {
    return getUnallocatedSpace();
  }

  @Override
  public long getUnallocatedSpace() throws IOException {
    ClusterStatus status = status();
    return status.totalBytes() - status.usedBytes();
  }

  private ClusterStatus status() throws IOException {
    return Failures.call(
        fileSystem.getPath("/"), () -> LeaseFs.join(fileSystem.client().admin().status()));
  }

  @Override
  public boolean supportsFileAttributeView(Class<? extends FileAttributeView> type) {
    return AttributeViews.supports(type);
  }

  @Override
  public boolean supportsFileAttributeView(String name) {
    return AttributeViews.NAMES.contains(name);
  }

  @Override
  public <V extends FileStoreAttributeView> @Nullable V getFileStoreAttributeView(Class<V> type) {
    return null;
  }

  @Override
  public Object getAttribute(String attribute) throws IOException {
    return switch (attribute) {
      case "totalSpace" -> getTotalSpace();
      case "usableSpace" -> getUsableSpace();
      case "unallocatedSpace" -> getUnallocatedSpace();
      default -> throw new UnsupportedOperationException("unknown attribute '" + attribute + "'");
    };
  }

  @Override
  public String toString() {
    return name();
  }
}
