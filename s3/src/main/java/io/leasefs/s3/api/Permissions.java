package io.leasefs.s3.api;

import io.leasefs.s3.access.Authorizer;
import io.leasefs.s3.access.Permit;
import io.leasefs.s3.policy.Action;
import io.leasefs.s3.policy.ConditionKey;
import io.leasefs.s3.protocol.S3Request;
import io.leasefs.s3.protocol.S3Response;
import io.leasefs.s3.store.Bucket;
import io.leasefs.s3.store.ObjectKey;
import io.leasefs.s3.store.ObjectStore;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Says what each operation needs from its bucket's policy and from file permissions. */
final class Permissions {
  private Permissions() {}

  /** Runs an operation with a store whose permissions it may use. Fails with AccessDenied. */
  static S3Response run(
      Operation operation,
      S3Request request,
      Authorizer access,
      Function<ObjectStore, S3Response> step) {
    access.addFacts(headerFacts(operation, request));
    if (operation == Operation.LIST_BUCKETS || operation == Operation.DELETE_OBJECTS) {
      // The first has no bucket, and the second authorizes each of its keys.
      return step.apply(access.caller().store());
    }
    Action action = operation.action(request);
    Bucket bucket = new Bucket(request.bucket());
    if (action.kind() != Action.Kind.OBJECT) {
      Permit permit = access.onBucket(action, bucket, listingFacts(action, request));
      return action == Action.LIST_BUCKET_MULTIPART_UPLOADS
          ? step.apply(permit.choose(store -> store.mayWrite(bucket)))
          : permit.attempt(step);
    }
    ObjectKey key = VersionOperations.key(request, access);
    if (action == Action.DELETE_OBJECT || action == Action.DELETE_OBJECT_VERSION) {
      if (access.namesOwnDirectory(action, key)) {
        return S3Response.noContent();
      }
    } else if (operation == Operation.PUT_OBJECT && access.isAboveOwnDirectory(key)) {
      // The operation checks that the request is empty, and stores nothing.
      return step.apply(access.caller().store());
    }
    Permit permit = action.onlyReads() ? toRead(action, key, access) : access.onObject(action, key);
    return switch (action) {
      case PUT_OBJECT, ABORT_MULTIPART_UPLOAD, LIST_MULTIPART_UPLOAD_PARTS ->
          step.apply(permit.choose(store -> store.mayCreate(key)));
      case PUT_OBJECT_TAGGING, PUT_OBJECT_VERSION_TAGGING, PUT_OBJECT_LEGAL_HOLD ->
          step.apply(permit.choose(store -> store.mayModify(key)));
      // Its body can be read only once, so the operation tries the identities itself.
      case PUT_OBJECT_RETENTION -> step.apply(permit.choose(_ -> true));
      default -> permit.attempt(step);
    };
  }

  /** Like {@link Authorizer#onObject}, but fails with NoSuchKey for the key's own directory. */
  static Permit toRead(Action action, ObjectKey key, Authorizer access) {
    if (access.namesOwnDirectory(action, key)) {
      throw access.view(key.bucket()).directory().isPresent()
          ? key.missing()
          : key.bucket().missing();
    }
    return access.onObject(action, key);
  }

  private static Map<ConditionKey, String> headerFacts(Operation operation, S3Request request) {
    Map<ConditionKey, String> facts = new EnumMap<>(ConditionKey.class);
    ConditionKey.BY_HEADER.forEach(
        (name, key) -> header(request, name).ifPresent(sent -> facts.put(key, sent)));
    facts.putAll(LockHeaders.facts(request));
    header(request, "if-match").ifPresent(sent -> facts.put(ConditionKey.IF_MATCH, sent));
    // Any other value would let a request replace an object under a policy that forbids that.
    header(request, "if-none-match")
        .filter("*"::equals)
        .ifPresent(sent -> facts.put(ConditionKey.IF_NONE_MATCH, sent));
    switch (operation) {
      case PUT_OBJECT, COPY_OBJECT, COMPLETE_MULTIPART_UPLOAD ->
          facts.put(ConditionKey.CREATES_OBJECT, "true");
      case CREATE_MULTIPART_UPLOAD, UPLOAD_PART, UPLOAD_PART_COPY ->
          facts.put(ConditionKey.CREATES_OBJECT, "false");
      default -> {}
    }
    if (operation == Operation.COPY_OBJECT || operation == Operation.UPLOAD_PART_COPY) {
      // The header has many spellings for one object.
      ObjectKey source = CopySource.withoutVersion(request);
      facts.put(ConditionKey.COPY_SOURCE, source.bucket().name() + "/" + source.text());
    }
    return facts;
  }

  /** An empty header asks for nothing, so it must not satisfy a policy that demands the header. */
  private static Optional<String> header(S3Request request, String name) {
    return request.header(name).filter(sent -> !sent.isEmpty());
  }

  static Map<ConditionKey, String> listingFacts(Action action, S3Request request) {
    Map<ConditionKey, String> facts = new EnumMap<>(ConditionKey.class);
    if (action.kind() == Action.Kind.LISTING) {
      facts.put(ConditionKey.PREFIX, request.text("prefix"));
      request.parameter("delimiter").ifPresent(sent -> facts.put(ConditionKey.DELIMITER, sent));
      request
          .parameter("max-keys")
          .filter(sent -> !sent.isEmpty())
          .ifPresent(sent -> facts.put(ConditionKey.MAX_KEYS, sent));
    }
    return facts;
  }
}
