package io.leasefs.cluster;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.codeUnits;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.methods;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMembers;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaCodeUnitAccess;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.master.Master;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.gc.RemovalGate;
import io.leasefs.master.gc.ReplicaDeleter;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.lease.LeaseTable;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationCodec;
import io.leasefs.master.reconfig.Reconfigurator;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.term.ChunkUpdates;
import io.leasefs.master.term.Environment;
import io.leasefs.master.term.FeatureGate;
import io.leasefs.master.term.HeapGuard;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import io.leasefs.proto.v1.CountSpaceResponse;
import io.leasefs.proto.v1.DescribeHostResponse;
import io.leasefs.proto.v1.GetActivityResponse;
import io.leasefs.proto.v1.ListClientsResponse;
import io.leasefs.server.linux.NativeFunction;
import java.io.File;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.lang.foreign.Linker;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SeekableByteChannel;
import java.security.SecureRandom;
import java.time.temporal.TemporalAccessor;
import java.util.Random;
import java.util.Timer;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/**
 * Who may import whom, of all modules: direction and non-determinism only, never sizes. Here,
 * because this module sees all others.
 */
@AnalyzeClasses(packages = "io.leasefs", importOptions = ArchitectureTest.ProductionCode.class)
class ArchitectureTest {
  private static final String MAIN = "io\\.leasefs\\..*Main(\\$.*)?";

  /** A library has no main: here the client's object graph is built, and its one timer thread. */
  private static final String MAIN_OF_THE_LIBRARY =
      "io\\.leasefs\\.client\\.(LeaseFs|blocking\\.ThreadScheduler)(\\$.*)?";

  /** Edges themselves, and programs for people: they see files, clocks and threads. */
  private static final String[] EDGES = {
    "io.leasefs.server..",
    "io.leasefs.cluster..",
    "io.leasefs.tools..",
    "io.leasefs.s3..",
    "io.leasefs.fuse..",
    "io.leasefs.csi..",
    "io.leasefs.client.nio..",
    "io.leasefs.simulator..",
    "io.leasefs.testkit..",
    "io.leasefs.cli..",
    "io.leasefs.common.edge..",
    "io.leasefs.master.log.ratis..",
    "..rpc.."
  };

  /**
   * Leaves out what lies where this very test does, the connector, which only tests use here, and
   * the generated messages, which take longest to import. The rules need only their names.
   */
  static final class ProductionCode implements ImportOption {
    private static final String TESTS =
        ArchitectureTest.class.getProtectionDomain().getCodeSource().getLocation().getPath();

    @Override
    public boolean includes(Location location) {
      return !location.contains(TESTS)
          && !location.contains("/io/leasefs/hadoop/")
          && !location.contains("/io/leasefs/proto/");
    }
  }

  /** Like the pattern "io.leasefs.(**)", which ArchUnit would compile again for each dependency. */
  private static final class ByPackage implements SliceAssignment {
    @Override
    public SliceIdentifier getIdentifierOf(JavaClass type) {
      String name = type.getPackageName();
      return name.startsWith("io.leasefs.") ? SliceIdentifier.of(name) : SliceIdentifier.ignore();
    }

    @Override
    public String getDescription() {
      return "packages";
    }
  }

  /**
   * Rule 1: what speaks gRPC or protobuf lives in packages named rpc, or is a codec. Only the
   * messages of the reports, which have no Java model, are used elsewhere.
   */
  @ArchTest
  static final ArchRule onlyRpcPackagesAndCodecsSeeGrpc =
      noClasses()
          .that()
          .resideOutsideOfPackages("..rpc..", "io.leasefs.proto..")
          .and()
          .haveNameNotMatching(".*Codec(\\$.*)?")
          .should()
          .dependOnClassesThat(
              JavaClass.Predicates.resideInAnyPackage(
                      "io.grpc..", "com.google.protobuf..", "io.leasefs.proto..", "io.netty..")
                  .and(describe("are no message of a report", type -> !isReportMessage(type))));

