package io.leasefs.server.security;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What all ports of one server share: the revoked names, open calls and audit log. Thread-safe. */
public final class AccessControl {

  /** A call in progress. */
  public interface OpenCall {
    /** Ends the call with this error. Any thread. */
    void abort(LeaseFsException reason);
  }

  private final int maxCalls;
  private final Map<String, Set<OpenCall>> open = new HashMap<>(); // guarded by this
  private final ClientCertificates clientCertificates = new ClientCertificates(this::isRevoked);
  private volatile @Nullable Set<String> revoked;
  private volatile Consumer<AuditEvent> auditLog = event -> {};

  /**
   * Rejects all calls until {@link #setRevoked} is called. {@code maxCalls} applies to each client
   * name.
   */
  public AccessControl(int maxCalls) {
    this.maxCalls = maxCalls;
  }

  /** The certificates that clients have presented to the gRPC and admin ports. */
  public ClientCertificates clientCertificates() {
    return clientCertificates;
  }

  /** Sets the audit log, which must not block. */
  public void auditTo(Consumer<AuditEvent> log) {
    auditLog = log;
  }

  public void audit(AuditEvent event) {
    auditLog.accept(event);
  }

  /** Fails with PERMISSION if the identity is revoked, and with STARTING while that is unknown. */
  public void check(Identity identity) {
    Set<String> names = revoked;
    if (names == null) {
      throw new LeaseFsException(
          ErrorCode.STARTING,
          "this server has not received the list of revoked identities yet",
          "check that it can reach a master");
    }
    if (names.contains(identity.name())) {
      throw revokedError(identity.name());
    }
  }

  /** Replaces the revoked names and ends their open calls. */
  public void setRevoked(Collection<String> names) {
    revoked = Set.copyOf(names);
    for (String name : names) {
      callsOf(name).forEach(call -> call.abort(revokedError(name)));
    }
  }

  /**
   * Registers a call until {@link #release}. Fails like {@link #check}, or with BUSY at the limit.
   */
  public synchronized void admit(Identity identity, OpenCall call) {
    check(identity);
    Set<OpenCall> calls = open.computeIfAbsent(identity.name(), name -> new HashSet<>());
    boolean client = identity.role() == Role.USER || identity.role() == Role.ADMIN;
    if (client && calls.size() >= maxCalls) {
      throw new LeaseFsException(
          ErrorCode.BUSY,
          identity
              + " has reached the limit of "
              + maxCalls
              + " open calls and streams on this server",
          "do less in parallel, or raise the server's limit.calls");
    }
    calls.add(call);
  }

  public synchronized void release(Identity identity, OpenCall call) {
    Set<OpenCall> calls = open.get(identity.name());
    if (calls != null && calls.remove(call) && calls.isEmpty()) {
      open.remove(identity.name());
    }
  }

  private boolean isRevoked(String name) {
    Set<String> names = revoked;
    return names != null && names.contains(name);
  }

  private synchronized List<OpenCall> callsOf(String name) {
    return List.copyOf(open.getOrDefault(name, Set.of()));
  }

  private static LeaseFsException revokedError(String name) {
    return new LeaseFsException(
        ErrorCode.PERMISSION, "the identity " + name + " has been revoked", "ask an administrator");
  }
}
