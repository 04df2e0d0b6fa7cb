package io.leasefs.master.state;

import static io.leasefs.common.model.RetentionMode.COMPLIANCE;
import static io.leasefs.common.model.RetentionMode.GOVERNANCE;
import static io.leasefs.master.state.LockedBucket.NOW;
import static io.leasefs.master.state.LockedBucket.change;
import static io.leasefs.master.state.LockedBucket.newFile;
import static io.leasefs.master.state.LockedBucket.put;
import static io.leasefs.master.state.LockedBucket.retention;
import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static java.util.Optional.empty;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Lineage;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.model.SnapshotTiers;
import io.leasefs.common.model.SpecialFile;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.AbandonCopy;
import io.leasefs.master.log.Operation.AbandonReconfiguration;
import io.leasefs.master.log.Operation.AcceptMixedFiles;
import io.leasefs.master.log.Operation.AcknowledgeScheduleMove;
import io.leasefs.master.log.Operation.Activate;
import io.leasefs.master.log.Operation.AddChunk;
import io.leasefs.master.log.Operation.AddStripe;
import io.leasefs.master.log.Operation.AdoptReplacement;
import io.leasefs.master.log.Operation.AdoptReplicas;
import io.leasefs.master.log.Operation.AdvanceLockClock;
import io.leasefs.master.log.Operation.AllocateSpare;
import io.leasefs.master.log.Operation.AttachSpare;
import io.leasefs.master.log.Operation.Barrier;
import io.leasefs.master.log.Operation.BeginEviction;
import io.leasefs.master.log.Operation.BeginReconfiguration;
import io.leasefs.master.log.Operation.ChangeMirror;
import io.leasefs.master.log.Operation.ChangePath;
import io.leasefs.master.log.Operation.ChangeSchedule;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.Operation.CloseFile;
import io.leasefs.master.log.Operation.Concat;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.log.Operation.CreateFile;
import io.leasefs.master.log.Operation.DeleteSnapshot;
import io.leasefs.master.log.Operation.DisownReplicas;
import io.leasefs.master.log.Operation.DissolveStripe;
import io.leasefs.master.log.Operation.DrainMirror;
import io.leasefs.master.log.Operation.DrainServer;
import io.leasefs.master.log.Operation.DropStagedCopy;
import io.leasefs.master.log.Operation.EmptyTrash;
import io.leasefs.master.log.Operation.EndCacheSessions;
import io.leasefs.master.log.Operation.EndExpiredOpenings;
import io.leasefs.master.log.Operation.EndLeases;
import io.leasefs.master.log.Operation.EndSessions;
import io.leasefs.master.log.Operation.EvictVersions;
import io.leasefs.master.log.Operation.ExpireRevocation;
import io.leasefs.master.log.Operation.ExpireSiteLease;
import io.leasefs.master.log.Operation.ExpireSnapshot;
import io.leasefs.master.log.Operation.FinishEviction;
import io.leasefs.master.log.Operation.ForgetClients;
import io.leasefs.master.log.Operation.FoundCluster;
import io.leasefs.master.log.Operation.JoinReplica;
import io.leasefs.master.log.Operation.LeaseId;
import io.leasefs.master.log.Operation.LockSchedule;
import io.leasefs.master.log.Operation.LockSnapshot;
import io.leasefs.master.log.Operation.MakeHole;
import io.leasefs.master.log.Operation.MarkRestored;
import io.leasefs.master.log.Operation.OpenCacheSession;
import io.leasefs.master.log.Operation.OpenExclusive;
import io.leasefs.master.log.Operation.OpenForWrite;
import io.leasefs.master.log.Operation.OpenLockSession;
import io.leasefs.master.log.Operation.OrderReplica;
import io.leasefs.master.log.Operation.Participant;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.Operation.PurgeFiles;
import io.leasefs.master.log.Operation.RaiseFeatureLevel;
import io.leasefs.master.log.Operation.RaiseGeneration;
import io.leasefs.master.log.Operation.ReadmitReplica;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.log.Operation.RecordRebalance;
import io.leasefs.master.log.Operation.RecordStop;
import io.leasefs.master.log.Operation.RecoverLease;
import io.leasefs.master.log.Operation.RecoverReconfiguration;
import io.leasefs.master.log.Operation.RefuseRequest;
import io.leasefs.master.log.Operation.RegisterServer;
import io.leasefs.master.log.Operation.RemoveReplica;
import io.leasefs.master.log.Operation.RemoveServer;
import io.leasefs.master.log.Operation.RemoveStripe;
import io.leasefs.master.log.Operation.RenameSnapshot;
import io.leasefs.master.log.Operation.ReplaceChunk;
import io.leasefs.master.log.Operation.ReserveChunks;
import io.leasefs.master.log.Operation.ReserveCopy;
import io.leasefs.master.log.Operation.RevokeLease;
import io.leasefs.master.log.Operation.SealChunk;
import io.leasefs.master.log.Operation.Seed;
import io.leasefs.master.log.Operation.SetAllowance;
import io.leasefs.master.log.Operation.SetErasurePolicy;
import io.leasefs.master.log.Operation.SetMaintenance;
import io.leasefs.master.log.Operation.SetRevoked;
import io.leasefs.master.log.Operation.SetSnapshotSchedule;
import io.leasefs.master.log.Operation.StageCopy;
import io.leasefs.master.log.Operation.Truncate;
import io.leasefs.master.log.Operation.UpdateLocks;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.log.RandomOperations;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileEntry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tries every kind of logged operation, each on a new state, against a locked version. */
class LockedContentTest {
  private static final FilePath BUCKET = path("/b");
  private static final FilePath KEY = path("/b/d/key");
  private static final FilePath OTHER = path("/out/other");
  private static final FilePath SNAPSHOT = path("/b/.snapshot/empty");
  private static final Xattrs METADATA = Xattrs.NONE.with("s3.object", new byte[] {1});
  private static final Xattrs FORGED = Xattrs.NONE.with("s3.object", new byte[] {2});
  private static final ObjectLock LOCK = new ObjectLock(retention(COMPLIANCE, 60), false);