  private static boolean isReportMessage(JavaClass type) {
    String outermost = type.getName().replaceFirst("\\$.*", "");
    String name = outermost.replaceFirst("^io\\.leasefs\\.proto\\.v1\\.", "");
    return Stream.of(
            GetActivityResponse.getDescriptor(),
            ListClientsResponse.getDescriptor(),
            DescribeHostResponse.getDescriptor(),
            CountSpaceResponse.getDescriptor())
        .map(message -> message.getFile())
        .anyMatch(file ->
            file.findMessageTypeByName(name) != null || file.findEnumTypeByName(name) != null);
  }

  /** Rule 2: Ratis is known in one package of the master. */
  @ArchTest
  static final ArchRule onlyOnePackageSeesRatis =
      noClasses()
          .that()
          .resideOutsideOfPackage("..master.log.ratis..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.apache.ratis..");

  /** Rule 3: files are reached through Disk, so that a simulated one can tear writes. */
  @ArchTest
  static final ArchRule filesAreReachedThroughDisk =
      noClasses()
          .that()
          .resideOutsideOfPackages(EDGES)
          .and()
          .resideOutsideOfPackage("..common.config..")
          .and()
          .haveNameNotMatching(MAIN)
          .should()
          // The client implements SeekableByteChannel; neither of these types can open a file.
          .dependOnClassesThat(
              JavaClass.Predicates.resideInAnyPackage("java.nio.file..", "java.nio.channels..")
                  .and(
                      JavaClass.Predicates.belongToAnyOf(
                              SeekableByteChannel.class, ClosedChannelException.class)
                          .negate()))
          .orShould()
          .dependOnClassesThat()
          .belongToAnyOf(File.class, FileInputStream.class, FileOutputStream.class);

  /** Rule 4: time, chance and threads come in through edges. */
  @ArchTest
  static final ArchRule timeChanceAndThreadsComeInThroughEdges =
      noClasses()
          .that()
          .resideOutsideOfPackages(EDGES)
          .and()
          .haveNameNotMatching(MAIN)
          .and()
          .haveNameNotMatching(MAIN_OF_THE_LIBRARY)
          .should()
          .callCodeUnitWhere(describe("it asks the machine", ArchitectureTest::asksTheMachine))
          .orShould()
          .dependOnClassesThat()
          .belongToAnyOf(
              Executors.class,
              Timer.class,
              Random.class,
              SecureRandom.class,
              ThreadLocalRandom.class,
              java.time.Clock.class);

