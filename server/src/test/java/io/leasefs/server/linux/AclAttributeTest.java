package io.leasefs.server.linux;

import static io.leasefs.server.linux.AclAttribute.NO_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.AclEntry.Kind;
import io.leasefs.server.linux.AclAttribute.Entry;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class AclAttributeTest {
  private static final HexFormat HEX = HexFormat.of();

  @Test
  void entriesAreSortedAndThoseOfOneIdAreMerged() {
    Entry owner = new Entry(Kind.OWNER, NO_ID, 7);
    Entry other = new Entry(Kind.OTHER, NO_ID, 0);

    byte[] value =
        AclAttribute.encode(
            List.of(other, new Entry(Kind.USER, 1000, 6), owner, new Entry(Kind.USER, 1000, 5)));

    assertThat(HEX.formatHex(value))
        .isEqualTo("02000000" + "01000700ffffffff" + "02000400e8030000" + "20000000ffffffff");
    assertThat(AclAttribute.decode(value))
        .contains(List.of(owner, new Entry(Kind.USER, 1000, 4), other));
  }

  @Test
  void aWrongLengthVersionOrTagIsMalformed() {
    assertThat(AclAttribute.decode(new byte[0])).contains(List.of());
    for (String value : List.of("0200000001", "01000000", "0200000003000700ffffffff")) {
      assertThat(AclAttribute.decode(HEX.parseHex(value))).as(value).isEmpty();
    }
  }
}