  enum Target {
    LIVE,
    OLD,
    LINK_TO_OLD
  }

  @ParameterizedTest
  @Tag("slow")
  @CsvSource({
    "LIVE,false",
    "LIVE,true",
    "OLD,false",
    "OLD,true",
    "LINK_TO_OLD,false",
    "LINK_TO_OLD,true"
  })
  void nothingChangesOrRemovesALockedVersion(Target target, boolean asAdministrator) {
    int count = new Scene(target).operations(new Scene(target).anyCall()).size();
    for (int i = 0; i < count; i++) {
      Scene scene = new Scene(target);
      scene.attempt(i, asAdministrator ? scene.bucket.admin : scene.bucket.ann);
    }
  }

  @Test
  void everyKindIsTried() {
    Scene scene = new Scene(Target.OLD);
    Set<Class<?>> tried = new HashSet<>();
    scene.operations(scene.anyCall()).forEach(one -> tried.add(one.getClass()));
    scene.batchChanges().forEach(one -> tried.add(one.getClass()));
    scene.pathChanges().forEach(one -> tried.add(one.change().getClass()));
    for (Class<?> type : List.of(Operation.class, SmallFiles.Change.class, PathChange.class)) {
      assertThat(tried).containsAll(RandomOperations.kinds(type));
    }
  }

  private static final class Scene {
    final LockedBucket bucket = new LockedBucket();
    final MetadataState state = bucket.state;
    final List<Placement> places = bucket.admin.places;
    final FileId file;
    final Optional<VersionId> version;
    final ChunkEntry chunk;
    final Optional<SmallFiles.Content> content;

    /** How the attempts name the file. */
    final FilePath name;

    /** The ordinal of the trash entry, if the version is an old one. */
    final long entry;

