package io.leasefs.hadoop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import org.apache.hadoop.fs.CommonPathCapabilities;
import org.apache.hadoop.fs.CreateFlag;
import org.apache.hadoop.fs.FileContext;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FsShell;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.AclEntry;
import org.apache.hadoop.fs.permission.AclUtil;
import org.apache.hadoop.fs.permission.FsPermission;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** ACLs behave as those of HDFS. */
@Tag("slow")
@ExtendWith(SharedCluster.class)
class AclsTest {
  private final Path directory = new Path("/with-acls");
  private final Path file = new Path(directory, "file");
  private FileSystem files;

  @BeforeEach
  void create() throws IOException {
    files = SharedCluster.fileSystem();
    files.create(file).close();
  }

  @AfterEach
  void delete() throws IOException {
    files.delete(directory, true);
  }

  @Test
  void entriesAreSetChangedAndRemoved() throws IOException {
    assertThat(files.hasPathCapability(file, CommonPathCapabilities.FS_ACLS)).isTrue();
    assertThat(files.getFileStatus(file).hasAcl()).isFalse();
    files.setAcl(file, entries("user::rw-,user:alice:rw-,group::r--,other::---"));
    files.modifyAclEntries(file, entries("group:staff:r-x"));
    assertThat(files.getAclStatus(file).getEntries())
        .isEqualTo(entries("user:alice:rw-,group::r--,group:staff:r-x"));
    assertThat(files.listLocatedStatus(directory).next().hasAcl()).isTrue();
    assertThat(mode(file)).hasToString("rw-rwx---");

    assertThatThrownBy(() -> files.removeAclEntries(file, AclEntry.parseAclSpec("mask:", false)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("mask::");
    files.removeAclEntries(file, AclEntry.parseAclSpec("group:staff", false));
    assertThat(whole(file))
        .isEqualTo(entries("user::rw-,user:alice:rw-,group::r--,mask::rw-,other::---"));
    files.removeAcl(file);
    assertThat(files.getAclStatus(file).getEntries()).isEmpty();
    assertThat(mode(file)).hasToString("rw-r-----");
  }

  @Test
  void aDefaultAclReplacesTheUmask() throws IOException {
    FileContext context = SharedCluster.fileContext();
    context.modifyAclEntries(directory, entries("default:user:alice:rwx,default:other::---"));
    files.create(child("a")).close();
    context.create(child("b"), EnumSet.of(CreateFlag.CREATE)).close();
    files.mkdirs(child("c"));
    context.mkdir(child("d"), FsPermission.getDirDefault(), false);
    assertThat(List.of(mode(child("a")), mode(child("b"))))
        .containsOnly(FsPermission.valueOf("-rw-rw----"));
    assertThat(List.of(mode(child("c")), mode(child("d"))))
        .containsOnly(FsPermission.valueOf("-rwxrwx---"));
    assertThat(context.getAclStatus(child("d")).getEntries())
        .containsAll(entries("user:alice:rwx,default:user:alice:rwx"));

    context.removeDefaultAcl(directory);
    context.create(child("e"), EnumSet.of(CreateFlag.CREATE)).close();
    assertThat(whole(child("e"))).isEqualTo(entries("user::rw-,group::r--,other::r--"));
  }

  @Test
  void anOverwriteOpensAFileToNobodyUnlessItNamesAPermission() throws IOException {
    files.setPermission(file, FsPermission.valueOf("-rw-------"));
    files.create(file).close();
    assertThat(mode(file)).hasToString("rw-------");

    List<AclEntry> before = entries("user::rw-,user:eve:---,group::r--,mask::r--,other::r--");
    files.setAcl(file, before);
    files.modifyAclEntries(directory, entries("default:user:eve:rwx"));
    SharedCluster.fileContext().create(file, EnumSet.of(CreateFlag.OVERWRITE)).close();
    assertThat(whole(file)).isEqualTo(before);

    files.removeDefaultAcl(directory);
    files.create(file, FsPermission.valueOf("-rwxr-xr-x"), true, 4096, (short) 0, 0, null).close();
    assertThat(whole(file)).isEqualTo(entries("user::rwx,group::r-x,other::r-x"));
  }

  @Test
  void invalidEntriesAreNotAMissingFile() {
    for (String spec : List.of("default:user:alice:rwx", "user:two words:rwx")) {
      assertThatThrownBy(() -> files.modifyAclEntries(file, entries(spec)))
          .isExactlyInstanceOf(IOException.class);
    }
    assertThatThrownBy(() -> files.setAcl(file, entries("user:alice:rwx")))
        .isExactlyInstanceOf(IOException.class);
    assertThatThrownBy(() -> files.getAclStatus(child("missing")))
        .isInstanceOf(FileNotFoundException.class);
  }

  @Test
  void theShellSetsAndPreservesThem() throws Exception {
    FsShell shell = new FsShell(files.getConf());
    String from = files.makeQualified(file).toString();
    assertThat(shell.run(new String[] {"-setfacl", "-m", "user:alice:rw-", from})).isZero();
    assertThat(shell.run(new String[] {"-cp", "-pa", from, from + "-copy"})).isZero();
    assertThat(whole(child("file-copy")))
        .isEqualTo(whole(file))
        .containsAll(entries("user:alice:rw-"));
  }

  private Path child(String name) {
    return new Path(directory, name);
  }

  private FsPermission mode(Path path) throws IOException {
    return files.getFileStatus(path).getPermission();
  }

  private List<AclEntry> whole(Path path) throws IOException {
    return AclUtil.getAclFromPermAndEntries(
        files.getFileStatus(path).getPermission(), files.getAclStatus(path).getEntries());
  }

  private static List<AclEntry> entries(String spec) {
    return AclEntry.parseAclSpec(spec, true);
  }
}
