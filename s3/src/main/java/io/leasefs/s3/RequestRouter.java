package io.leasefs.s3;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.s3.access.Account;
import io.leasefs.s3.access.Authorizer;
import io.leasefs.s3.access.BucketView;
import io.leasefs.s3.access.ClusterErrors;
import io.leasefs.s3.api.Encryption;
import io.leasefs.s3.api.FormUpload;
import io.leasefs.s3.api.NotificationOperations;
import io.leasefs.s3.api.Operation;
import io.leasefs.s3.api.S3Call;
import io.leasefs.s3.auth.Authenticator;
import io.leasefs.s3.auth.SignatureKind;
import io.leasefs.s3.events.NotificationLoop;
import io.leasefs.s3.form.UploadForm;
import io.leasefs.s3.policy.ConditionKey;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.settings.CorsRules;
import io.leasefs.s3.store.Bucket;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Authenticates one request, and runs it as a preflight, a form or an ordinary operation. */
final class RequestRouter {
  /** What all requests share. */
  record Services(
      GatewayConfig config,
      AccountTable accounts,
      BucketHosts hosts,
      Runnable onLifecycleChange,
      NotificationLoop notifications,
      Semaphore listeners,
      BooleanSupplier stopping) {}

  private final Services services;
  private final Accounts accounts;
  private final Encryption encryption;
  private final HttpExchange exchange;
  private String label = "Unknown";
  private @Nullable S3Request request;
  private @Nullable Authorizer access;

  RequestRouter(Services services, HttpExchange exchange) {
    this.services = services;
    this.accounts = services.accounts().current();
    this.encryption = new Encryption(services.config().encryptedDisks());
    this.exchange = exchange;
  }

  /** The operation's name, once the request has been authenticated. */
  String label() {
    return label;
  }

  /** Translates a failure of the cluster into what this request's caller may be told. */
  S3Exception translate(LeaseFsException failure) {
    return ClusterErrors.translate(failure, Optional.ofNullable(access));
  }

  S3Response run() {
    S3Request parsed = exchange.parse(services.hosts().bucketOf(exchange.host()));
    if (parsed.method().equals("OPTIONS")) {
      CorsRules.checkPreflight(parsed);
      CorsRules rules = rulesOf(parsed, authorizer(parsed, Optional.empty()));
      label = "Preflight";
      return rules.preflight(parsed);
    }
    request = parsed;
    return isForm(parsed) ? runForm(parsed) : runOperation(parsed);
  }

  private static boolean isForm(S3Request request) {
    return request.method().equals("POST")
        && request.query().isEmpty()
        && request.key().isEmpty()
        && !request.bucket().isEmpty();
  }

  private S3Response runForm(S3Request post) {
    UploadForm form =
        exchange.readUnauthenticated(
            body -> UploadForm.read(post.header("content-type").orElse(""), body));
    FormUpload upload = new FormUpload(post, form, accounts.authenticator(), Instant.now());
    Authorizer admitted =
        admit(
            post,
            upload.accessKey(),
            SignatureKind.ofForm(form.fields()),
            Authenticator.timeOfForm(form.fields()));
    label = "PostObject";
    return upload.execute(
        admitted,
        encryption,
        notifications(post, Instant.now()),
        exchange.origin() + post.rawPath());
  }

  private S3Response runOperation(S3Request signed) {
    Instant arrival = Instant.now();
    Authenticator.Result caller = accounts.authenticator().authenticate(signed, arrival);
    Authorizer admitted =
        admit(signed, caller.accessKey(), SignatureKind.of(signed), caller.signed());
    S3Request merged = signed.withQueryHeaders();
    Operation operation = Operation.of(merged, admitted.isAnonymous());
    label = operation.label();
    S3Response response =
        S3Call.execute(
            operation,
            merged,
            caller.payload(),
            admitted,
            encryption,
            notifications(signed, arrival),
            exchange.origin());
    if (operation == Operation.PUT_BUCKET_LIFECYCLE_CONFIGURATION) {
      services.onLifecycleChange().run();
    }
    return response;
  }