  /** Rule 5: the cores know no clock, no lock and no I/O; what they need is an argument. */
  @ArchTest
  static final ArchRule coresArePure =
      noClasses()
          .that()
          .resideInAnyPackage(
              "..common.lease..",
              "..common.model..",
              "..common.error..",
              "..client.retry..",
              "..master.state..",
              "..master.lease..",
              "..master.cache.lease..",
              "..master.placement..",
              "..chunkserver.replica..",
              "..chunkserver.lease..")
          .or()
          .haveNameMatching(".*\\.master\\..*\\.(ReplicationPlanner|Quarantine|LeaderLease)")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "java.util.concurrent.locks..",
              "java.net..",
              "java.nio.file..",
              "java.nio.channels..")
          .orShould()
          .dependOnClassesThat()
          .belongToAnyOf(
              Clock.class, Scheduler.class, Disk.class, RandomSource.class, Thread.class);

  /** Rule 6. */
  @ArchTest
  static final ArchRule packagesHaveNoCycles =
      slices().assignedFrom(new ByPackage()).should().beFreeOfCycles();

  /** Rule 7: a main is where the object graph is built, and nothing else. */
  @ArchTest
  static final ArchRule nobodyDependsOnAMain =
      noClasses()
          .that()
          .haveNameNotMatching(MAIN)
          .should()
          .dependOnClassesThat()
          .haveNameMatching(MAIN);

  /** Rule 8: only the replicated state changes its tables; other code reads it through a view. */
  @ArchTest
  static final ArchRule onlyTheStateUsesItsTables =
      noClasses()
          .that()
          .resideOutsideOfPackage("..master.state..")
          .should()
          .dependOnClassesThat()
          .haveNameMatching(
              ".*\\.master\\.state\\..*\\.(Namespace|CoreTables|Inode|Inode(Lookup|Table|Tree)|TreeCopy|(Chunk|Link|Session|Writer)Table)");

  /** Rule 9: the conditions of a chunkserver are read through its status. */
  @ArchTest
  static final ArchRule onlyServerStatusReadsTheConditionsOfAServer =
      noClasses()
          .that()
          .resideInAPackage("..master..")
          .and()
          .doNotBelongToAnyOf(ServerStatus.class, ServerView.class)
          .and()
          // Applying the log must not depend on what a leader has heard.
          .resideOutsideOfPackage("..master.state..")
          .should()
          .accessTargetWhere(describe("it is a condition", ArchitectureTest::readsACondition));

  /** Rule 10: a combination of conditions is a question of its own in {@link ServerStatus}. */
  @ArchTest
  static final ArchRule noMethodCombinesTheAnswersOfServerStatus =
      codeUnits()
          .that()
          .areDeclaredInClassesThat()
          .doNotBelongToAnyOf(ServerStatus.class)
          .should(
              ArchCondition.from(
                  describe(
                      "ask ServerStatus at most one yes-or-no question",
                      method -> questionsOf(method) <= 1)));

  /** Rule 11: only what builds a term's components, or hands requests to them, sees them all. */
  @ArchTest
  static final ArchRule noComponentSeesTheWholeLeader =
      noClasses()
          .that()
          .doNotBelongToAnyOf(Master.class, ControlLoop.class, LeaderState.class, Environment.class)
          .and()
          .resideOutsideOfPackage("..master.service..")
          .and()
          .resideInAPackage("..master..")
          .and()
          .haveNameNotMatching(MAIN)
          .should()
          .dependOnClassesThat()
          .belongToAnyOf(ControlLoop.class, LeaderState.class, Environment.class);

  /**
   * Rule 12: a component gets the shared parts from its constructor, not from another component.
   */
  @ArchTest
  static final ArchRule sharedPartsAreNotHandedOn =
      noMembers()
          .that()
          .areNotPrivate()
          .and()
          .areDeclaredInClassesThat()
          .doNotBelongToAnyOf(LeaderState.class, Environment.class, TermContext.class)
          .should(
              ArchCondition.from(
                  describe(
                      "give out a shared part of a leader",
                      ArchitectureTest::givesOutASharedPart)));

  /** Rule 12 also holds for the parts of the reconfigurator. */
  @ArchTest
  static final ArchRule onlyTheLeaderStateDistributesTheReconfiguratorsParts =
      noClasses()
          .that()
          .doNotBelongToAnyOf(LeaderState.class, Reconfigurator.class)
          .should()
          .dependOnClassesThat()
          .belongToAnyOf(Reconfigurator.Parts.class);

  /** Rule 13: the master gives up a replica only in code that asks the removal gate. */
  @ArchTest
  static final ArchRule everyRemovalPassesTheGate =
      classes()
          .that(describe("create a removal", ArchitectureTest::createsARemoval))
          .and()
          .haveNameNotMatching(".*Codec(\\$.*)?")
          .should()
          .dependOnClassesThat()
          .belongToAnyOf(RemovalGate.class)
          .orShould()
          .be(ReplicaDeleter.class);

  /** Rule 14: only the gate sends delete commands. */
  @ArchTest
  static final ArchRule onlyTheGateUsesTheDeleter =
      methods()
          .that()
          .areDeclaredIn(ReplicaDeleter.class)
          .and()
          .haveNameMatching("delete|send")
          .should()
          .onlyBeCalled()
          .byClassesThat()
          .belongToAnyOf(RemovalGate.class, ReplicaDeleter.class);

  /** Rule 15: a feature of the namespace gets the tables that it uses, and never all of them. */
  @ArchTest
  static final ArchRule onlyAppliersAndReadersSeeTheWholeNamespace =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "..master.state",
              "..master.state.namespace",
              "..master.state.reads",
              "..master.state.snapshot",
              "..master.state.mirror",
              "..master.state.upgrade.migration")
          .should()
          .dependOnClassesThat()
          .belongToAnyOf(Namespace.class);

  /** Rule 16: only replay and loading know what the stored data of earlier releases needs. */
  @ArchTest
  static final ArchRule onlyReplayKnowsEarlierReleases =
      noClasses()
          .that()
          .resideOutsideOfPackage("..master.state..")
          .and()
          .doNotBelongToAnyOf(OperationCodec.class)
          .or()
          .resideInAPackage("..master.state.reads")
          .or()
          .belongToAnyOf(StateView.class)
          .should()
          .dependOnClassesThat()
          .resideInAPackage("..master.state.upgrade..");

  /** Rule 17: the gateway and the mount are libraries, and their commands live elsewhere. */
  @ArchTest
  static final ArchRule gatewayAndMountKnowNoCommandLine =
      noClasses()
          .that()
          .resideInAnyPackage("io.leasefs.s3..", "io.leasefs.fuse..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.leasefs.cli..", "picocli..");

  /** Rule 18: one class links C functions. */
  @ArchTest
  static final ArchRule onlyNativeFunctionUsesTheLinker =
      noClasses()
          .that()
          .doNotBelongToAnyOf(NativeFunction.class)
          .should()
          .callMethod(Linker.class, "nativeLinker");

  private static boolean createsARemoval(JavaClass type) {
    var removals =
        JavaClass.Predicates.belongToAnyOf(
            Heartbeat.DeleteCommand.class,
            Operation.RemoveReplica.class,
            Operation.OrderReplica.class,
            Operation.RemoveStripe.class);
    return type.getConstructorCallsFromSelf().stream()
        .map(call -> call.getTargetOwner())
        .anyMatch(made ->
            !made.equals(type)
                && (removals.test(made) || made.isEquivalentTo(Operation.AddStripe.class)));
  }

  private static boolean givesOutASharedPart(JavaMember member) {
    JavaClass type =
        member instanceof JavaField field
            ? field.getRawType()
            : ((JavaCodeUnit) member).getRawReturnType();
    return Stream.of(
            TermContext.class,
            Term.class,
            StateReads.class,
            Proposer.class,
            TermTasks.class,
            FeatureGate.class,
            HeapGuard.class,
            ServerView.class,
            ServerRegistry.class,
            LeaseTable.class,
            ReplicaMap.class,
            Outbox.class,
            ChunkUpdates.class)
        .anyMatch(type::isEquivalentTo);
  }

  private static boolean readsACondition(JavaAccess<?> access) {
    String target = access.getTargetOwner().getSimpleName() + "." + access.getName();
    return switch (target) {
      case "ServerEntry.draining",
          "SlowServers.all",
          "MaintenanceTimers.leftNanos",
          "ServerStatus.<init>" ->
          true;
      case "Server.streamLost", "Server.isConnected", "Server.disksFailed" ->
          !access.getOriginOwner().equals(access.getTargetOwner());
      default -> false;
    };
  }

  private static long questionsOf(JavaCodeUnit method) {
    return Stream.concat(
            method.getMethodCallsFromSelf().stream(), method.getMethodReferencesFromSelf().stream())
        .map(JavaCodeUnitAccess::getTarget)
        .filter(target -> target.getOwner().isEquivalentTo(ServerStatus.class))
        .filter(target -> target.getRawReturnType().isEquivalentTo(boolean.class))
        .map(target -> target.getName())
        .distinct()
        .count();
  }

  private static boolean asksTheMachine(JavaCall<?> call) {
    String name = call.getTarget().getName();
    boolean system =
        call.getTargetOwner().isEquivalentTo(System.class)
            && name.matches("nanoTime|currentTimeMillis|getenv");
    boolean thread =
        call.getTargetOwner().isAssignableTo(Thread.class)
            && name.matches("<init>|start|sleep|ofVirtual|ofPlatform|startVirtualThread");
    boolean wallClock =
        call.getTargetOwner().isAssignableTo(TemporalAccessor.class) && name.equals("now");
    boolean chance =
        (call.getTargetOwner().isEquivalentTo(UUID.class) && name.equals("randomUUID"))
            || (call.getTargetOwner().isEquivalentTo(Math.class) && name.equals("random"));
    return system || thread || wallClock || chance;
  }
}