    Scene(Target target) {
      StateClient ann = bucket.ann;
      ok(ann.snapshot("/b", "empty"));
      ok(put(ann, OTHER.text(), PublishOptions.NONE), ann.put("/b/sibling", 0666, 10));
      ok(put(ann, KEY.text(), PublishOptions.NONE.withXattrs(METADATA).withLock(LOCK, NOW)));
      ok(change(ann, KEY.text(), replication(2)));
      file = state.lookUp(KEY);
      version = Optional.of(VersionId.of(file));
      chunk = state.chunkAt(file, 0).orElseThrow();
      name =
          switch (target) {
            case LIVE -> KEY;
            case OLD -> FilePath.ofId(file);
            case LINK_TO_OLD -> path("/out/link");
          };
      if (target == Target.LINK_TO_OLD) {
        ok(change(ann, name.text(), new PathChange.CreateLink(KEY)));
      }
      if (target != Target.LIVE) {
        ok(put(ann, KEY.text(), PublishOptions.NONE));
      }
      entry = state.lastApplied();
      content = LockedBucket.content(ann);
    }

    void attempt(int index, StateClient client) {
      List<Operation> made = new ArrayList<>();
      client.apply(call -> {
        made.add(operations(call).get(index));
        return made.getFirst();
      });
      collectGarbage();

      FileEntry after = state.file(file).orElseThrow(() -> new AssertionError(made));
      FileStatus status = state.access(empty()).withXattrs(state.stat(file).orElseThrow());
      assertThat(after.place()).as("%s", made).isNotEqualTo(FileEntry.Place.DELETING);
      assertThat(after.openings()).as("%s", made).isEmpty();
      assertThat(after.chunks()).as("%s", made).containsExactly(chunk.handle());
      assertThat(after.replication()).as("%s", made).isEqualTo(2);
      assertThat(
              state.chunk(chunk.handle()).filter(ChunkEntry::isShareable).flatMap(ChunkEntry::seal))
          .as("%s", made)
          .isEqualTo(chunk.seal());
      assertThat(status.details().xattrs()).as("%s", made).isEqualTo(METADATA);
      assertThat(status.objectLock().retention()).as("%s", made).isEqualTo(LOCK.retention());
      assertThat(change(bucket.admin, KEY.text(), new PathChange.DeleteVersion(version, true)))
          .as("the version is still at its key after %s", made)
          .isEqualTo("OBJECT_LOCKED");
    }

    private void collectGarbage() {
      bucket.admin.run(_ -> new DropStagedCopy());
      bucket.admin.run(_ -> new EmptyTrash(empty(), Long.MAX_VALUE));
      bucket.admin.run(_ -> new PurgeFiles(List.of(file)));
    }

    ClientCall anyCall() {
      return new ClientCall(new RequestId(new ClientId(0, 0), 1, 1, 0), 1_000, 1);
    }

    List<Operation> operations(ClientCall call) {
      List<Operation> all = new ArrayList<>();
      batchChanges().forEach(one -> all.add(LockedBucket.batch(call, one)));
      all.addAll(onFiles(call));
      all.addAll(onSnapshots(call));
      all.addAll(onChunks());
      all.addAll(onTheCluster(call));
      return all;
    }