  private NotificationOperations notifications(S3Request signed, Instant arrival) {
    return new NotificationOperations(
        services.notifications().names(),
        services.notifications()::wakeUp,
        services.listeners(),
        () -> new RequestRouter(services, exchange).readmit(signed, arrival));
  }

  /** Admits a request that is still running again, with the keys as they are now. */
  private Authorizer readmit(S3Request signed, Instant arrival) {
    if (services.stopping().getAsBoolean()) {
      throw S3Error.SERVICE_UNAVAILABLE.exception("The gateway is stopping.");
    }
    Authenticator.Result caller = accounts.authenticator().authenticate(signed, arrival);
    return admit(signed, caller.accessKey(), SignatureKind.of(signed), caller.signed());
  }

  private Authorizer admit(
      S3Request parsed, Optional<String> accessKey, SignatureKind signature, Instant signedAt) {
    if (accessKey.isEmpty() && !services.config().allowAnonymous()) {
      throw S3Error.ACCESS_DENIED.exception(
          "The request is not signed. Configure an access key and a secret key."
              + " Public access needs a gateway with --allow-anonymous.");
    }
    Optional<Account> account = accessKey.map(accounts::account);
    LeaseFs client = account.map(one -> one.user().client()).orElse(accounts.ownClient());
    exchange.activity().admitted(client, accessKey.orElse(""), parsed);
    Authorizer admitted = authorizer(parsed, account);
    if (accessKey.isPresent()) {
      admitted.addFacts(
          Map.of(
              ConditionKey.AUTH_TYPE,
              signature.place(),
              ConditionKey.SIGNATURE_VERSION,
              signature.version(),
              ConditionKey.SIGNATURE_AGE,
              Long.toString(System.currentTimeMillis() - signedAt.toEpochMilli())));
    }
    access = admitted;
    return admitted;
  }

  private Authorizer authorizer(S3Request parsed, Optional<Account> caller) {
    Map<ConditionKey, String> facts = new EnumMap<>(ConditionKey.class);
    TrustedProxies proxies = services.config().proxies();
    String peer = exchange.peerAddress();
    facts.put(ConditionKey.SOURCE_IP, proxies.clientAddress(peer, parsed));
    facts.put(
        ConditionKey.SECURE_TRANSPORT,
        Boolean.toString(proxies.isSecure(peer, exchange.isSecure(), parsed)));
    String now = Long.toString(Instant.now().getEpochSecond());
    facts.put(ConditionKey.CURRENT_TIME, now);
    facts.put(ConditionKey.EPOCH_TIME, now);
    parsed.header("referer").ifPresent(value -> facts.put(ConditionKey.REFERER, value));
    parsed.header("user-agent").ifPresent(value -> facts.put(ConditionKey.USER_AGENT, value));
    Authorizer authorizer = new Authorizer(accounts.settings(), caller, facts);
    services
        .hosts()
        .checkUnambiguous(
            exchange.host(), bucket -> authorizer.view(bucket).directory().isPresent());
    return authorizer;
  }

  /** Lets a page of an allowed origin read an answer, also if it is an error. Never fails. */
  S3Response withCors(S3Response response) {
    if (request == null) {
      return response;
    }
    try {
      if (access != null) {
        Optional<BucketView> seen = access.seen(request.bucket());
        if (seen.isPresent()) {
          return seen.get().settings().cors().apply(request, response);
        }
      }
      // After an outage, another lookup would wait for the same timeout.
      return request.header("origin").isEmpty() || response.status() == 503
          ? response
          : rulesOf(request, authorizer(request, Optional.empty())).apply(request, response);
    } catch (S3Exception | LeaseFsException noRules) {
      return response;
    }
  }

  private static CorsRules rulesOf(S3Request request, Authorizer authorizer) {
    return request.bucket().isEmpty()
        ? CorsRules.NONE
        : authorizer.view(new Bucket(request.bucket())).settings().cors();
  }
}
