package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import io.leasefs.mirror.MirrorEvent;
import io.leasefs.mirror.tree.TreeComparison;
import io.leasefs.simulator.workload.PlainClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The standby gets the source's ACLs, and no others. */
class MirrorAclsTest extends MirrorFixture {
  private static final FilePath FIRST = DATA.child("first");
  private static final String SHARED = "u::rwx,u:alice:rx,u:bob:rx,g::-,o::-";

  @Test
  void aclsAreCopiedChangedAndRemoved() {
    for (String acl : List.of(SHARED, "u::rwx,u:carol:rx,g::-,o::-", "u::rwx,g::rx,o::-")) {
      setAcl(mainUser, FIRST, acl);
      script.await(new Program(OPTIONS).once());
      assertThat(stat(drUser, FIRST).acl()).isEqualTo(Acl.parse(acl).stored());
    }
    assertSidesAreEqual();
  }

  @Test
  void fileDefaultsAreCopiedAndDoNotApplyToTheCopiesOfOlderFiles() {
    script.await(mainUser.mkdirs(DATA.child("sub")));
    var defaults = new FileDefaults(2, 3 << 20, Durability.SYNCED);
    for (FileDefaults wanted : List.of(defaults, FileDefaults.NONE)) {
      String name = "before" + wanted.replication();
      put(mainUser, name);
      script.await(mainUser.change(DATA, new PathChange.SetFileDefaults(wanted)));
      script.await(new Program(OPTIONS).once());

      assertThat(stat(drUser, DATA).fileDefaults()).isEqualTo(wanted);
      assertThat(stat(drUser, DATA.child("sub")).fileDefaults()).isEqualTo(FileDefaults.NONE);
      assertThat(stat(drUser, DATA.child(name)).chunkBytes())
          .isEqualTo(stat(mainUser, DATA.child(name)).chunkBytes());
      assertThat(stat(drUser, DATA.child(name)).durability())
          .isEqualTo(stat(mainUser, DATA.child(name)).durability());
    }
    assertSidesAreEqual();
  }

  @Test
  void copiesInheritNothingAtTheStandby() {
    script.await(mainUser.mkdirs(DATA.child("sub")));
    setAcl(drUser, FilePath.ROOT, "u::rwx,g::rx,o::rx,d:u:eve:rwx");
    setAcl(mainUser, DATA, SHARED + ",d:u:alice:rwx");
    script.await(new Program(OPTIONS).once());
    put(mainUser, "second");
    setAcl(mainUser, DATA.child("second"), "u::rw,g::r,o::-");
    script.await(new Program(OPTIONS).once());

    for (String name : List.of("first", "second", "sub")) {
      assertThat(stat(drUser, DATA.child(name)).acl()).as(name).isEqualTo(Acl.NONE);
    }
    assertThat(stat(drUser, DATA).acl()).isEqualTo(stat(mainUser, DATA).acl());
  }

  @Test
  void duringARoundADirectoryAdmitsOnlyThoseWhomBothAclsAdmit() {
    setAcl(mainUser, DATA, SHARED);
    Program slow = service(OPTIONS.withBytesPerSecond(FILE_BYTES));
    slow.kill();
    setAcl(mainUser, DATA, "u::rwx,u:alice:rx,u:carol:rx,g::-,o::-");
    interruptARound("a");
    assertThat(mayEnterStandby("bob")).isFalse();
    assertThat(mayEnterStandby("carol")).isFalse();

    script.await(new Program(OPTIONS).once());
    setAcl(mainUser, DATA, "u::rwx,u:alice:rx,u:bob:rx,u:carol:rx,g::-,o::-");
    interruptARound("b");
    assertThat(mayEnterStandby("bob")).isFalse();
    assertThat(mayEnterStandby("carol")).isTrue();
  }

  @Test
  void comparisonReportsAnotherAclWithTheSameMode() {
    script.await(drUser.mkdirs(DATA));
    setAcl(mainUser, DATA, SHARED);
    setAcl(drUser, DATA, "u::rwx,g::rx,o::-");
    Program sites = new Program(OPTIONS);
    List<TreeComparison.Kind> found = new ArrayList<>();
    script.await(
        new TreeComparison(
                sites.main.files(),
                sites.dr.files(),
                false,
                new TreeComparison.Unreadable(Set.of(), Set.of()),
                it -> found.add(it.kind()))
            .run(DATA, DATA));

    assertThat(found).contains(TreeComparison.Kind.ACL).doesNotContain(TreeComparison.Kind.MODE);
  }

  @Test
  void privilegedAttributesStayApproved() {
    Xattrs capability = Xattrs.NONE.withApproved(Xattrs.CAPABILITY, new byte[] {1});
    script.await(mainUser.change(FIRST, new PathChange.SetXattr(capability, true, true)));
    script.await(new Program(OPTIONS).once());

    assertThat(stat(drUser, FIRST).details().xattrs()).isEqualTo(capability);
  }

  private void interruptARound(String prefix) {
    for (int i = 0; i < 8; i++) {
      put(mainUser, prefix + i);
    }
    Program slow = new Program(OPTIONS.withBytesPerSecond(FILE_BYTES));
    var _ = slow.once();
    slow.await(1, MirrorEvent.RoundStarted.class);
    script.main.pass(4 * SECOND);
    slow.kill();
    assertThat(names(drUser, DATA)).filteredOn(it -> it.startsWith(prefix)).hasSizeBetween(1, 7);
  }

  private boolean mayEnterStandby(String user) {
    FileStatus it = stat(drUser, DATA);
    return it.acl().permits(it.mode(), it.owner(), it.group(), user, _ -> false, FileMode.EXECUTE);
  }

  private void setAcl(PlainClient user, FilePath path, String acl) {
    script.await(user.change(path, new PathChange.SetAcl(Acl.parse(acl))));
  }

  private FileStatus stat(PlainClient user, FilePath path) {
    return script.await(user.router.ask("stat", master -> master.stat(path)));
  }
}