    List<PathChange.At> pathChanges() {
      var replace = PathChange.Rename.Mode.OVERWRITE;
      var forgetful = PublishOptions.NONE.withSkipTrash(true);
      var weaker = new ObjectLock(retention(GOVERNANCE, 1), false);
      var suspend = Optional.of(Versioning.State.SUSPENDED);
      List<PathChange.At> all = new ArrayList<>();
      for (PathChange change :
          List.of(
              new PathChange.Require(file, empty(), empty()),
              new PathChange.RequireUnused(),
              new PathChange.RequirePermissions(0644, Acl.NONE),
              new PathChange.Mkdir(true, 0755),
              new PathChange.CreateSymlink("elsewhere"),
              new PathChange.CreateLink(OTHER),
              new PathChange.Rename(OTHER, replace),
              new PathChange.Rename(path("/b/moved"), replace),
              new PathChange.Rename(path("/b/.leasefs-s3-x"), replace),
              new PathChange.Exchange(OTHER),
              new PathChange.Exchange(path("/b/sibling")),
              new PathChange.Whiteout(new PathChange.Rename(path("/b/moved"), replace), empty()),
              new PathChange.Publish(path("/b/moved"), true, forgetful.withXattrs(FORGED)),
              new PathChange.Publish(name, true, forgetful.withXattrs(FORGED)),
              new PathChange.Publish(name, true, forgetful.withLock(weaker, NOW)),
              new PathChange.Delete(false, true, false),
              new PathChange.Delete(false, true, true),
              new PathChange.Delete(true, false, true),
              new PathChange.Restore(),
              new PathChange.CopyVersion(0, OTHER, true, false),
              replication(1),
              new PathChange.SetTimes(new ExactTimes(empty(), Optional.of(Instant.EPOCH))),
              new PathChange.SetOwner(Optional.of("bob"), empty()),
              new PathChange.SetAcl(Acl.NONE),
              new PathChange.SetXattr(FORGED, true, true),
              new PathChange.SetXattr(SpecialFile.WHITEOUT.toXattrs(), true, true),
              new PathChange.RemoveXattr("s3.object"),
              new PathChange.HoldOpen(),
              new PathChange.Hold(true))) {
        all.add(change.at(name));
      }
      for (PathChange change :
          List.of(
              new PathChange.RestoreEntry(entry, false),
              new PathChange.PurgeEntry(entry),
              new PathChange.DeleteVersion(empty(), true),
              new PathChange.DeleteVersion(version, true),
              new PathChange.DeleteVersion(Optional.of(VersionId.NULL), true),
              new PathChange.SetRetention(version, empty(), NOW, true),
              new PathChange.SetRetention(version, retention(COMPLIANCE, 59), NOW, true),
              new PathChange.SetRetention(version, retention(GOVERNANCE, 99), NOW, true),
              new PathChange.SetLegalHold(version, false))) {
        all.add(change.at(KEY));
      }
      for (PathChange change :
          List.of(
              new PathChange.Delete(true, true, false),
              new PathChange.Delete(true, false, true),
              new PathChange.Rename(path("/out/moved"), false),
              new PathChange.Rename(path("/b/moved"), false),
              new PathChange.Exchange(path("/out")),
              new PathChange.SetFileDefaults(FileDefaults.NONE),
              new PathChange.SetQuota(new Quota(1, 1)),
              new PathChange.SetVersioning(suspend, false, empty()))) {
        all.add(change.at(BUCKET));
        all.add(change.at(KEY.parent()));
      }
      all.add(new PathChange.Rename(name, replace).at(OTHER));
      all.add(new PathChange.Publish(name, true, forgetful).at(OTHER));
      all.add(new PathChange.Exchange(name).at(OTHER));
      return all;
    }

    List<SmallFiles.Change> batchChanges() {
      var rewrite = new Delegating.Rewrite(file, content, NOW, true);
      var create =
          new SmallFiles.Create(name, true, 1, StateClient.CHUNK, Durability.REPLICATED, 0);
      List<SmallFiles.Change> all = new ArrayList<>(pathChanges());
      all.add(create.asExclusive(true));
      all.add(
          new SmallFiles.Put(
              create, content, true, empty(), PublishOptions.NONE.withSkipTrash(true)));
      all.add(
          new SmallFiles.Close(
              file, 1, content, empty(), /* exclusive= */ false, Optional.empty()));
      all.add(rewrite);
      all.add(new ChangeGroup(List.of(newFile("/out/new"), rewrite)));
      all.add(
          new Delegating.Changes(
              new SessionId(1), List.of(new Delegating.Step(rewrite, NOW, empty()))));
      return all;
    }

