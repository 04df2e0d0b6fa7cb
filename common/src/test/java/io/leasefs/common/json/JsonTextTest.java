package io.leasefs.common.json;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.security.Role;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JsonTextTest {
  @Test
  void mapsKeepTheirOrder() {
    Map<String, Object> map = new LinkedHashMap<>();
    map.put("b", 1);
    map.put("a", List.of(true, 2L, 0.5));
    map.put("c", Map.of());
    map.put("d", Arrays.asList("x", null));
    assertThat(JsonText.line(map))
        .isEqualTo("{\"b\":1,\"a\":[true,2,0.5],\"c\":{},\"d\":[\"x\",null]}");
  }

  @Test
  void addressesPathsRolesAndInstantsAreStrings() {
    assertThat(
            JsonText.line(
                List.of(
                    new ServerAddress("a", 1), FilePath.parse("/<b>"), Role.ADMIN, Instant.EPOCH)))
        .isEqualTo("[\"a:1\",\"/<b>\",\"admin\",\"1970-01-01T00:00:00Z\"]");
  }

  @Test
  void textIsEscaped() {
    assertThat(JsonText.line("\"\\\n\r\t\u0001é😀\ud800"))
        .isEqualTo("\"\\\"\\\\\\n\\r\\t\\u0001é😀\\ud800\"");
  }

  @Test
  void numbersThatJsonDoesNotKnowAreNull() {
    assertThat(JsonText.line(List.of(Double.NaN, Double.POSITIVE_INFINITY)))
        .isEqualTo("[null,null]");
  }
}
