package io.leasefs.client.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.Acl;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FormerAccessTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a user was added     | g::5,o::0                 | u:bob:7,g::5,o::0       | staff | g::5,o::0
          a user was removed   | u:bob:7,g::0,o::0         | g::5,o::0               | staff | g::0,o::0
          a denial was removed | u:bob:0,g::5,o::5         | g::5,o::5               | staff | u:bob:0,g::5,o::5
          a denial was added   | g::5,o::5                 | u:bob:0,g::5,o::5       | staff | u:bob:0,g::5,o::5
          a user was exchanged | u:ann:7,g::0,o::0         | u:bob:7,g::0,o::0       | staff | u:bob:0,g::0,m::7,o::0
          another group        | u:bob:5,g::5,o::0         | u:bob:5,g::5,o::0       | other | u:bob:5,g::0,o::0
          wider defaults       | g::0,o::0,d:u:bob:4       | g::0,o::0,d:u:bob:7     | staff | g::0,o::0,d:u:bob:4
          no defaults now      | g::0,o::0,d:u:bob:7       | g::0,o::0               | staff | g::0,o::0
          """)
  void nobodyGainsARight(String name, String then, String now, String group, String expected) {
    FormerAccess access = FormerAccess.of(directory(then, "staff"), directory(now, group));

    FileStatus result = directory(expected, group);
    assertThat(access).isEqualTo(new FormerAccess(result.mode(), result.acl(), group));
  }

  private static FileStatus directory(String entries, String group) {
    Acl acl = Acl.parse("u::7," + entries);
    return new FileStatus(
            FilePath.ROOT,
            new FileId(1),
            true,
            0,
            0,
            0,
            Durability.REPLICATED,
            acl.applyTo(0),
            0,
            0,
            0,
            0,
            "ann",
            group,
            /* lengthIncomplete= */ false,
            FileDetails.UNKNOWN)
        .withDetails(FileDetails.UNKNOWN.withAcl(acl.stored()));
  }
}
