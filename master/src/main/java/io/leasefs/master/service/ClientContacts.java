package io.leasefs.master.service;

import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.CallerAddress;
import io.leasefs.common.security.Identity;
import io.leasefs.master.clients.ClientRegistry;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.proto.v1.AnnounceRequest;
import java.util.concurrent.CompletableFuture;

/**
 * Passes the clients' signs of life to the leader's {@link ClientRegistry}. Call it on the thread
 * that received the request, where the caller is known.
 */
final class ClientContacts {
  private final ControlLoop loop;

  ClientContacts(ControlLoop loop) {
    this.loop = loop;
  }

  void greeted(ClientId client, ClientDescription description) {
    if (isLeader()) {
      loop.clients().greeted(ClientKey.of(client), description, origin(), loop.nanos());
    }
  }

  CompletableFuture<Long> announced(AnnounceRequest announcement) {
    return isLeader()
        ? CompletableFuture.completedFuture(
            loop.clients().announced(announcement, origin(), loop.nanos()))
        : CompletableFuture.failedFuture(loop.notServing());
  }

  void renewed(ClientKey client, long intervalNanos) {
    if (isLeader()) {
      loop.clients().renewed(client, origin(), intervalNanos, loop.nanos());
    }
  }

  void named(ClientId client, String sessionName) {
    if (isLeader()) {
      loop.clients().named(ClientKey.of(client), sessionName, origin(), loop.nanos());
    }
  }

  boolean lacksName(ClientId client) {
    return loop.clients()
        .find(ClientKey.of(client), loop.nanos())
        .filter(entry -> entry.sessionName().isEmpty())
        .isPresent();
  }

  /** Returns false if this master does not lead, and so has no use for the report. */
  boolean reported(ClientId client, ActivityReport report) {
    boolean leads = isLeader();
    if (leads) {
      loop.activity().report(Caller.current().map(Identity::name).orElse(""), client, report);
    }
    return leads;
  }

  private boolean isLeader() {
    return loop.role().leading() && loop.role().ready();
  }

  private static ClientRegistry.Origin origin() {
    return new ClientRegistry.Origin(
        Caller.current().map(Identity::name).orElse(""), CallerAddress.current());
  }
}
