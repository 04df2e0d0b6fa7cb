package io.leasefs.common.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LocalityTest {
  @ParameterizedTest
  @CsvSource({
    "web1,r2,0",
    "WEB1.example.org,r2,0",
    "10.0.0.7,r2,0",
    "web10,r1,1",
    "10.0.0.70,r2,2"
  })
  void theHostComesBeforeTheRack(String host, String rack, int distance) {
    assertThat(
            new Locality(List.of("web1", "10.0.0.7"), "r1")
                .distance(new ServerAddress(host, 9810), rack))
        .isEqualTo(distance);
  }

  @Test
  void twoUnknownRacksAreNotTheSame() {
    assertThat(Locality.UNKNOWN.distance(new ServerAddress("cs1", 9810), ""))
        .isEqualTo(Locality.ELSEWHERE);
  }
}
