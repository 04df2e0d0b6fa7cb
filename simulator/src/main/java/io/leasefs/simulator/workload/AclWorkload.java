package io.leasefs.simulator.workload;

import io.leasefs.client.delegation.NewEntry;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * One mount that sets ACLs and modes in a tree of its own, and creates entries with a umask. What
 * it sees, and then what another client sees, must equal an {@link AclModel}. It also sets the ACLs
 * of cached paths, where {@link CacheRules} and {@link SnapshotRules} see them.
 */
public final class AclWorkload extends MountWorkload {
  static final String NAME = "ACLS";
  static final FilePath ROOT = new FilePath("/acls");
  static final String GROUP = "staff";
  private static final int STEPS = 4;

  private final List<Entry<AclModel>> entries = new ArrayList<>();

  public AclWorkload(
      SimulatedWorld world, ClientStack client, DelegationRules rules, Random random) {
    super(
        NAME,
        world,
        client,
        rules,
        random,
        STEPS,
        Set.of(ErrorCode.FENCED),
        Exemption.ACLS_UNCERTAIN);
  }

  @Override
  protected CompletableFuture<?> prepare() {
    entries.clear();
    FilePath top = ROOT.child(newName());
    return client
        .mkdirs(top)
        .thenCompose(_ ->
            client.router.change(
                "chgrp",
                (master, id) -> master.setOwner(id, top, Optional.empty(), Optional.of(GROUP))))
        .thenAccept(made -> {
          entries.add(new Entry<>(made, AclModel.of(made)));
          uncertain = false;
        });
  }

  @Override
  protected CompletableFuture<?> step() {
    return changeAndObserve(prepareIfUncertain()).thenCompose(_ -> changeCachedPath());
  }

  @Override
  protected CompletableFuture<?> syncAndObserve() {
    return syncAndStat(entries, (entry, seen) -> check("another client", entry, seen));
  }

  /** Half of the changes are to the newest entry, whose creation a holder may not have sent. */
  @Override
  protected CompletableFuture<?> change() {
    Entry<AclModel> entry = random.nextBoolean() ? entries.getLast() : pick(entries);
    if (entry.status.isDirectory() && random.nextInt(5) < 3) {
      return create(entry);
    }
    if (random.nextInt(3) == 0) {
      int mode = random.nextInt(01000);
      var chmod =
          new PathChange.SetAttributes(Optional.empty(), Optional.of(mode), Optional.empty());
      return change(entry, chmod, entry.expected.chmod(mode));
    }
    Map<String, Integer> list = AclModel.anyEntries(random);
    if (!entry.status.isDirectory() || random.nextInt(3) == 0) {
      return change(entry, setAccess(list), new AclModel(list, entry.expected.defaults()));
    }
    Map<String, Integer> defaults = random.nextInt(5) == 0 ? Map.of() : list;
    var set = new PathChange.SetAcl(Optional.empty(), Optional.of(entriesOf(defaults)));
    return change(entry, set, new AclModel(entry.expected.access(), defaults));
  }

  private CompletableFuture<?> change(Entry<AclModel> entry, PathChange change, AclModel expected) {
    entry.expected = expected;
    return mount
        .namespace
        .change(entry.status.id(), entry.status.path(), List.of(change))
        .thenAccept(seen -> check(mount, entry, seen));
  }

  private CompletableFuture<?> create(Entry<AclModel> parent) {
    int mode = random.nextBoolean() ? 0777 : random.nextInt(01000);
    int umask = pick(List.of(0, 022, 077));
    int both = FileMode.withUmask(mode, umask);
    boolean directory = random.nextInt(3) == 0;
    CompletableFuture<FileStatus> made =
        directory
            ? mount.namespace.create(
                parent.status, newName(), NewEntry.of(new PathChange.Mkdir(false, both)))
            : mount
                .namespace
                .createFile(
                    parent.status, newName(), NewEntry.openFile(both, client.swarm.durability()))
                .thenCompose(file -> file.descriptor().release().thenApply(_ -> file.status()));
    return made.thenAccept(seen -> {
      if (!parent.expected.defaults().isEmpty()) {
        loop.reached(mount.delegated().isEmpty() ? "ACL_INHERITED" : "ACL_INHERITED_BY_HOLDER");
      }
      entries.add(new Entry<>(seen, parent.expected.child(mode, umask, directory)));
      check(mount, entries.getLast(), seen);
    });
  }

  private void check(Object reader, Entry<AclModel> entry, FileStatus seen) {
    loop.evaluated(NAME);
    if (!AclModel.of(seen).equals(entry.expected) && !isExempt()) {
      client.violated(NAME, reader + " sees " + seen + " instead of " + entry.expected);
    }
  }

  /** Other clients change these paths too, so the request may be refused. */
  private CompletableFuture<?> changeCachedPath() {
    return isFinishing()
        ? Futures.done()
        : Futures.ignoreErrors(
            mount.namespace.apply(pick(CacheWorkload.READ), setAccess(AclModel.anyEntries(random))),
            ErrorCode.NOT_FOUND,
            ErrorCode.NOT_A_DIRECTORY);
  }

  private static PathChange setAccess(Map<String, Integer> list) {
    return new PathChange.SetAcl(Optional.of(entriesOf(list)), Optional.empty());
  }

  private static List<AclEntry> entriesOf(Map<String, Integer> list) {
    return Acl.parse(
            list.entrySet().stream()
                .map(entry -> entry.getKey() + ":" + entry.getValue())
                .collect(Collectors.joining(",")))
        .access();
  }
}
