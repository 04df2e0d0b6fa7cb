package io.leasefs.common.error;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ErrorReasonTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          NO_QUORUM | NOT_LEADER | no quorum: m1 reaches 1 of 3 masters, itself included
          STALE_TOKEN | BUSY | the access token has expired or its key is unknown here
          NO_SUCH_PATH | NOT_FOUND | /a: no such file or directory
          SEQUENCE_REUSED | INVALID_ARGUMENT | sequence 7 was another mutation
          NO_PARENT | NOT_FOUND | /a/b: parent directory does not exist
          ROOT_NOT_WRITABLE | PERMISSION | /a: permission denied: u needs -w- on / (rwxr-xr-x a:b)
          OPEN_CHUNK_QUOTA | QUOTA_EXCEEDED | /q: full (a chunk counts at its full size while it is open)
          UNSPECIFIED | INVALID_ARGUMENT | no quorum
          UNSPECIFIED | NOT_FOUND | /a: parent directory does not exist: not in the trash
          UNSPECIFIED | UNREACHABLE | /a: no answer from master m1
          """)
  void decodesMessagesThatCarryNoReason(ErrorReason reason, ErrorCode code, String message) {
    assertThat(ErrorReason.decode(code, message)).isEqualTo(reason);
  }

  @Test
  void reasonSurvivesRewordingAndWrapping() {
    LeaseFsException failure =
        new LeaseFsException(ErrorCode.TIMED_OUT, ErrorReason.MASTER_UNANSWERED, "a")
            .saying("b")
            .hinting("c")
            .ofRequest("d");
    assertThat(new LeaseFsException(ErrorCode.OUTCOME_UNKNOWN, "e", null, failure).reason())
        .isEqualTo(ErrorReason.MASTER_UNANSWERED);
  }

  @Test
  void reasonIsNotInheritedUnderAnUnrelatedCode() {
    LeaseFsException missing =
        LeaseFsException.decode(ErrorCode.NOT_FOUND, "/a: no such file or directory");
    assertThat(new LeaseFsException(ErrorCode.TIMED_OUT, "b", null, missing).reason())
        .isEqualTo(ErrorReason.UNSPECIFIED);
  }

  @Test
  void findsTheMissingParentOfAPathThatContainsASeparator() {
    LeaseFsException failure =
        LeaseFsException.decode(ErrorCode.NOT_FOUND, "/a: b/c: parent directory does not exist");
    assertThat(ErrorSubjects.missingParent(failure)).contains("/a: b");
  }

  @Test
  void streamEndsAreDecodedWhateverTheirDetail() {
    for (StreamEnd end : StreamEnd.values()) {
      assertThat(StreamEnd.decode(end.describe("reset"))).isEqualTo(end);
    }
    assertThat(StreamEnd.decode("reset by peer")).isEqualTo(StreamEnd.RESET);
    assertThat(StreamEnd.decode("no route")).isEqualTo(StreamEnd.CLOSED);
  }
}
