package io.leasefs.server.rpc.auth;

import com.google.common.base.Ascii;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.codec.Methods;
import io.leasefs.common.rpc.codec.StatusMapper;
import io.leasefs.common.security.Identity;
import io.leasefs.proto.v1.CacheReleaseProto;
import io.leasefs.proto.v1.CacheWriteFilesRequest;
import io.leasefs.proto.v1.CacheWriteFilesResponse;
import io.leasefs.proto.v1.FileBatchProto;
import io.leasefs.proto.v1.FileStatusProto;
import io.leasefs.proto.v1.OpenFileProto;
import io.leasefs.proto.v1.RebalanceActionProto;
import io.leasefs.proto.v1.RebalanceRequest;
import io.leasefs.proto.v1.RequestIdProto;
import io.leasefs.proto.v1.WriteFilesRequest;
import io.leasefs.proto.v1.WriteFilesResponse;
import io.leasefs.server.security.AccessControl;
import io.leasefs.server.security.AuditEvent;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decides whether a call belongs in the audit log, and describes it. */
final class CallAudit {
  private static final int MAX_LIST_ITEMS = 16;

  /** The caller repeats these calls elsewhere or later, and nothing has changed. */
  private static final Set<String> NOT_SERVED = Set.of("NOT_LEADER", "STARTING");

  private static final Set<String> REFUSED = Set.of("PERMISSION", "NO_SPACE", "QUOTA_EXCEEDED");

  private final AccessControl access;
  private final Optional<Identity> caller;
  private final Optional<Identity> via;
  private final ServerCall<?, ?> call;
  private volatile @Nullable Message request;
  private volatile @Nullable Object response;

  CallAudit(
      AccessControl access,
      Optional<Identity> caller,
      Optional<Identity> via,
      ServerCall<?, ?> call) {
    this.via = via;
    this.access = access;
    this.caller = caller;
    this.call = call;
  }

  void received(Object message) {
    if (call.getMethodDescriptor().getType().clientSendsOneMessage()
        && message instanceof Message only) {
      request = only instanceof CacheWriteFilesRequest cached ? cached.getWrite() : only;
    }
  }

  void sent(Object message) {
    if (call.getMethodDescriptor().getType().serverSendsOneMessage()) {
      response = message instanceof CacheWriteFilesResponse cached ? cached.getResult() : message;
    }
  }

  /**
   * {@code aborted} is true if access control ended the call, and false if its handler or caller
   * did.
   */
  void ended(Status status, Metadata trailers, boolean aborted) {
    String result = StatusMapper.resultName(status, trailers);
    if (NOT_SERVED.contains(result) || !(aborted || REFUSED.contains(result) || isChange())) {
      return;
    }
    String reason = Objects.requireNonNullElse(status.getDescription(), "");
    Message asked = request;
    if (asked instanceof WriteFilesRequest files
        && members(files.getBatch()).size() <= SmallFiles.MAX_BATCH) {
      logEachFile(members(files.getBatch()), result, reason);
    } else {
      log(
          asked,
          response instanceof OpenFileProto open ? open.getStatus() : response,
          result,
          reason);
    }
  }

  private boolean isChange() {
    return AccessPolicy.isAudited(call.getMethodDescriptor())
        && !(request instanceof RebalanceRequest rebalance
            && rebalance.getAction() == RebalanceActionProto.REBALANCE_ACTION_STATUS);
  }

  /** The changes, with each group replaced by its members, like the outcomes. */
  private static List<FileBatchProto.Change> members(FileBatchProto batch) {
    return batch.getChangesList().stream()
        .flatMap(one ->
            one.getGroup().getMembersCount() > 0
                ? one.getGroup().getMembersList().stream()
                : Stream.of(one))
        .toList();
  }

  private void logEachFile(List<FileBatchProto.Change> changes, String result, String reason) {
    for (int i = 0; i < changes.size(); i++) {
      if (response instanceof WriteFilesResponse written && i < written.getOutcomesCount()) {
        WriteFilesResponse.Outcome outcome = written.getOutcomes(i);
        String code =
            outcome.hasStatus() ? "OK" : outcome.getCode().name().replace("ERROR_CODE_", "");
        log(changes.get(i), outcome.getStatus(), code, outcome.getMessage());
      } else {
        log(changes.get(i), null, result, reason);
      }
    }
  }

  private void log(@Nullable Message asked, @Nullable Object answer, String result, String reason) {
    Map<String, Object> arguments = asked == null ? new LinkedHashMap<>() : fields(asked);
    // Some requests name a file by its path and others by its id; this links them.
    if (answer instanceof FileStatusProto file && !file.getPath().isEmpty()) {
      arguments.putIfAbsent("path", file.getPath());
      arguments.putIfAbsent("file", file.getId());
    }
    via.ifPresent(master -> arguments.put("viaMaster", master.name()));
    String address =
        call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress from
            ? from.getHostString()
            : "";
    access.audit(
        new AuditEvent(
            caller, address, Methods.name(call.getMethodDescriptor()), arguments, result, reason));
  }

  /** Leaves out file data, access tokens, request ids and released cache leases. */
  private static Map<String, Object> fields(Message message) {
    Map<String, Object> fields = new LinkedHashMap<>();
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      boolean absent = field.hasPresence() && !message.hasField(field);
      boolean secret =
          field.getType() == FieldDescriptor.Type.BYTES || field.getName().equals("access_token");
      if (absent || secret) {
        continue;
      }
      Object value = message.getField(field);
      if (!(value instanceof RequestIdProto || value instanceof CacheReleaseProto)) {
        fields.put(field.getJsonName(), plain(value));
      }
    }
    return fields;
  }

  private static Object plain(Object value) {
    if (value instanceof Message message) {
      return fields(message);
    }
    if (value instanceof List<?> items) {
      return items.stream().limit(MAX_LIST_ITEMS).map(CallAudit::plain).toList();
    }
    return value instanceof Number || value instanceof Boolean
        ? value
        : Ascii.truncate(value.toString(), FilePath.MAX_PATH_BYTES, "...");
  }
}
