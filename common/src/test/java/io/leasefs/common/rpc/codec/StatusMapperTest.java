package io.leasefs.common.rpc.codec;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.ErrorSubjects;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import java.nio.channels.ClosedChannelException;
import org.junit.jupiter.api.Test;

class StatusMapperTest {
  private static ErrorReason received(ErrorCode code, ErrorReason reason, String message) {
    StatusMapper.Closing sent =
        StatusMapper.toStatus(new LeaseFsException(code, reason, message), "Stat");
    return StatusMapper.toModel(
            sent.status(), sent.trailers(), ServerAddress.parse("m1:9000"), "Stat", 1)
        .reason();
  }

  @Test
  void reasonTravelsIndependentlyOfTheMessage() {
    assertThat(received(ErrorCode.NOT_LEADER, ErrorReason.NO_QUORUM, "reworded"))
        .isEqualTo(ErrorReason.NO_QUORUM);
  }

  @Test
  void reasonIsDecodedFromTheMessageIfTheServerSendsNone() {
    assertThat(received(ErrorCode.NOT_LEADER, ErrorReason.UNSPECIFIED, "no quorum: 1 of 3"))
        .isEqualTo(ErrorReason.NO_QUORUM);
  }

  @Test
  void methodThatASecureServerDeniesToEveryRoleIsUnsupported() {
    String denial = "user etl may not call Stat";
    assertThat(received(ErrorCode.PERMISSION, ErrorReason.UNSPECIFIED, denial))
        .isEqualTo(ErrorReason.UNSUPPORTED);

    StatusMapper.Closing sent =
        StatusMapper.toStatus(
            new LeaseFsException(ErrorCode.PERMISSION, denial, "use another role"), "Stat");
    LeaseFsException failure =
        StatusMapper.toModel(
            sent.status(), sent.trailers(), ServerAddress.parse("m1:9000"), "Stat", 1);
    assertThat(failure.code()).isEqualTo(ErrorCode.PERMISSION);
  }

  @Test
  void closedConnectionIsNotNamedByItsClass() {
    Status cut = Status.UNKNOWN.withCause(new ClosedChannelException());
    assertThat(StatusMapper.toModel(cut, null, ServerAddress.parse("m1:9000"), "Stat", 1))
        .hasMessage("cannot reach m1:9000: connection closed");
  }

  @Test
  void pathTravelsAsAField() {
    StatusMapper.Closing sent = StatusMapper.toStatus(ErrorReason.NO_SUCH_PATH.at("/a: b"), "Stat");
    LeaseFsException failure =
        StatusMapper.toModel(
            sent.status(), sent.trailers(), ServerAddress.parse("m1:9000"), "Stat", 1);
    assertThat(ErrorSubjects.path(failure)).contains("/a: b");
  }

  @Test
  void serversOwnTimeoutIsNotTheClients() {
    assertThat(received(ErrorCode.TIMED_OUT, ErrorReason.MASTER_UNANSWERED, "late"))
        .isEqualTo(ErrorReason.UNSPECIFIED);
  }

  @Test
  void reasonWithoutATextTravelsByName() {
    assertThat(received(ErrorCode.TIMED_OUT, ErrorReason.WAITING_FOR_DELEGATION, "waiting"))
        .isEqualTo(ErrorReason.WAITING_FOR_DELEGATION);
  }
}
