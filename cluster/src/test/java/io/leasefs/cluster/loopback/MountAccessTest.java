package io.leasefs.cluster.loopback;

import static io.leasefs.cluster.loopback.KernelStandIn.APPEND;
import static io.leasefs.common.model.Xattrs.CAPABILITY;
import static io.leasefs.fuse.kernel.Operations.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.cluster.loopback.KernelStandIn.OpenFile;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Xattrs;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.fuse.fs.ClusterFileSystem;
import io.leasefs.fuse.fs.LocalOwner;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.Operations.Caller;
import io.leasefs.fuse.kernel.Operations.XattrMode;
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
  private static final LocalOwner ROOT_OWNS = new LocalOwner(OptionalInt.of(0), OptionalInt.of(0));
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
}
