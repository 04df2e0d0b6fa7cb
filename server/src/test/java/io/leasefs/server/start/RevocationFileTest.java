package io.leasefs.server.start;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.IdentityApi.Revocation;
import io.leasefs.common.api.IdentityApi.RevocationList;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RevocationFileTest {
  @Test
  void newestIntactCopyCounts(@TempDir Path one, @TempDir Path other) throws IOException {
    List<Path> both = List.of(one, other);
    assertThat(RevocationFile.read(both)).isEqualTo(new RevocationList(0, List.of()));

    var older = new RevocationList(5, List.of());
    var newer = new RevocationList(9, List.of(new Revocation("ann", 1), new Revocation("bob", 2)));
    RevocationFile.write(both, older);
    RevocationFile.write(List.of(other), newer);
    assertThat(RevocationFile.read(both)).isEqualTo(newer);

    Path file = other.resolve("revoked");
    Files.writeString(file, Files.readString(file).replace("bob", "rob"));
    assertThat(RevocationFile.read(both)).isEqualTo(older);
  }
}
