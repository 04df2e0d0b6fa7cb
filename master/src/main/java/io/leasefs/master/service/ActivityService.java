package io.leasefs.master.service;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.codec.ActivityCodec;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.activity.ActivitySurvey;
import io.leasefs.master.clients.ClientListing;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.proto.v1.GetActivityRequest;
import io.leasefs.proto.v1.GetActivityResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/** Answers {@code leasefs top}, in background steps of the control loop. Thread-safe. */
final class ActivityService {
  /** Surveys that need more than one step keep their tables meanwhile. */
  private static final int MAX_LONG_SURVEYS = 16;

  private final ControlLoop loop;
  private final Semaphore longSurveys = new Semaphore(MAX_LONG_SURVEYS);

  ActivityService(ControlLoop loop) {
    this.loop = loop;
  }

  CompletableFuture<GetActivityResponse> sample(GetActivityRequest query) {
    var _ = ActivityCodec.toModel(query.getOrder()); // Refuses an unknown order.
    Optional<Identity> caller = Caller.current();
    return loop.later((leader, reply) -> {
      ActivitySurvey survey =
          new ActivitySurvey(leader.activity, query, caller, client -> accountOf(leader, client));
      survey.step(leader.clock.nanos());
      if (!survey.isDone()) {
        if (!longSurveys.tryAcquire()) {
          throw new LeaseFsException(
              ErrorCode.BUSY, "too many callers are asking for the activity", "try again");
        }
        var _ = reply.whenComplete((_, _) -> longSurveys.release());
      }
      proceed(leader, survey, caller, reply);
    });
  }

  private static String accountOf(LeaderState leader, ClientKey client) {
    return leader
        .clients
        .find(client, leader.clock.nanos())
        .map(entry -> entry.description().user())
        .orElse("");
  }

  private static void proceed(
      LeaderState leader,
      ActivitySurvey survey,
      Optional<Identity> caller,
      CompletableFuture<GetActivityResponse> reply) {
    if (survey.isDone()) {
      reply.complete(leader.metadata.read(view -> finish(leader, view, survey, caller)));
      return;
    }
    leader.tasks.background(
        reply,
        () -> {
          survey.step(leader.clock.nanos());
          proceed(leader, survey, caller, reply);
        });
  }

  private static GetActivityResponse finish(
      LeaderState leader, StateView view, ActivitySurvey survey, Optional<Identity> caller) {
    FileAccess access = view.access(caller);
    ClientListing clients = leader.clientListing(view, caller);
    return survey.finish(directory -> mayList(access, directory), clients::status);
  }

  private static boolean mayList(FileAccess access, FilePath directory) {
    try {
      access.checkList(directory);
      return true;
    } catch (LeaseFsException denied) {
      return false;
    }
  }
}
