package io.leasefs.fuse.fs;

import static io.leasefs.fuse.fs.InodeEvictorTest.status;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import org.junit.jupiter.api.Test;

class InodeTableTest {
  private final InodeTable inodes = new InodeTable(status(0, true), _ -> {});

  private String logged(String path) {
    return inodes.messageOf(LeaseFsException.at(path, ErrorCode.FENCED, "refused"));
  }

  @Test
  void aLoggedMessageHasPathsInsteadOfAddresses() {
    Inode directory = inodes.reference(status(7, true));
    assertThat(logged(directory.address())).isEqualTo("/7: refused");
    assertThat(logged(directory.addressOf("log"))).isEqualTo("/7/log: refused");

    inodes.forget(directory.number, 1);
    assertThat(logged(directory.address())).isEqualTo("(file 7): refused");
  }
}
