package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.simulator.workload.PlainClient;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A mirror whose two files form one rs-2-2 stripe at each site. */
class MirrorErasureTest extends MirrorFixture {
  private static final int BYTES = 300_000;

  MirrorErasureTest() {
    super(TwoSiteScript.of(4, FeatureLevel.NEWEST, FeatureLevel.NEWEST));
  }

  @BeforeEach
  void encodeTheSource() {
    delete(mainUser, "first");
    for (String name : List.of("a", "b")) {
      var file = script.await(mainUser.create(DATA.child(name)));
      script.await(file.appendCut(ByteBuffer.allocate(BYTES).put(content(name)).clear(), false));
      script.await(file.close(Optional.empty(), false));
    }
    encode(mainUser);
  }

  @Test
  void sourceThatMustReconstructItsFilesLeavesNoGap() {
    killServers(script.main, 2);

    assertThat(round()).isEqualTo(2 * BYTES);
    assertSidesAreEqual();
  }

  @Test
  void codedCopiesAreClonedAndADegradedStripeIsNotSentAgain() {
    encodeTheStandby();
    killServers(script.dr, 1);
    clone(mainUser, "a", "c");
    script.await(mainUser.change(DATA.child("b"), new PathChange.Rename(DATA.child("d"), false)));

    assertThat(round()).isZero();
    assertSidesAreEqual();
  }

  @Test
  void codedCopyCanBeOverwritten() {
    encodeTheStandby();
    script.await(mainUser.editAsMount(DATA.child("a"), file -> file.write(5, content("new"))));

    assertThat(round()).isEqualTo(BYTES);
    assertSidesAreEqual();
  }

  @Test
  void lostStripeOfTheStandbyIsSentAgain() {
    encodeTheStandby();
    loseDisks(script.dr);

    assertThat(round()).isEqualTo(2 * BYTES);
    assertSidesAreEqual();
  }

  @Test
  void lostStripeOfTheSourceIsRepaired() {
    encodeTheStandby();
    loseDisks(script.main);

    Program command = new Program(OPTIONS);
    script.await(command.mirror.repair(command.main, command.dr, false));

    assertThat(round()).isZero();
    assertSidesAreEqual();
  }

  @Test
  void stripeThatIsLostBeforeItIsSentIsAGap() {
    loseDisks(script.main);
    put(mainUser, "other");

    assertThat(script.failureOf(new Program(OPTIONS).once())).hasMessageContaining("(a, b)");
    assertHolds(drUser, "other");
  }

  private void encodeTheStandby() {
    round();
    encode(drUser);
  }

  private void encode(PlainClient user) {
    var policy = Optional.of(new ErasurePolicy(ErasureScheme.parse("rs-2-2"), 0));
    script.await(user.router.askAdmin("policy", 0, admin -> admin.setErasurePolicy(DATA, policy)));
    script.main.pass(10 * SECOND);
    var status = script.await(user.router.askAdmin("status", 0, AdminApi::status));
    assertThat(status.erasure().stripes()).isOne();
  }

  private void killServers(Script site, int count) {
    site.world.chunkServers().nodes().stream()
        .limit(count)
        .forEach(node -> site.world.kill(node.host()));
    site.pass(10 * SECOND);
  }
}
