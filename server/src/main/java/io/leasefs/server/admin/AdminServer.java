package io.leasefs.server.admin;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.base.Splitter;
import com.google.common.collect.Maps;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.server.security.AccessControl;
import io.leasefs.server.threads.TimerThread;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.net.ssl.SSLParameters;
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
  private static final int MAX_CONNECTIONS = 256;
  private static final Pattern OWN_HOST =
      Pattern.compile("([A-Za-z0-9_-]+|[0-9.]+|\\[[0-9a-fA-F:.]+])(:\\d+)?");

  static {
    // The JDK server's limits can only be set as system properties, before its first use.
    setUnlessSet("jdk.httpserver.maxConnections", MAX_CONNECTIONS);
    setUnlessSet("sun.net.httpserver.nodelay", true);
  }

  /** What the port needs in secure mode. */
  public record Security(Tls tls, AccessControl access) {}

  /** Reads the body of an admitted request and answers it. */
  private interface Handler {
    AdminAnswer answer(HttpExchange exchange, Optional<Identity> caller) throws Exception;
  }

  private final TimerThread timers = new TimerThread("admin-deadlines");
  private final IoDeadlines deadlines = new IoDeadlines(timers);
  private final HttpServer server;
  private final ExecutorService requests;
  private final ServerAddress address;
  private final Optional<Tls> tls;
  private final Optional<HttpGuard> guard;
  private final Map<String, Audience> routes = new ConcurrentSkipListMap<>();
  private final List<String> allowedHosts = new CopyOnWriteArrayList<>();
  private final List<Runnable> beforeScrape = new CopyOnWriteArrayList<>();
  private volatile BooleanSupplier needsRestart = () -> false;
  private volatile AdminPage home;

  private AdminServer(
      HttpServer server,
      ExecutorService requests,
      ServerAddress address,
      Supplier<Health> health,
      Optional<Security> security) {
    this.home = request -> defaultHome(request, health.get());
    this.tls = security.map(Security::tls);
    this.guard = security.map(secure -> new HttpGuard(secure.access()));
    this.server = server;
    this.requests = requests;
    this.address = address;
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
    HttpServer server;
    try {
      InetSocketAddress at = new InetSocketAddress(listen.host(), listen.port());
      server = security.isEmpty() ? HttpServer.create(at, 0) : https(at, security.get().tls());
    } catch (IOException | RuntimeException e) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          listen + ": the admin port cannot be opened: " + e.getMessage(),
          "choose a free address of this host with --admin, or port 0 for any",
          e);
    }
    // Use platform threads. On virtual threads, JDK 25's BufferedWriter starts small and copies its
    // buffer on each write, which turns an 8 KB response into 20 MB of garbage. The connection
    // limit also bounds the number of threads.
    ExecutorService requests =
        Executors.newThreadPerTaskExecutor(
            Thread.ofPlatform().daemon().name("admin-", 0).factory());
    AdminServer admin =
        new AdminServer(
            server,
            requests,
            new ServerAddress(listen.host(), server.getAddress().getPort()),
            health,
            security);
    admin.add("/live", Audience.ANYONE, _ -> admin.liveness());
    admin.add(
        "/health", Audience.ANYONE, request -> answer(admin.visibleTo(request, health.get())));
    admin.add(
        "/routes",
        Audience.ADMIN,
        _ -> AdminAnswer.json(Maps.transformValues(admin.routes, Audience::name)));
    admin.add("/metrics", Audience.AUTHENTICATED, request -> admin.scrape(metrics));
    admin.add("/", Audience.ANYONE, request -> admin.home.answer(request));
    admin.allowHosts(List.of(listen.host()));
    server.setExecutor(exchange -> requests.execute(() -> admin.deadlines.serve(exchange)));
    server.start();
    return admin;
  }

  private static AdminAnswer defaultHome(AdminRequest request, Health health) {
    return health.equals(Health.STARTING)
        ? AdminAnswer.text(503, "this server is starting\n")
        : AdminAnswer.text(
            request.path().equals("/") ? 200 : 404,
            "LeaseFS serves /live, /health and /metrics here\n");
  }

  private static HttpsServer https(InetSocketAddress at, Tls tls) throws IOException {
    HttpsServer server = HttpsServer.create(at, 0);
    server.setHttpsConfigurator(
        new HttpsConfigurator(tls.jdkContext()) {
          @Override
          public void configure(HttpsParameters connection) {
            SSLParameters parameters = getSSLContext().getDefaultSSLParameters();
            parameters.setProtocols(new String[] {Tls.PROTOCOL});
            parameters.setWantClientAuth(true);
            connection.setSSLParameters(parameters);
          }
        });
    return server;
  }

  /** Present if this port serves HTTPS. */
  public Optional<Tls> tls() {
    return tls;
  }

  /** Whether only this host can connect. */
  boolean isLoopback() {
    return server.getAddress().getAddress().isLoopbackAddress();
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

  /** Adds a page that is refused to all callers in secure mode. */
  public void add(String path, AdminPage page) {
    add(path, Audience.NOBODY, page);
  }

  /** Like {@link #add(String, Audience, AdminPage)}, for a page that streams its request. */
  public void addUpload(String path, Audience audience, UploadPage page) {
    handle(
        path,
        audience,
        (exchange, caller) -> {
          deadlines.clear();
          return page.answer(
              request(exchange, "", caller), deadlines.guard(exchange.getRequestBody()));
        });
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

  private void route(String path, Audience audience, Function<HttpExchange, AdminPage> page) {
    handle(
        path,
        audience,
        (exchange, caller) -> {
          byte[] body = exchange.getRequestBody().readNBytes(MAX_BODY_BYTES + 1);
          if (body.length > MAX_BODY_BYTES) {
            return AdminAnswer.text(413, "the body is over 1 MiB\n");
          }
          deadlines.clear();
          return page.apply(exchange)
              .answer(request(exchange, new String(body, StandardCharsets.UTF_8), caller));
        });
  }

  private void handle(String path, Audience audience, Handler handler) {
    server.createContext(path, exchange -> serve(exchange, audience, handler));
    routes.put(path, audience);
  }

  private static AdminRequest request(
      HttpExchange exchange, String body, Optional<Identity> caller) {
    return new AdminRequest(
        exchange.getRequestMethod(),
        exchange.getRequestURI().getPath(),
        query(exchange.getRequestURI().getRawQuery()),
        body,
        caller);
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

  /** Stops listening and waits at most a second for requests in progress. */
  @Override
  public void close() {
    server.stop(1);
    requests.shutdownNow();
    timers.close();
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

  private void serve(HttpExchange exchange, Audience audience, Handler handler) throws IOException {
    try (exchange) {
      AdminAnswer answer =
          guard.isPresent()
              ? guard.get().serve(exchange, audience, caller -> answer(exchange, handler, caller))
              : answer(exchange, handler, Optional.empty());
      deadlines.set(IoDeadlines.BLOCK_NANOS);
      Responses.send(exchange, answer, deadlines);
    }
  }

  private AdminAnswer answer(HttpExchange exchange, Handler handler, Optional<Identity> caller) {
    String path = exchange.getRequestURI().getPath();
    try {
      String host = exchange.getRequestHeaders().getFirst("Host");
      if (host != null && !isAllowed(host)) {
        return AdminAnswer.text(403, "unknown host name: allow it with --admin-hosts\n");
      }
      if (isCrossSite(exchange, host)) {
        return AdminAnswer.text(403, "requests from other web sites are refused\n");
      }
      return handler.answer(exchange, caller);
    } catch (IllegalArgumentException | LeaseFsException e) {
      return AdminAnswer.text(400, e.getMessage() + "\n");
    } catch (Exception e) {
      logger.warn("admin page failed path={}", path, e);
      return AdminAnswer.text(500, "failed: " + e + "\n");
    }
  }

  /**
   * Other sites may link to a page, but may not read it or send a request that changes anything.
   */
  private static boolean isCrossSite(HttpExchange exchange, @Nullable String host) {
    String origin = exchange.getRequestHeaders().getFirst("Origin");
    if (origin != null && !origin.equals("http://" + host) && !origin.equals("https://" + host)) {
      return true;
    }
    String site = exchange.getRequestHeaders().getFirst("Sec-Fetch-Site");
    String mode = exchange.getRequestHeaders().getFirst("Sec-Fetch-Mode");
    boolean link =
        exchange.getRequestMethod().equals("GET") && (mode == null || mode.equals("navigate"));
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

  private static Map<String, String> query(@Nullable String raw) {
    Map<String, String> query = new LinkedHashMap<>();
    if (raw != null && !raw.isEmpty()) {
      for (String part : raw.split("&", -1)) {
        int equals = part.indexOf('=');
        String name = equals < 0 ? part : part.substring(0, equals);
        String value = equals < 0 ? "" : part.substring(equals + 1);
        query.put(decode(name), decode(value));
      }
    }
    return query;
  }

  private static String decode(String text) {
    return URLDecoder.decode(text, StandardCharsets.UTF_8);
  }

  private static void setUnlessSet(String property, Object value) {
    if (System.getProperty(property) == null) {
      System.setProperty(property, value.toString());
    }
  }
}
