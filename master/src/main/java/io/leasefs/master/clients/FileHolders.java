package io.leasefs.master.clients;

import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_DELEGATION;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_EXCLUSIVE_WRITER;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_FILE_LOCK;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_REPORTED_OPEN;
import static io.leasefs.proto.v1.HoldingKindProto.HOLDING_KIND_WRITER;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.cache.lease.CacheLeaseListing;
import io.leasefs.master.state.ClientReads;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.session.SessionEntry;
import io.leasefs.proto.v1.FileHolderProto;
import io.leasefs.proto.v1.FileHoldersResponse;
import io.leasefs.proto.v1.HoldingKindProto;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Finds who holds one path: its writers, its locks, the mounts that have it open, and the
 * delegation that covers it. It recalls nothing, so it answers while a holder is stuck. Control
 * loop only; use an instance once.
 */
public final class FileHolders {
  private final StateView view;
  private final ClientListing clients;
  private final CacheLeaseListing leases;
  private final FileAccess access;
  private final List<FileHolderProto> holders = new ArrayList<>();
  private final Set<SessionId> writers = new HashSet<>();
  private int omitted;

  public FileHolders(
      StateView view, ClientListing clients, CacheLeaseListing leases, Optional<Identity> caller) {
    this.view = view;
    this.clients = clients;
    this.leases = leases;
    this.access = view.access(caller);
  }

  /** Needs the permissions of {@code stat}. The path may exist only at a delegation's holder. */
  public FileHoldersResponse of(FilePath path) {
    access.check(path, 0);
    leases
        .delegationOf(view.canonical(path))
        .ifPresent(held ->
            add(
                HOLDING_KIND_DELEGATION,
                access
                    .knownNames(List.of(path), /* opened= */ false)
                    .shown(held.directory())
                    .text(),
                held.session().session(),
                Optional.of(ClientKey.of(held.session().client()))));
    if (view.exists(path)) {
      FileId file = view.lookUp(path);
      view.file(file).ifPresent(entry -> addWriters(entry, path));
      addLocks(file, path);
      for (SessionId session : new ClientReads(view).holders(file)) {
        if (!writers.contains(session)) {
          add(HOLDING_KIND_REPORTED_OPEN, path.text(), session, clientOf(session));
        }
      }
    }
    return FileHoldersResponse.newBuilder().addAllHolders(holders).setOmitted(omitted).build();
  }

  private void addWriters(FileEntry file, FilePath path) {
    for (FileEntry.Opening opening : file.openings()) {
      add(
          opening.exclusive() ? HOLDING_KIND_EXCLUSIVE_WRITER : HOLDING_KIND_WRITER,
          path.text(),
          opening.session(),
          clientOf(opening.session()));
      writers.add(opening.session());
    }
  }

  private Optional<ClientKey> clientOf(SessionId session) {
    return view.session(session).flatMap(SessionEntry::client).map(ClientKey::of);
  }

  private void addLocks(FileId file, FilePath path) {
    for (String family : List.of("flock", "fcntl")) {
      String lock = Delegating.lockName(family, file);
      for (SessionId session : view.locks().ranges().countsBySession(lock).keySet()) {
        add(HOLDING_KIND_FILE_LOCK, path.text(), session, view.locks().clientOf(session));
      }
    }
  }

  private void add(
      HoldingKindProto kind, String name, SessionId session, Optional<ClientKey> client) {
    if (holders.size() == Clients.MAX_HOLDERS) {
      omitted++;
      return;
    }
    FileHolderProto.Builder holder =
        FileHolderProto.newBuilder()
            .setHeld(Clients.holding(kind, name))
            .setSession(session.value());
    client
        .filter(_ -> clients.maySee(session))
        .flatMap(clients::status)
        .ifPresent(holder::setClient);
    holders.add(holder.build());
  }
}
