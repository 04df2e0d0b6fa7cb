package io.leasefs.console;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.leasefs.common.api.IdentityApi;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class UserNetworkTest {
  private static final Identity USER = new Identity("etl", Role.USER);

  private final List<String> calls = new ArrayList<>();
  private Identity reported = USER;

  @Test
  void noCallReachesAMasterThatIgnoresTheUser() {
    MasterApi target =
        Reflection.newProxy(
            MasterApi.class,
            (_, method, _) -> {
              calls.add(method.getName());
              return completedFuture(null);
            });
    IdentityApi identities =
        Reflection.newProxy(IdentityApi.class, (_, _, _) -> completedFuture(Optional.of(reported)));
    MasterApi master = UserNetwork.verified(MasterApi.class, target, identities, USER);

    master.stat(FilePath.ROOT).join();
    reported = new Identity("master2", Role.MASTER);
    assertThatThrownBy(master.usage(FilePath.ROOT)::join)
        .hasMessageContaining("too old to act for etl");
    assertThat(calls).containsExactly("stat");
  }
}
