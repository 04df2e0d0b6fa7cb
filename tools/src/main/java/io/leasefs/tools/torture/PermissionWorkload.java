package io.leasefs.tools.torture;

import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.Quota;
import io.leasefs.tools.torture.CheckedDirectory.Request;
import io.leasefs.tools.torture.Workload.Step;
import java.util.List;

/** Checks that a second user can do exactly what a file's mode and ACL allow. Needs secure mode. */
final class PermissionWorkload implements Workload {
  private static final String GUEST = "guest";
  private static final int WRITE_BYTES = 8 << 10;

  private final LeaseFs admin;
  private final LeaseFs guest;
  private final Upgrade upgrade;

  PermissionWorkload(Clients clients, Upgrade upgrade) {
    this.upgrade = upgrade;
    this.admin = clients.admin();
    this.guest = clients.user(GUEST);
  }

  @Override
  public List<Step> steps() {
    return List.of(
        new Step("permission-denied", this::denied),
        new Step("group-read", this::groupRead),
        new Step("write-only", this::writeOnly),
        new Step("acl-read", this::aclRead));
  }

  private void denied(CheckedDirectory directory) {
    String path = directory.path(newFile(directory, 0600));
    String other = directory.path(directory.newName());
    String subdirectory = directory.path(Tree.SUBDIRECTORY);
    deny(directory, "read", () -> guest.open(path).close());
    deny(directory, "append", () -> guest.append(path).close());
    deny(directory, "create", () -> guest.create(other).close());
    deny(directory, "rename", () -> guest.rename(path, other, false));
    deny(directory, "delete", () -> guest.delete(path));
    deny(directory, "chmod", () -> guest.setMode(path, 0666));
    deny(directory, "set quota", () -> directory.client().setQuota(subdirectory, new Quota(1, 1)));
  }

  private void groupRead(CheckedDirectory directory) {
    String name = newFile(directory, 0640);
    String path = directory.path(name);
    deny(directory, "read before chown", () -> guest.open(path).close());
    var _ = admin.setOwner(path, null, GUEST);
    Violation.unless(
        Observer.readBytes(guest, directory.path(name)).equals(directory.content(name)),
        "a group member read other bytes from " + path);
    deny(directory, "truncate", () -> guest.truncate(path, 0));
  }

  private void writeOnly(CheckedDirectory directory) {
    String name = newFile(directory, 0602);
    String path = directory.path(name);
    try (FileWriter writer = guest.append(path)) {
      directory.append(name, writer, directory.randomContent(WRITE_BYTES));
    }
    int length = directory.random().nextInt(directory.length(name));
    directory.change(new Operation.Truncate(name, length), () -> guest.truncate(path, length));
    deny(directory, "read", () -> guest.open(path).close());
  }

  /** An entry for the guest overrides the bits for others, and the mask limits it. */
  private void aclRead(CheckedDirectory directory) throws InterruptedException {
    upgrade.finish();
    String name = newFile(directory, 0644);
    String path = directory.path(name);
    LeaseFs owner = directory.client();
    var _ = owner.setAcl(path, Acl.parse("u::rw,u:" + GUEST + ":-,g::r,o::r"));
    deny(directory, "read against the ACL", () -> guest.open(path).close());
    deny(directory, "setfacl", () -> guest.setAcl(path, Acl.NONE));
    var _ = owner.setAcl(path, Acl.parse("u::rw,u:" + GUEST + ":r,g::-,o::-"));
    Violation.unless(
        Observer.readBytes(guest, path).equals(directory.content(name)),
        "a user whom the ACL names read other bytes from " + path);
    deny(directory, "append", () -> guest.append(path).close());
    var _ = owner.setMode(path, 0600);
    deny(directory, "read against the mask", () -> guest.open(path).close());
  }

  private static String newFile(CheckedDirectory directory, int mode) {
    String name = directory.newFile(WRITE_BYTES);
    var _ = directory.client().setMode(directory.path(name), mode);
    return name;
  }

  private static void deny(CheckedDirectory directory, String what, Request request) {
    directory.expectRefusal(what, ErrorCode.PERMISSION, request);
  }
}
