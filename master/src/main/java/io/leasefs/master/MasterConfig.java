package io.leasefs.master;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.Copies;
import io.leasefs.common.config.DataSize;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.ratis.BackupSchedule;
import io.leasefs.master.log.ratis.RatisSettings;
import io.leasefs.master.state.ObjectLockApplier;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.ObjectLockLimits;
import io.leasefs.master.term.RepairDelays;
import io.leasefs.server.admin.ConsoleAccess;
import io.leasefs.server.config.Config;
import io.leasefs.server.config.ConfigKey;
import io.leasefs.server.start.ClusterFile;
import io.leasefs.server.start.ServerKeys;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The validated settings of a master. Immutable. */
record MasterConfig(
    ServerId self,
    LeaseTerms terms,
    long chunkBytes,
    int replication,
    long trashExpiryMillis,
    long quarantineNanos,
    RepairDelays repairDelays,
    Copies.Rate copyRate,
    Optional<BackupSchedule.Settings> backups,
    Optional<SortedMap<ServerId, ServerAddress>> peers) {
  static final ConfigKey<Long> ID =
      ConfigKey.number("id", "number of this master", 1, 99).withDefault("1");
  static final ConfigKey<ServerAddress> ADVERTISE_ADMIN =
      ConfigKey.address("advertise.admin", "address at which browsers reach --admin, if different")
          .optional();
  static final ConfigKey<ServerAddress> LISTEN = ServerKeys.listen(9800);
  static final ConfigKey<DataSize> CHUNK_SIZE =
      ConfigKey.size("chunk.size", "default chunk size, 1MiB to 1GiB").withDefault("64MiB");
  static final ConfigKey<Long> REPLICATION =
      ConfigKey.number("replication", "default number of replicas, 1 to 16", 1, 16)
          .withDefault("3");
  static final ConfigKey<Boolean> REPLICATION_GROW =
      ConfigKey.onOff(
          "replication.grow",
          "keep the default number of replicas for files that ask for only one");
  static final ConfigKey<Duration> TRASH_EXPIRY =
      ConfigKey.retention("trash.expiry", "how long deleted files stay in the trash")
          .withDefault("6h");
  static final ConfigKey<Duration> REPAIR_DELAY_CRASH =
      ConfigKey.duration(
              "repair.delay.crash",
              "how long repair waits after a chunkserver's session ends; 3 lease TTLs if unset")
          .optional();
  static final ConfigKey<Duration> REPAIR_DELAY_STOP =
      ConfigKey.duration(
              "repair.delay.stop", "how long repair waits after a chunkserver's clean stop")
          .withDefault(RepairDelays.DEFAULT_STOP.toMinutes() + "m");
  static final ConfigKey<Duration> QUARANTINE_EXPIRY =
      ConfigKey.retention("quarantine.expiry", "how long replicas of unknown chunks are kept")
          .withDefault("24h");
  static final ConfigKey<Duration> SNAPSHOT_MAX_LOCK =
      ConfigKey.retention(
              "snapshot.max-lock", "longest new lock on a snapshot or schedule; 0 allows none")
          .withDefault(ControlSettings.MAX_SNAPSHOT_LOCK.toDays() + "d");
  static final ConfigKey<List<String>> OBJECT_LOCK_USERS =
      ConfigKey.of(
              "object-lock.users",
              "users and @groups who may use object lock besides administrators, separated by commas",
              ObjectLockLimits::parseUsers)
          .optional();
  static final ConfigKey<Duration> OBJECT_LOCK_MAX =
      ConfigKey.retention(
              "object-lock.max",
              "longest new compliance retention of a version, up to 200 years; 0 allows none")
          .withDefault(ObjectLockLimits.DEFAULT.maxCompliance().toDays() + "d");
  static final ConfigKey<DataSize> COPY_RATE =
      ConfigKey.size("copy.rate", "bytes of background copies per second and chunkserver")
          .withDefault((Copies.Rate.DEFAULT.bytesPerSecond() >> 20) + "MiB");
  static final ConfigKey<Duration> TOKEN_TTL =
      ConfigKey.duration("token.ttl", "lifetime of chunk access tokens in secure mode, 1s to 24h")
          .withDefault("5m");

  static final ConfigKey<String> PEERS =
      ConfigKey.text("peers", "Raft addresses of all masters: 1=HOST:PORT,2=HOST:PORT").optional();

  static final ConfigKey<ServerAddress> LISTEN_RAFT =
      ConfigKey.address(
              "listen.raft", "where to bind the Raft port, if not at the address in peers")
          .optional();
  static final ConfigKey<Long> DIRECT_PORT =
      ConfigKey.number(
              "direct.port",
              "port on which busy clients bypass gRPC; 0 picks a free one",
              0,
              65_535)
          .withDefault("0");
  static final ConfigKey<Long> DIRECT_CONNECTIONS =
      ConfigKey.number(
              "direct.connections", "most connections on that port; 0 disables it", 0, 4_096)
          .withDefault("1024");
  static final ConfigKey<Duration> ELECTION_TIMEOUT =
      ConfigKey.duration(
              "election.timeout",
              "how long the leader may be silent before an election, 200ms to 10s"
                  + "; if unset, a third of the lease TTL, from 1s to 3s")
          .optional();
  static final ConfigKey<String> BACKUP_DIR =
      ConfigKey.pathText("backup.dir", "local directory for scheduled backups of the metadata")
          .optional();
  static final ConfigKey<Duration> BACKUP_INTERVAL =
      ConfigKey.retention("backup.interval", "time between scheduled backups, 1s to 365d")
          .withDefault("1h");
  static final ConfigKey<Long> BACKUP_KEEP =
      ConfigKey.number("backup.keep", "number of scheduled backups to keep, 1 to 1000", 1, 1000)
          .withDefault("24");
  static final ConfigKey<String> RESTORE =
      ConfigKey.text("restore", "backup file to load into an empty data directory").optional();
  static final ConfigKey<Long> RESTORE_MASTER =
      ConfigKey.number(
              "restore.master",
              "id of the master that restores a group, from --restore or else from its own log",
              1,
              99)
          .optional();
  static final ConfigKey<List<ServerAddress>> NEW_CLUSTER_ASK =
      ConfigKey.addresses(
              "new-cluster.ask",
              "admin addresses of chunkservers that must be new before a master begins a cluster")
          .optional();
  static final ConfigKey<Long> INITIAL_FEATURE_LEVEL =
      ConfigKey.number(
              "initial-feature-level",
              "feature level of a new cluster; 4 admits servers of release 0.7",
              FeatureLevel.OLDEST.number(),
              FeatureLevel.NEWEST.number())
          .withDefault(FeatureLevel.NEWEST.toString());

  /** All keys, in the order in which they are shown. */
  static List<ConfigKey<?>> keys() {
    return List.of(
        ID,
        ServerKeys.DATA,
        LISTEN,
        ServerKeys.LISTEN_EXTERNAL,
        ServerKeys.ADVERTISE,
        ServerKeys.ADVERTISE_EXTERNAL,
        ServerKeys.ADMIN,
        ADVERTISE_ADMIN,
        ConsoleAccess.KEY,
        ServerKeys.CLUSTER_ID,
        ClusterFile.KEY,
        NEW_CLUSTER_ASK,
        ServerKeys.LEASE_TTL,
        CHUNK_SIZE,
        REPLICATION,
        REPLICATION_GROW,
        TRASH_EXPIRY,
        QUARANTINE_EXPIRY,
        SNAPSHOT_MAX_LOCK,
        OBJECT_LOCK_USERS,
        OBJECT_LOCK_MAX,
        REPAIR_DELAY_CRASH,
        REPAIR_DELAY_STOP,
        COPY_RATE,
        TOKEN_TTL,
        PEERS,
        LISTEN_RAFT,
        DIRECT_PORT,
        DIRECT_CONNECTIONS,
        ELECTION_TIMEOUT,
        BACKUP_DIR,
        BACKUP_INTERVAL,
        BACKUP_KEEP,
        RESTORE,
        RESTORE_MASTER,
        INITIAL_FEATURE_LEVEL,
        ServerKeys.ALLOW_FAULTS,
        ServerKeys.FAULT_DRIFT,
        ServerKeys.FAULT_WALL);
  }

  /** Reads the settings and applies the checks that the individual keys do not. */
  static MasterConfig of(Config config) {
    long chunkBytes = config.get(CHUNK_SIZE).bytes();
    if (chunkBytes < ChunkSpec.MIN_CAPACITY || chunkBytes > ChunkSpec.MAX_CAPACITY) {
      throw invalid(
          "--chunk-size " + chunkBytes + " is not between 1 MiB and 1 GiB", "64MiB suits most");
    }
    long tokenMillis = config.get(TOKEN_TTL).toMillis();
    if (tokenMillis < 1000 || tokenMillis > Duration.ofHours(24).toMillis()) {
      throw invalid(
          "--token-ttl " + tokenMillis + "ms is not between 1s and 24h",
          "choose several times the lease TTL");
    }
    long electionMillis = electionTimeout(config).toMillis();
    if (electionMillis < 200 || electionMillis > 10_000) {
      throw invalid(
          "--election-timeout " + electionMillis + "ms is not between 200ms and 10s",
          "3s suits a busy machine");
    }
    if (config.get(OBJECT_LOCK_MAX).compareTo(ObjectLockApplier.MAX) > 0) {
      throw invalid("--object-lock-max is above 200 years", "choose at most 73200d");
    }
    checkGroupSettings(config);
    LeaseTerms terms = LeaseTerms.ofTtl(config.get(ServerKeys.LEASE_TTL).toNanos());
    return new MasterConfig(
        name(config.get(ID)),
        terms,
        chunkBytes,
        config.get(REPLICATION).intValue(),
        config.get(TRASH_EXPIRY).toMillis(),
        config.get(QUARANTINE_EXPIRY).toNanos(),
        new RepairDelays(
            config
                .find(REPAIR_DELAY_CRASH)
                .map(Duration::toNanos)
                .orElse(RepairDelays.defaults(terms).crashNanos()),
            config.get(REPAIR_DELAY_STOP).toNanos()),
        Copies.Rate.configured(config.get(COPY_RATE).bytes()),
        backups(config),
        config.find(PEERS).map(MasterConfig::peers));
  }

  private static void checkGroupSettings(Config config) {
    var peers = config.find(PEERS).map(MasterConfig::peers).orElseGet(TreeMap::new);
    Optional<Long> restorer = config.find(RESTORE_MASTER);
    if (config.find(RESTORE).isPresent() && peers.size() > 1 && restorer.isEmpty()) {
      throw invalid(
          "--restore cannot be combined with --peers unless --restore-master is set",
          "give all masters --restore-master with the id of the one that has the file");
    }
  }

  /** By default, a silent leader is replaced before the leases that it has granted expire. */
  static Duration electionTimeout(Config config) {
    long third = config.get(ServerKeys.LEASE_TTL).toMillis() / 3;
    long longest = RatisSettings.DEFAULT_ELECTION_TIMEOUT.toMillis();
    return config
        .find(ELECTION_TIMEOUT)
        .orElse(Duration.ofMillis(Math.clamp(third, 1000, longest)));
  }

  static ObjectLockLimits objectLocks(Config config) {
    return new ObjectLockLimits(
        config.find(OBJECT_LOCK_USERS).orElse(List.of()), config.get(OBJECT_LOCK_MAX));
  }

  private static Optional<BackupSchedule.Settings> backups(Config config) {
    Duration interval = config.get(BACKUP_INTERVAL);
    if (interval.toSeconds() < 1 || interval.compareTo(Duration.ofDays(365)) > 0) {
      throw invalid(
          "--backup-interval " + interval.toMillis() + "ms is not between 1s and 365d",
          "leave out --backup-dir to take no backups");
    }
    int keep = config.get(BACKUP_KEEP).intValue();
    return config
        .find(BACKUP_DIR)
        .map(directory -> new BackupSchedule.Settings(directory, interval, keep));
  }

  static ServerId name(long number) {
    return new ServerId("master" + number);
  }

  private static SortedMap<ServerId, ServerAddress> peers(String text) {
    SortedMap<ServerId, ServerAddress> peers = new TreeMap<>();
    for (String part : text.split(",", -1)) {
      int equals = part.indexOf('=');
      try {
        peers.put(
            name(Long.parseLong(part.substring(0, Math.max(0, equals)).strip())),
            ServerAddress.parse(part.substring(equals + 1).strip()));
      } catch (NumberFormatException e) {
        throw new LeaseFsException(
            ErrorCode.INVALID_ARGUMENT,
            "--peers: '" + part + "' is not NUMBER=HOST:PORT",
            "write --peers 1=HOST:PORT,2=HOST:PORT,3=HOST:PORT",
            e);
      }
    }
    if (peers.size() > 1
        && (new HashSet<>(peers.values()).size() != text.split(",", -1).length
            || peers.values().stream().anyMatch(address -> address.port() == 0))) {
      throw invalid(
          "--peers: each master needs its own number and address, with a port other than 0");
    }
    return peers;
  }
}
