package io.leasefs.cluster.loopback;

import static io.leasefs.cluster.loopback.KernelStandIn.APPEND;
import static io.leasefs.common.model.Xattrs.CAPABILITY;
import static io.leasefs.fuse.kernel.Operations.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.cluster.loopback.KernelStandIn.OpenFile;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Xattrs;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.fuse.fs.ClusterFileSystem;
import io.leasefs.fuse.fs.LocalOwner;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.Operations.Caller;
import io.leasefs.fuse.kernel.Operations.XattrMode;
import io.leasefs.fuse.kernel.Stat;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** What a mount tells the kernel about ACLs and privileged extended attributes. */
@Timeout(120)
@EnabledOnOs(OS.LINUX)
@Tag("slow")
class MountAccessTest {
  private static final Caller AS_ROOT = new Caller(0, 0);
  private static final LocalOwner ROOT_OWNS =
      new LocalOwner(OptionalInt.of(0), OptionalInt.of(0), /* seesAcls= */ true);
  private static final String ACCESS = "system.posix_acl_access";
  private static final String DEFAULT = "system.posix_acl_default";
  private static final byte[] VALUE = {1, 2, 3};

  @AutoClose private static InProcessCluster cluster;

  @AutoClose private final LeaseFs client = cluster.client();
  @AutoClose private final KernelStandIn mount = new KernelStandIn(cluster, false, "/", ROOT_OWNS);
  private final ClusterFileSystem fs = mount.fs;

