package io.leasefs.hadoop;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CreateFlag;
import org.apache.hadoop.fs.DelegateToFileSystem;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.LocatedFileStatus;
import org.apache.hadoop.fs.Options.ChecksumOpt;
import org.apache.hadoop.fs.Options.Rename;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RemoteIterator;
import org.apache.hadoop.fs.XAttrSetFlag;
import org.apache.hadoop.fs.impl.FileSystemMultipartUploaderBuilder;
import org.apache.hadoop.fs.permission.AclEntry;
import org.apache.hadoop.fs.permission.AclStatus;
import org.apache.hadoop.fs.permission.FsAction;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.util.Progressable;
import org.jspecify.annotations.Nullable;

/**
 * The binding for {@code FileContext}, named by {@code fs.AbstractFileSystem.leasefs.impl}. It
 * overrides the operations that Hadoop's adapter would compose from several calls, does not
 * forward, or to which it would apply the umask a second time.
 */
public final class LeaseAbstractFileSystem extends DelegateToFileSystem {
  private final LeaseFileSystem files;

  /** Called by Hadoop. */
  public LeaseAbstractFileSystem(URI uri, Configuration conf)
      throws IOException, URISyntaxException {
    super(uri, newFileSystem(), conf, LeaseFileSystem.SCHEME, true);
    this.files = (LeaseFileSystem) fsImpl;
  }

  private static FileSystem newFileSystem() throws IOException {
    LeaseRecoveryFallback.install();
    // An implicit conversion would make the verifier load LeaseFileSystem before the line above.
    return FileSystem.class.cast(new LeaseFileSystem(true));
  }

  @Override
  public FSDataOutputStream createInternal(
      Path path,
      EnumSet<CreateFlag> flags,
      FsPermission mode,
      int bufferSize,
      short replication,
      long blockSize,
      @Nullable Progressable progress,
      @Nullable ChecksumOpt checksum,
      boolean parents)
      throws IOException {
    checkPath(path);
    return files.openForWrite(
        path,
        flags,
        files.options(Umask.creationMode(mode), replication, blockSize, parents),
        progress);
  }

  @Override
  public void mkdir(Path path, FsPermission mode, boolean parents) throws IOException {
    checkPath(path);
    files.mkdir(path, Umask.creationMode(mode), parents);
  }

  @Override
  public void renameInternal(Path source, Path target, boolean overwrite) throws IOException {
    checkPath(source);
    checkPath(target);
    files.rename(source, target, overwrite ? Rename.OVERWRITE : Rename.NONE);
  }

  @Override
  public RemoteIterator<FileStatus> listStatusIterator(Path path) throws IOException {
    checkPath(path);
    return files.listStatusIterator(path);
  }

  @Override
  public RemoteIterator<LocatedFileStatus> listLocatedStatus(Path path) throws IOException {
    checkPath(path);
    return files.listLocatedStatus(path);
  }

  @Override
  public void access(Path path, FsAction action) throws IOException {
    checkPath(path);
    files.access(path, action);
  }

  @Override
  public AclStatus getAclStatus(Path path) throws IOException {
    checkPath(path);
    return files.getAclStatus(path);
  }

  @Override
  public void setAcl(Path path, List<AclEntry> entries) throws IOException {
    checkPath(path);
    files.setAcl(path, entries);
  }

  @Override
  public void modifyAclEntries(Path path, List<AclEntry> entries) throws IOException {
    checkPath(path);
    files.modifyAclEntries(path, entries);
  }

  @Override
  public void removeAclEntries(Path path, List<AclEntry> entries) throws IOException {
    checkPath(path);
    files.removeAclEntries(path, entries);
  }

  @Override
  public void removeDefaultAcl(Path path) throws IOException {
    checkPath(path);
    files.removeDefaultAcl(path);
  }

  @Override
  public void removeAcl(Path path) throws IOException {
    checkPath(path);
    files.removeAcl(path);
  }

  @Override
  public FileSystemMultipartUploaderBuilder createMultipartUploader(Path base) {
    return files.createMultipartUploader(base);
  }

  @Override
  public void setXAttr(Path path, String name, byte @Nullable [] value, EnumSet<XAttrSetFlag> flags)
      throws IOException {
    checkPath(path);
    files.setXAttr(path, name, value, flags);
  }

  @Override
  public byte[] getXAttr(Path path, String name) throws IOException {
    checkPath(path);
    return files.getXAttr(path, name);
  }

  @Override
  public Map<String, byte[]> getXAttrs(Path path) throws IOException {
    checkPath(path);
    return files.getXAttrs(path);
  }

  @Override
  public Map<String, byte[]> getXAttrs(Path path, List<String> names) throws IOException {
    checkPath(path);
    return files.getXAttrs(path, names);
  }

  @Override
  public List<String> listXAttrs(Path path) throws IOException {
    checkPath(path);
    return files.listXAttrs(path);
  }

  @Override
  public void removeXAttr(Path path, String name) throws IOException {
    checkPath(path);
    files.removeXAttr(path, name);
  }

  @Override
  public Path createSnapshot(Path path, @Nullable String name) throws IOException {
    checkPath(path);
    return files.createSnapshot(path, name);
  }

  @Override
  public void renameSnapshot(Path path, String from, String to) throws IOException {
    checkPath(path);
    files.renameSnapshot(path, from, to);
  }

  @Override
  public void deleteSnapshot(Path path, String name) throws IOException {
    checkPath(path);
    files.deleteSnapshot(path, name);
  }

  @Override
  public void msync() {
    files.msync();
  }
}
