package io.leasefs.csi.rpc;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static io.leasefs.csi.rpc.Replies.answer;
import static io.leasefs.csi.rpc.RequestCodec.require;
import static io.leasefs.csi.rpc.RequestCodec.required;

import com.google.protobuf.Timestamp;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.csi.rpc.spec.ControllerExpandVolumeRequest;
import io.leasefs.csi.rpc.spec.ControllerExpandVolumeResponse;
import io.leasefs.csi.rpc.spec.ControllerGetCapabilitiesResponse;
import io.leasefs.csi.rpc.spec.ControllerGrpc;
import io.leasefs.csi.rpc.spec.ControllerServiceCapability;
import io.leasefs.csi.rpc.spec.CreateSnapshotRequest;
import io.leasefs.csi.rpc.spec.CreateSnapshotResponse;
import io.leasefs.csi.rpc.spec.CreateVolumeRequest;
import io.leasefs.csi.rpc.spec.CreateVolumeResponse;
import io.leasefs.csi.rpc.spec.DeleteSnapshotRequest;
import io.leasefs.csi.rpc.spec.DeleteSnapshotResponse;
import io.leasefs.csi.rpc.spec.DeleteVolumeRequest;
import io.leasefs.csi.rpc.spec.DeleteVolumeResponse;
import io.leasefs.csi.rpc.spec.ListSnapshotsRequest;
import io.leasefs.csi.rpc.spec.ListSnapshotsResponse;
import io.leasefs.csi.rpc.spec.ListVolumesRequest;
import io.leasefs.csi.rpc.spec.ListVolumesResponse;
import io.leasefs.csi.rpc.spec.Snapshot;
import io.leasefs.csi.rpc.spec.ValidateVolumeCapabilitiesRequest;
import io.leasefs.csi.rpc.spec.ValidateVolumeCapabilitiesResponse;
import io.leasefs.csi.rpc.spec.Volume;
import io.leasefs.csi.rpc.spec.VolumeContentSource;
import io.leasefs.csi.volume.VolumeParameters;
import io.leasefs.csi.volume.VolumeStore;
import io.leasefs.csi.volume.VolumeStore.StoredSnapshot;
import io.leasefs.csi.volume.VolumeStore.StoredVolume;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/** Serves the sidecars' calls from a {@link VolumeStore}. */
final class ControllerService implements BindableService {
  private static final int MAX_PAGE = 1000;
  private static final String TOKEN_PREFIX = "after:";

  private final VolumeStore store;

  ControllerService(VolumeStore store) {
    this.store = store;
  }

  @Override
  public ServerServiceDefinition bindService() {
    return Replies.service(
        ControllerGrpc.getServiceDescriptor(),
        answer(ControllerGrpc.getControllerGetCapabilitiesMethod(), _ -> capabilities()),
        answer(ControllerGrpc.getCreateVolumeMethod(), this::createVolume),
        answer(ControllerGrpc.getDeleteVolumeMethod(), this::deleteVolume),
        answer(ControllerGrpc.getControllerExpandVolumeMethod(), this::expandVolume),
        answer(ControllerGrpc.getValidateVolumeCapabilitiesMethod(), this::validate),
        answer(ControllerGrpc.getListVolumesMethod(), this::volumes),
        answer(ControllerGrpc.getCreateSnapshotMethod(), this::createSnapshot),
        answer(ControllerGrpc.getDeleteSnapshotMethod(), this::deleteSnapshot),
        answer(ControllerGrpc.getListSnapshotsMethod(), this::snapshots));
  }

  private static ControllerGetCapabilitiesResponse capabilities() {
    var response = ControllerGetCapabilitiesResponse.newBuilder();
    for (var type : ControllerServiceCapability.RPC.Type.getDescriptor().getValues()) {
      if (type.getNumber() != ControllerServiceCapability.RPC.Type.UNKNOWN_VALUE) {
        response.addCapabilitiesBuilder().getRpcBuilder().setTypeValue(type.getNumber());
      }
    }
    return response.build();
  }

  private DeleteVolumeResponse deleteVolume(DeleteVolumeRequest request) {
    store.deleteVolume(required("volume_id", request.getVolumeId()));
    return DeleteVolumeResponse.getDefaultInstance();
  }

  private ControllerExpandVolumeResponse expandVolume(ControllerExpandVolumeRequest request) {
    String id = required("volume_id", request.getVolumeId());
    require("capacity_range", request.hasCapacityRange());
    long bytes = store.expandVolume(id, RequestCodec.size(request.getCapacityRange()));
    return ControllerExpandVolumeResponse.newBuilder().setCapacityBytes(bytes).build();
  }