    private List<Operation> onFiles(ClientCall call) {
      ChunkSeal seal = chunk.seal().orElseThrow();
      var away = Optional.of(new Publication(OTHER, true, empty(), PublishOptions.NONE));
      List<Long> ordinals = LongStream.rangeClosed(1, state.lastApplied()).boxed().toList();
      return List.of(
          new ChangePath(call, name, new PathChange.Delete(true, true, false), NOW),
          new ChangePath(call, name, replication(1), NOW),
          new ChangePath(call, name, new PathChange.Rename(OTHER, true), NOW),
          new CreateFile(
              call,
              name,
              true,
              1,
              StateClient.CHUNK,
              Durability.REPLICATED,
              0,
              empty(),
              places,
              NOW,
              1),
          new OpenForWrite(call, name, 0, NOW, empty()),
          new OpenForWrite(call, name, 7, NOW, Optional.of(file)),
          new OpenExclusive(call, name, NOW),
          new RecoverLease(call, name),
          new AddChunk(call, file, 0, Optional.of(seal), places, NOW, 0),
          new AllocateSpare(call, file, chunk.handle(), places),
          new AttachSpare(call, file, chunk.handle(), seal, true, NOW),
          new CloseFile(call, file, 1, empty(), away, true, NOW, empty()),
          new Truncate(call, file, 0, false, NOW),
          new MakeHole(call, file, new HoleChange.Punch(0, 10), NOW),
          new Concat(call, name, List.of(OTHER), NOW, true),
          new Concat(call, OTHER, List.of(name), NOW, true),
          new Concat(call, path("/b/sibling"), List.of(name), NOW, true),
          new ReserveChunks(call, 1, places),
          new EmptyTrash(Optional.of(call), Long.MAX_VALUE),
          new EvictVersions(ordinals, true),
          new PurgeFiles(List.of(file)),
          new EndExpiredOpenings(List.of(file)));
    }

    private List<Operation> onSnapshots(ClientCall call) {
      var schedule = new SnapshotSchedule(1_000, 2_000);
      List<Operation> all = new ArrayList<>();
      for (CopyTree.Kind kind : CopyTree.Kind.values()) {
        all.add(new CopyTree(call, kind, OTHER, name, 100, NOW));
      }
      var restore = new CopyTree(call, CopyTree.Kind.RESTORE, SNAPSHOT, BUCKET, 100, NOW);
      ChunkHandle copy = content.orElseThrow().chunk();
      all.addAll(
          List.of(
              restore,
              new StageCopy(restore),
              new DropStagedCopy(),
              new DeleteSnapshot(call, SNAPSHOT, NOW),
              new DeleteSnapshot(call, KEY.parent(), NOW),
              new RenameSnapshot(call, KEY.parent(), "moved", NOW),
              new ExpireSnapshot(KEY.parent(), NOW),
              new LockSnapshot(call, SNAPSHOT, 1_000),
              new SetSnapshotSchedule(call, BUCKET, Optional.of(schedule)),
              new LockSchedule(call, BUCKET, schedule, 1_000),
              new ChangeSchedule(
                  call,
                  BUCKET,
                  SnapshotTiers.of(schedule),
                  OptionalLong.empty(),
                  ChangeSchedule.Mode.REPLACE,
                  99),
              new AcknowledgeScheduleMove(call, BUCKET),
              new AdvanceLockClock(1, Integer.MAX_VALUE, state.lastApplied()),
              new ReserveCopy(places.getFirst().session(), places),
              new AbandonCopy(chunk.handle()),
              new ReplaceChunk(
                  file,
                  0,
                  chunk.handle(),
                  chunk.seal().orElseThrow(),
                  copy,
                  List.of(places.getFirst().server()),
                  true)));
      return all;
    }