  private String name;
  private String path;
  private long inode;

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(3);
  }

  @BeforeEach
  void makeFile(TestInfo test) {
    name = test.getTestMethod().orElseThrow().getName();
    path = "/" + name;
    client.create(path).close();
    inode = fs.lookUp(ROOT, name).inode();
  }

  @Test
  void onlyRootListsTrustedAttributes() {
    fs.setXattr(inode, "trusted.a", VALUE, XattrMode.CREATE);
    fs.setXattr(inode, "security.a", VALUE, XattrMode.CREATE);

    assertThat(fs.getXattr(inode, "trusted.a")).isEqualTo(VALUE);
    assertThat(fs.listXattrs(inode, AS_ROOT)).containsExactly("security.a", "trusted.a");
    assertThat(fs.listXattrs(inode, new Caller(1234, 0))).containsExactly("security.a");
    fs.removeXattr(inode, "trusted.a");
    assertThat(mount.errno(() -> fs.getXattr(inode, "trusted.a"))).isEqualTo(Errno.ENODATA);
  }

  @Test
  void attributesWithoutApprovalAreHidden() {
    var set = new PathChange.SetXattr(Xattrs.NONE.with("trusted.a", VALUE), true, true);
    client.apply(List.of(set.at(FilePath.parse(path))));

    assertThat(mount.errno(() -> fs.getXattr(inode, "trusted.a"))).isEqualTo(Errno.ENODATA);
    assertThat(fs.listXattrs(inode, AS_ROOT)).isEmpty();
  }

  @Test
  void mountOfAnOrdinaryUserHasNoPrivilegedAttributes() {
    fs.setXattr(inode, "security.a", VALUE, XattrMode.ANY);
    try (KernelStandIn user =
        new KernelStandIn(
            LeaseFsConfig.of(List.of(cluster.masterAddress())),
            Optional.of(new Identity("alice", Role.USER, List.of())),
            false,
            "/",
            ROOT_OWNS)) {
      user.fs.lookUp(ROOT, name);
      assertThat(user.fs.listXattrs(inode, AS_ROOT)).isEmpty();
      assertThat(user.errno(() -> user.fs.setXattr(inode, "trusted.a", VALUE, XattrMode.ANY)))
          .isEqualTo(Errno.EOPNOTSUPP);
    }
  }

  @Test
  void capabilitiesExistOnlyWhileNobodyButRootMayWrite() {
    fs.setXattr(inode, CAPABILITY, VALUE, XattrMode.ANY);
    assertThat(fs.getXattr(inode, CAPABILITY)).isEqualTo(VALUE);

    client.setMode(path, 0775);
    assertThat(mount.errno(() -> fs.getXattr(inode, CAPABILITY))).isEqualTo(Errno.ENODATA);
    client.setMode(path, 0755);
    client.setOwner(path, "1234", null);
    assertThat(fs.listXattrs(inode, AS_ROOT)).isEmpty();
    assertThat(mount.errno(() -> fs.setXattr(inode, CAPABILITY, VALUE, XattrMode.ANY)))
        .isEqualTo(Errno.EOPNOTSUPP);
  }

  @Test
  void appendOnAnotherMountRemovesCapabilities() {
    fs.setXattr(inode, CAPABILITY, VALUE, XattrMode.ANY);
    try (KernelStandIn other = new KernelStandIn(cluster)) {
      OpenFile file = other.open(ROOT, name, APPEND);
      other.append(file, 0, "x");
      other.close(file);
    }
    assertThat(client.stat(path).details().xattrs().names()).isEmpty();
  }

  @Test
  void aclIsShownWithIdsInTheKernelsOrder() {
    client.setAcl(path, Acl.parse("u::6,u:1000:4,u:999:2,g::0,g:root:1,o::0"));

    assertThat(shownAcl())
        .containsExactly("1::6", "2:999:2", "2:1000:4", "4::0", "8:0:1", "16::7", "32::0");
    assertThat(fs.listXattrs(inode, AS_ROOT)).containsExactly(ACCESS);
  }

  @Test
  void unknownNameGrantsNothingAndSurvivesAnEdit() {
    client.setAcl(path, Acl.parse("u::6,u:no-such-user:6,g::4,o::0"));
    byte[] value = aclValue();
    assertThat(shownAcl().get(1)).matches("2:42[67]\\d{7}:6");

    value[6] = 7; // The owner's permissions
    fs.setXattr(inode, ACCESS, value, XattrMode.ANY);
    assertThat(client.stat(path).acl()).isEqualTo(Acl.parse("u::7,u:no-such-user:6,g::4,o::0"));
  }

  @Test
  void unknownNameNarrowsWhatItsProcessesCouldMatch() {
    client.setAcl(path, Acl.parse("u::6,u:7:7,u:no-such-user:6,g::7,g:no-such-group:4,o::7"));

    assertThat(shownAcl()).contains("2:7:7", "4::6", "16::7", "32::4");
  }

  @Test
  void namesWithOneIdGrantWhatBothDo() {
    client.setAcl(path, Acl.parse("u::6,u:root:6,u:0:5,g::0,o::0"));

    assertThat(shownAcl()).containsExactly("1::6", "2:0:4", "4::0", "16::7", "32::0");
  }

  @Test
  void mountWithoutAclsShowsAModeThatGrantsNoMore() {
    client.setAcl(path, Acl.parse("u::6,u:7:6,g::0,o::0"));
    byte[] value = aclValue();
    LocalOwner owner = new LocalOwner(OptionalInt.empty(), OptionalInt.empty(), false);
    try (KernelStandIn plain = new KernelStandIn(cluster, false, "/", owner)) {
      assertThat(plain.fs.lookUp(ROOT, name).mode()).isEqualTo(Stat.REGULAR | 0600);
      assertThat(plain.fs.listXattrs(inode, AS_ROOT)).isEmpty();
      assertThat(plain.errno(() -> plain.fs.getXattr(inode, ACCESS))).isEqualTo(Errno.ENODATA);
      assertThat(plain.errno(() -> plain.fs.setXattr(inode, ACCESS, value, XattrMode.ANY)))
          .isEqualTo(Errno.EOPNOTSUPP);
    }
  }

  @Test
  void badAclsAreRefused() {
    client.setAcl(path, Acl.parse("u::6,u:7:7,g::0,o::0"));
    byte[] value = aclValue();
    byte[] foreignPlaceholder = value.clone();
    foreignPlaceholder[19] = (byte) 0xfe;

    for (byte[] bad : List.of(VALUE, Arrays.copyOf(value, 20), foreignPlaceholder)) {
      assertThat(mount.errno(() -> fs.setXattr(inode, ACCESS, bad, XattrMode.ANY)))
          .isEqualTo(Errno.EINVAL);
    }
    assertThat(mount.errno(() -> fs.setXattr(inode, DEFAULT, value, XattrMode.ANY)))
        .isEqualTo(Errno.EACCES);
    assertThat(aclValue()).isEqualTo(value);
  }

  /** A lookup of a new name refreshes the attributes, but leaves the kernel's copy of the ACL. */
  @Test
  void attributesAreNotCachedUntilTheKernelHasDroppedAChangedAcl() throws Exception {
    awaitCachedAttributes();
    client.setAcl(path, Acl.parse("u::6,u:7:0,g::4,o::4"));
    assertThat(mount.invalidatedAttributes).contains(inode);

    assertThat(fs.lookUp(ROOT, name).valid()).isZero();
    long misses;
    do {
      Thread.sleep(250);
      misses = mount.lookups();
      assertThat(fs.lookUp(ROOT, name).valid()).isZero();
    } while (mount.lookups() > misses); // Until the lookup has been answered under a lease
    awaitCachedAttributes();
  }

  /** The master grants no lease just after a change. */
  private void awaitCachedAttributes() throws InterruptedException {
    while (fs.getAttributes(inode).valid().isZero()) {
      Thread.sleep(10);
    }
  }

  @Test
  void checkingAccessToAnUncachedFileAsksTheMasterOnlyForItsAttributes() {
    client.setAcl(path, Acl.parse("u::6,u:7:0,g::4,o::4"));
    try (var _ = client.recordAppender(path);
        KernelStandIn other = new KernelStandIn(cluster)) {
      other.fs.lookUp(ROOT, name);
      assertThat(other.fs.getAttributes(inode).valid()).isZero();
      long before = other.lookups();

      assertThat(other.fs.getXattr(inode, ACCESS)).isNotEmpty();
      assertThat(other.errno(() -> other.fs.getXattr(inode, CAPABILITY))).isEqualTo(Errno.ENODATA);
      assertThat(other.lookups()).isEqualTo(before);
    }
  }

  /** The kernel looks the path up first. */
  private byte[] aclValue() {
    return fs.getXattr(fs.lookUp(ROOT, name).inode(), ACCESS);
  }

  /** Each entry is a tag, an id if it has one, and permissions. */
  private List<String> shownAcl() {
    ByteBuffer value = ByteBuffer.wrap(aclValue()).order(ByteOrder.LITTLE_ENDIAN);
    assertThat(value.getInt()).isEqualTo(2);
    List<String> entries = new ArrayList<>();
    while (value.hasRemaining()) {
      int tag = value.getShort();
      int bits = value.getShort();
      int id = value.getInt();
      entries.add(tag + ":" + (id == -1 ? "" : Integer.toUnsignedString(id)) + ":" + bits);
    }
    return entries;
  }
}