  private CreateSnapshotResponse createSnapshot(CreateSnapshotRequest request) {
    StoredSnapshot snapshot =
        store.createSnapshot(
            required("name", request.getName()),
            required("source_volume_id", request.getSourceVolumeId()));
    return CreateSnapshotResponse.newBuilder().setSnapshot(toProto(snapshot)).build();
  }

  private DeleteSnapshotResponse deleteSnapshot(DeleteSnapshotRequest request) {
    store.deleteSnapshot(required("snapshot_id", request.getSnapshotId()));
    return DeleteSnapshotResponse.getDefaultInstance();
  }

  private CreateVolumeResponse createVolume(CreateVolumeRequest request) {
    String name = required("name", request.getName());
    require("volume_capabilities", request.getVolumeCapabilitiesCount() > 0);
    request.getVolumeCapabilitiesList().forEach(one -> RequestCodec.flags(one));
    Optional<VolumeContentSource> source =
        request.hasVolumeContentSource()
            ? Optional.of(request.getVolumeContentSource())
            : Optional.empty();
    Volume.Builder volume =
        toProto(
            store.createVolume(
                name,
                RequestCodec.size(request.getCapacityRange()),
                VolumeParameters.parse(request.getParametersMap()),
                source.map(RequestCodec::source)));
    source.ifPresent(volume::setContentSource);
    return CreateVolumeResponse.newBuilder().setVolume(volume).build();
  }

  private ValidateVolumeCapabilitiesResponse validate(ValidateVolumeCapabilitiesRequest request) {
    require("volume_capabilities", request.getVolumeCapabilitiesCount() > 0);
    store.requireVolume(
        required("volume_id", request.getVolumeId()), request.getVolumeContextMap());
    var response = ValidateVolumeCapabilitiesResponse.newBuilder();
    try {
      request.getVolumeCapabilitiesList().forEach(one -> RequestCodec.flags(one));
      response.getConfirmedBuilder().addAllVolumeCapabilities(request.getVolumeCapabilitiesList());
    } catch (LeaseFsException unsupported) {
      response.setMessage(unsupported.getMessage());
    }
    return response.build();
  }

  private ListVolumesResponse volumes(ListVolumesRequest request) {
    int limit = limit(request.getMaxEntries());
    List<StoredVolume> found = store.volumes(after(request.getStartingToken()), limit + 1);
    var response = ListVolumesResponse.newBuilder();
    found.stream()
        .limit(limit)
        .forEach(one -> response.addEntriesBuilder().setVolume(toProto(one)));
    return response.setNextToken(nextToken(found, limit, StoredVolume::id)).build();
  }

  private ListSnapshotsResponse snapshots(ListSnapshotsRequest request) {
    int limit = limit(request.getMaxEntries());
    String source = request.getSourceVolumeId();
    Predicate<String> wanted = id -> source.isEmpty() || source.equals(id);
    List<StoredSnapshot> found =
        request.getSnapshotId().isEmpty()
            ? store.snapshots(wanted, after(request.getStartingToken()), limit + 1)
            : store.findSnapshot(request.getSnapshotId()).stream()
                .filter(one -> wanted.test(one.volumeId()))
                .toList();
    var response = ListSnapshotsResponse.newBuilder();
    found.stream()
        .limit(limit)
        .forEach(one -> response.addEntriesBuilder().setSnapshot(toProto(one)));
    return response.setNextToken(nextToken(found, limit, StoredSnapshot::id)).build();
  }

  private static int limit(int maxEntries) {
    if (maxEntries < 0) {
      throw invalid("max_entries cannot be negative");
    }
    return maxEntries == 0 ? MAX_PAGE : Math.min(maxEntries, MAX_PAGE);
  }

  private static String after(String token) {
    if (token.isEmpty()) {
      return "";
    }
    if (!token.startsWith(TOKEN_PREFIX)) {
      throw Status.ABORTED.withDescription("starting_token is not valid").asRuntimeException();
    }
    return token.substring(TOKEN_PREFIX.length());
  }

  private static <T> String nextToken(List<T> found, int limit, Function<T, String> id) {
    return found.size() > limit ? TOKEN_PREFIX + id.apply(found.get(limit - 1)) : "";
  }

  private static Volume.Builder toProto(StoredVolume volume) {
    return Volume.newBuilder().setVolumeId(volume.id()).setCapacityBytes(volume.capacityBytes());
  }

  private static Snapshot.Builder toProto(StoredSnapshot snapshot) {
    Instant created = Instant.ofEpochMilli(snapshot.createdMillis());
    return Snapshot.newBuilder()
        .setSnapshotId(snapshot.id())
        .setSourceVolumeId(snapshot.volumeId())
        .setSizeBytes(snapshot.sizeBytes())
        .setCreationTime(
            Timestamp.newBuilder().setSeconds(created.getEpochSecond()).setNanos(created.getNano()))
        .setReadyToUse(true);
  }
}
