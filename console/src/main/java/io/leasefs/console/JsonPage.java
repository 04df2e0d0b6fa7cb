package io.leasefs.console;

import com.google.common.base.Suppliers;
import com.google.gson.Gson;
import com.google.gson.JsonPrimitive;
import com.google.gson.JsonSerializer;
import io.leasefs.client.blocking.IoExceptions;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.json.JsonText;
import io.leasefs.server.admin.AdminAnswer;
import io.leasefs.server.admin.AdminPage;
import io.leasefs.server.admin.AdminRequest;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Answers one HTTP method with the handler's result as JSON. {@code web/types.d.ts} has the shapes.
 */
record JsonPage(String method, Function<AdminRequest, Object> handler) implements AdminPage {
  private static final Supplier<Gson> GSON = Suppliers.memoize(JsonPage::gson);

  @Override
  public AdminAnswer answer(AdminRequest request) {
    return checked(
        method,
        request,
        () -> new AdminAnswer(200, "application/json", GSON.get().toJson(handler.apply(request))));
  }

  /** Runs a page if the request has this method, and turns its failure into an HTTP status. */
  static AdminAnswer checked(String method, AdminRequest request, Supplier<AdminAnswer> page) {
    if (!request.method().equals(method)) {
      return AdminAnswer.text(405, request.path() + " needs " + method + "\n");
    }
    try {
      return page.get();
    } catch (LeaseFsException e) {
      int status =
          switch (e.code()) {
            case NOT_FOUND -> 404;
            case PERMISSION -> 403;
            case ALREADY_EXISTS -> 409;
            case BUSY, NOT_LEADER, STARTING, OUTCOME_UNKNOWN, LOG_SHORT, TIMED_OUT, UNREACHABLE ->
                503;
            case NO_SPACE -> 507;
            case INTERNAL, CORRUPT -> 500;
            default -> 400;
          };
      return AdminAnswer.text(status, IoExceptions.describe(e) + "\n");
    }
  }

  private static Gson gson() {
    // JavaScript would round a larger number, such as a fencing token.
    JsonSerializer<Long> exact =
        (value, _, _) ->
            value < (1L << 53) ? new JsonPrimitive(value) : new JsonPrimitive(value.toString());
    return MessageJsonCodec.addTo(JsonText.builder())
        .registerTypeAdapter(Long.class, exact)
        .create();
  }
}
