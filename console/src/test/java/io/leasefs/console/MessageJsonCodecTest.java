package io.leasefs.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.leasefs.common.api.Clients;
import io.leasefs.common.api.SpaceUsage;
import io.leasefs.proto.v1.GetActivityResponse;
import io.leasefs.proto.v1.HoldingKindProto;
import io.leasefs.server.admin.AdminRequest;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MessageJsonCodecTest {
  @Test
  void aSampleHasTheShapeThatThePagesRead() throws TextFormat.ParseException {
    String sample =
        """
        active_clients: 2 total { operations: 1.5 }
        clients {
          client: 18446744073709551615 user: "ann" requests { nanos: 4 }
          status { client: 26 state: CLIENT_STATE_SILENT description { pid: 7 } }
          reported { load {} total { read_bytes: 2 } directory: "/d" }
        }
        clients { client: 2 requests {} }
        users { name: "ann" account: "root" clients: 2 load {} }
        directories { name: "/d" load {} }
        access_keys { name: "key" user: "s3" load {} }
        time_spent {
          span_nanos: 5 requests { calls: 1 } recalls {}
          reported { master {} locks {} chunk_servers { address: "cs:1" waited { nanos: 3 } } }
        }
        """;
    String expected =
        """
        {"activeClients":2,"unreportedClients":0,"total":{"operations":1.5,"readBytes":0.0,
        "writtenBytes":0.0,"nanos":0.0},"clients":[{"client":"ffffffffffffffff","user":"ann",
        "status":{"client":"000000000000001a","state":"SILENT","description":{"host":"","pid":7,
        "user":"","program":"","detail":"","release":"","ageMillis":0},"sessionName":"","identity":"",
        "address":"","silentMillis":0,"openFiles":0,"locks":0,"delegations":0,"cacheLeases":0,
        "heldFiles":0},"requests":{"operations":0.0,"readBytes":0.0,"writtenBytes":0.0,"nanos":4.0},
        "reported":{"load":{"operations":0.0,"readBytes":0.0,"writtenBytes":0.0,"nanos":0.0},
        "total":{"operations":0.0,"readBytes":2.0,"writtenBytes":0.0,"nanos":0.0},"directory":"/d"}},
        {"client":"0000000000000002","user":"","requests":{"operations":0.0,"readBytes":0.0,
        "writtenBytes":0.0,"nanos":0.0}}],"users":[{"user":"ann","account":"root","clients":2,
        "load":{"operations":0.0,"readBytes":0.0,"writtenBytes":0.0,"nanos":0.0}}],
        "directories":[{"directory":"/d","load":{"operations":0.0,"readBytes":0.0,"writtenBytes":0.0,
        "nanos":0.0}}],"accessKeys":[{"accessKey":"key","user":"s3","load":{"operations":0.0,
        "readBytes":0.0,"writtenBytes":0.0,"nanos":0.0}}],"timeSpent":{"spanNanos":5,
        "requests":{"calls":1,"nanos":0},"recalls":{"calls":0,"nanos":0},
        "reported":{"master":{"calls":0,"nanos":0},"locks":{"calls":0,"nanos":0},
        "chunkServers":{"cs:1":{"calls":0,"nanos":3}}}}}
        """;
    assertThat(json(TextFormat.parse(sample, GetActivityResponse.class)))
        .isEqualTo(expected.replace("\n", ""));
  }

  @Test
  void zerosAreWritten() {
    assertThat(json(SpaceUsage.NO_SHARE))
        .isEqualTo(
            "{\"stored\":{\"files\":0,\"snapshots\":0,\"trash\":0,\"open\":0},\"freed\":{\"files\":0,\"snapshots\":0,\"trash\":0,\"all\":0}}");
  }

  @Test
  void aConstantLosesThePrefixOfItsType() {
    assertThat(json(Clients.holding(HoldingKindProto.HOLDING_KIND_FILE_LOCK, "/f")))
        .isEqualTo("{\"kind\":\"FILE_LOCK\",\"name\":\"/f\"}");
  }

  private static String json(Object value) {
    var request = new AdminRequest("GET", "/console/activity", Map.of(), "", Optional.empty());
    return new JsonPage("GET", _ -> value).answer(request).body();
  }
}