    private List<Operation> onChunks() {
      ChunkHandle handle = chunk.handle();
      Placement place = places.getFirst();
      Member member = chunk.active().members().getFirst();
      var participant = new Participant(member, 1);
      var lease = new LeaseId(handle, 1, place.session());
      var shorter = new ChunkSeal(9, 5, 0);
      var found = new AdoptReplicas(handle, 2, 9, 5, Optional.of(shorter), List.of(member), NOW);
      return List.of(
          new BeginReconfiguration(handle, 2, ReconfigurationReason.REOPEN, false, false, empty()),
          new BeginReconfiguration(
              handle, 2, ReconfigurationReason.OVERWRITE, false, false, empty()),
          new RecoverReconfiguration(handle, 2, new Seed(place.server(), 1), List.of()),
          new Activate(handle, 2, place.session(), List.of(participant), 2, 1),
          new SealChunk(handle, 1, shorter, List.of(), 0, 1, NOW),
          new AbandonReconfiguration(handle, 1),
          new RevokeLease(lease),
          new EndLeases(1, List.of(lease)),
          new ExpireRevocation(1, lease),
          new OrderReplica(1, handle, place, Optional.of(member.replica()), true),
          new JoinReplica(handle, place.server(), member.replica(), 1, 5, 0),
          new ReadmitReplica(1, handle, 1, participant),
          new RemoveReplica(1, handle, place.server(), member.replica()),
          found,
          new AdoptReplacement(file, 0, handle, found, false),
          new DisownReplicas(handle),
          new SetErasurePolicy(BUCKET, empty()),
          new AddStripe(
              1, new ErasureScheme(2, 2), List.of(new AddStripe.Replica(handle, shorter, member))),
          new DissolveStripe(handle),
          new RemoveStripe(handle));
    }

    private List<Operation> onTheCluster(ClientCall call) {
      ServerId server = places.getFirst().server();
      var address = new ServerAddress("cs1", 1);
      var sessions =
          LongStream.rangeClosed(1, state.lastApplied()).mapToObj(SessionId::new).toList();
      var pair =
          new MirrorStep.Pair(
              "pair",
              MirrorApi.Role.STANDBY,
              new MirrorApi.Peer("dr", BUCKET),
              new MirrorApi.Settings(5, 70));
      ClientKey client = ClientKey.of(call.id().client());
      return List.of(
          new FoundCluster("cluster", NOW, FeatureLevel.NEWEST),
          new RaiseFeatureLevel(FeatureLevel.NEWEST),
          new RaiseGeneration(1, Long.MAX_VALUE),
          new MarkRestored(),
          new AcceptMixedFiles(BUCKET),
          new RegisterServer(
              server,
              new Endpoints(address, address),
              "rack",
              2,
              2,
              Lineage.UNKNOWN,
              "boot",
              1_000,
              List.of(),
              NOW),
          new RecordStop(server, 1, NOW),
          new DrainServer(server, false),
          new SetMaintenance(List.of(server), NOW, 1_000),
          new RemoveServer(server),
          new RecordRebalance(1, empty()),
          new Operation.LimitChanges(0),
          new ChangeMirror(call, new MirrorApi.Transition(BUCKET, 0, 0, pair), NOW),
          new ExpireSiteLease(1, BUCKET, 1),
          new DrainMirror(BUCKET),
          new EndSessions(1, sessions, NOW),
          new ForgetClients(1, 1),
          new OpenCacheSession(1, call.id().client(), "mount", 1_000, empty(), true),
          new SetAllowance(sessions.getFirst(), BUCKET, empty()),
          new EndCacheSessions(List.of(), true),
          new OpenLockSession("owner", 1_000, false, empty(), empty()),
          new UpdateLocks(1, List.of(), NOW),
          new SetRevoked("ann", true, NOW),
          new BeginEviction(new ClientKey(client.value() + 1)),
          new FinishEviction(client),
          new RefuseRequest(call, new OperationResult.Rejected(ErrorCode.NO_SPACE, "full")),
          new Barrier());
    }

    private static PathChange replication(int count) {
      return new PathChange.SetAttributes(Optional.of(count), empty(), empty());
    }
  }
}
