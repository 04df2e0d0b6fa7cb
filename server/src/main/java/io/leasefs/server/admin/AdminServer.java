package io.leasefs.server.admin;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.base.Splitter;
import com.google.common.collect.Maps;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.server.http.JettyServer;
import io.leasefs.server.security.AccessControl;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves {@code /live} (200 unless only a restart can help), {@code /health} (200 or 503 with one
 * line of JSON), {@code /metrics} (Prometheus text) and pages that other components add. With TLS,
 * each route admits only its {@link Audience}. Without, there is no authentication. A web page must
 * not reach it through a browser on this host, so requests that carry a foreign Origin, or a Host
 * name with a dot that is neither an address nor {@linkplain #allowHosts allowed}, are refused.
 */
public final class AdminServer implements AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(AdminServer.class);
  private static final int MAX_BODY_BYTES = 1 << 20;
  private static final Pattern OWN_HOST =
      Pattern.compile("([A-Za-z0-9_-]+|[0-9.]+|\\[[0-9a-fA-F:.]+])(:\\d+)?");

  /** What the port needs in secure mode. */
  public record Security(Tls tls, AccessControl access) {}

  /** Reads the body of an admitted request and answers it. */
  private interface Responder {
    AdminAnswer answer(AdminExchange exchange, Optional<Identity> caller) throws Exception;
  }

  private record Route(Audience audience, Responder responder) {}

  private final JettyServer server;
  private final ServerAddress address;
  private final Optional<Tls> tls;
  private final Optional<HttpGuard> guard;
  private final NavigableMap<String, Route> routes = new ConcurrentSkipListMap<>();
  private final List<String> allowedHosts = new CopyOnWriteArrayList<>();
  private final List<Runnable> beforeScrape = new CopyOnWriteArrayList<>();
  private volatile BooleanSupplier needsRestart = () -> false;
  private volatile AdminPage home;

  AdminServer(
      ServerAddress listen,
      Supplier<Health> health,
      PrometheusMeterRegistry metrics,
      Optional<Security> security,
      ClientDeadline.Limits deadlines) {
    home = request -> defaultHome(request, health.get());
    tls = security.map(Security::tls);
    guard = security.map(secure -> new HttpGuard(secure.access()));
    add("/live", Audience.ANYONE, _ -> liveness());
    add("/health", Audience.ANYONE, request -> answer(visibleTo(request, health.get())));
    add(
        "/routes",
        Audience.ADMIN,
        _ -> AdminAnswer.json(Maps.transformValues(routes, route -> route.audience().name())));
    add("/metrics", Audience.AUTHENTICATED, _ -> scrape(metrics));
    add("/", Audience.ANYONE, request -> home.answer(request));
    allowHosts(List.of(listen.host()));
    server = AdminPort.create(tls, deadlines);
    address = server.start(listen, "admin", "--admin", new Router(), AdminPort::refuse);
  }

  /**
   * Starts the server.
   *
   * @param listen port 0 lets the kernel choose
   * @param health called for each request to /health, on any thread
   * @throws LeaseFsException if the port is in use or the host is not an address of this machine
   */
  public static AdminServer start(
      ServerAddress listen, Supplier<Health> health, PrometheusMeterRegistry metrics) {
    return start(listen, health, metrics, Optional.empty());
  }

  /** With {@code security}, serves HTTPS and verifies the certificates of clients that have one. */
  public static AdminServer start(
      ServerAddress listen,
      Supplier<Health> health,
      PrometheusMeterRegistry metrics,
      Optional<Security> security) {
    return new AdminServer(listen, health, metrics, security, ClientDeadline.Limits.DEFAULT);
  }

  private static AdminAnswer defaultHome(AdminRequest request, Health health) {
    return health.equals(Health.STARTING)
        ? AdminAnswer.text(503, "this server is starting\n")
        : AdminAnswer.text(
            request.path().equals("/") ? 200 : 404,
            "LeaseFS serves /live, /health and /metrics here\n");
  }

  /** Present if this port serves HTTPS. */
  public Optional<Tls> tls() {
    return tls;
  }

  /** Whether only this host can connect. */
  boolean isLoopback() {
    return server.isLoopback();
  }

  /** Also answers requests for these DNS names; a leading {@code *} matches any prefix. */
  public void allowHosts(List<String> names) {
    names.forEach(name -> allowedHosts.add(name.toLowerCase(Locale.ROOT)));
  }

  /** Reads a comma-separated list for {@link #allowHosts}. */
  public static List<String> parseHosts(String text) {
    List<String> names = Splitter.on(',').trimResults().omitEmptyStrings().splitToList(text);
    for (String name : names) {
      if (!name.matches("\\*|(\\*\\.)?[\\w.-]+")) {
        throw invalid(
            "not a host name: '" + name + "'",
            "write names without a port, such as master.example.org or *.example.org");
      }
    }
    return names;
  }

  /** The bound address, including a port chosen by the kernel. */
  public ServerAddress address() {
    return address;
  }

  /**
   * Adds a page, for this path and everything below it that has no page of its own.
   *
   * @throws IllegalArgumentException if the path already has a page
   */
  public void add(String path, Audience audience, AdminPage page) {
    route(path, audience, _ -> page);
  }

  /** Like {@link #add(String, Audience, AdminPage)}, for a page that streams its request. */
  public void addUpload(String path, Audience audience, UploadPage page) {
    handle(
        path,
        audience,
        (exchange, caller) -> page.answer(exchange.toRequest("", caller), exchange.streamBody()));
  }

  /** In secure mode, adds the routes by which a user or admin logs a browser in and out. */
  public void enableLogin() {
    guard.ifPresent(secure -> {
      route("/auth/code", Audience.CLIENT, exchange -> post(_ -> secure.newCode(exchange)));
      route(
          "/auth/login",
          Audience.ANYONE,
          exchange -> post(request -> secure.logIn(exchange, request.body())));
      route("/auth/logout", Audience.ANYONE, exchange -> post(_ -> secure.logOut(exchange)));
    });
  }

  private static AdminPage post(AdminPage page) {
    return request ->
        request.method().equals("POST")
            ? page.answer(request)
            : AdminAnswer.text(405, request.path() + " needs POST\n");
  }

  private void route(String path, Audience audience, Function<AdminExchange, AdminPage> page) {
    handle(
        path,
        audience,
        (exchange, caller) -> {
          byte[] body = exchange.readBody(MAX_BODY_BYTES + 1);
          if (body.length > MAX_BODY_BYTES) {
            return AdminAnswer.text(413, "the body is over 1 MiB\n");
          }
          return page.apply(exchange)
              .answer(exchange.toRequest(new String(body, StandardCharsets.UTF_8), caller));
        });
  }

  private void handle(String path, Audience audience, Responder responder) {
    if (routes.putIfAbsent(path, new Route(audience, responder)) != null) {
      throw new IllegalArgumentException(path + " already has a page");
    }
  }

  private Health visibleTo(AdminRequest request, Health health) {
    if (guard.isEmpty() || request.caller().isPresent()) {
      return health;
    }
    // A chunkserver without a master knows no revocations, so even masters are anonymous to it.
    Map<String, Object> facts = new LinkedHashMap<>(health.facts());
    facts.keySet().removeIf(key -> health.serving() || !key.equals(UsedChunkServers.JOINED));
    return new Health(health.serving(), health.state(), facts);
  }

  /** Replaces the page for all paths that have none of their own. Anyone may call it. */
  public void setHome(AdminPage page) {
    home = page;
  }

  /** Runs a task before each scrape of the metrics. Scrapes do not overlap. */
  public void beforeScrape(Runnable refresh) {
    beforeScrape.add(refresh);
  }

  private synchronized AdminAnswer scrape(PrometheusMeterRegistry metrics) {
    beforeScrape.forEach(Runnable::run);
    return new AdminAnswer(200, "text/plain; version=0.0.4; charset=utf-8", metrics.scrape());
  }

  /** Stops listening and waits a second for requests in progress. */
  @Override
  public void close() {
    server.close();
  }

  /** Makes {@code /live} fail while the condition holds. The condition must not block. */
  public void failLivenessWhen(BooleanSupplier condition) {
    needsRestart = condition;
  }

  private AdminAnswer liveness() {
    boolean live = !needsRestart.getAsBoolean();
    return new AdminAnswer(live ? 200 : 503, "application/json", "{\"live\":" + live + "}\n");
  }

  private static AdminAnswer answer(Health health) {
    return new AdminAnswer(
        health.serving() ? 200 : 503, "application/json", health.toJson() + "\n");
  }

  /** Gives each request to the route with the longest path that its own begins with. */
  private final class Router extends Handler.Abstract {
    @Override
    public boolean handle(Request request, Response response, Callback callback) {
      ClientDeadline.of(request.getConnectionMetaData()).cancel();
      String path = String.valueOf(request.getHttpURI().getDecodedPath());
      String route =
          routes.descendingKeySet().stream().filter(path::startsWith).findFirst().orElse("/");
      try {
        serve(new AdminExchange(request, response, route));
        callback.succeeded();
      } catch (IOException e) {
        callback.failed(new EofException(e)); // Jetty closes the connection, and does not log it.
      }
      return true;
    }
  }

  private void serve(AdminExchange exchange) throws IOException {
    Route route = Objects.requireNonNull(routes.get(exchange.route()));
    Function<Optional<Identity>, AdminAnswer> page =
        caller -> answer(exchange, route.responder(), caller);
    exchange.send(
        guard.isPresent()
            ? guard.get().serve(exchange, route.audience(), page)
            : page.apply(Optional.empty()));
  }

  private AdminAnswer answer(
      AdminExchange exchange, Responder responder, Optional<Identity> caller) {
    try {
      String host = exchange.header("Host");
      if (host != null && !isAllowed(host)) {
        return AdminAnswer.text(403, "unknown host name: allow it with --admin-hosts\n");
      }
      if (isCrossSite(exchange, host)) {
        return AdminAnswer.text(403, "requests from other web sites are refused\n");
      }
      return responder.answer(exchange, caller);
    } catch (IllegalArgumentException | LeaseFsException e) {
      return AdminAnswer.text(400, e.getMessage() + "\n");
    } catch (Exception e) {
      logger.warn("admin page failed path={}", exchange.path(), e);
      return AdminAnswer.text(500, "failed: " + e + "\n");
    }
  }

  /**
   * Other sites may link to a page, but may not read it or send a request that changes anything.
   */
  private static boolean isCrossSite(AdminExchange exchange, @Nullable String host) {
    String origin = exchange.header("Origin");
    if (origin != null && !origin.equals("http://" + host) && !origin.equals("https://" + host)) {
      return true;
    }
    String site = exchange.header("Sec-Fetch-Site");
    String mode = exchange.header("Sec-Fetch-Mode");
    boolean link = exchange.method().equals("GET") && (mode == null || mode.equals("navigate"));
    return site != null && !site.equals("same-origin") && !link;
  }

  private boolean isAllowed(String host) {
    String name = host.replaceFirst("\\.?(:\\d+)?$", "").toLowerCase(Locale.ROOT);
    return OWN_HOST.matcher(host).matches()
        || allowedHosts.stream()
            .anyMatch(allowed ->
                allowed.startsWith("*")
                    ? name.endsWith(allowed.substring(1))
                    : name.equals(allowed));
  }
}
