package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FilePath;
import org.junit.jupiter.api.Test;

/** A mirror whose standby's cluster is at a feature level that has no ACLs. */
class MirrorWithoutAclsTest extends MirrorFixture {
  MirrorWithoutAclsTest() {
    super(TwoSiteScript.of(3, FeatureLevel.NEWEST, new FeatureLevel(3)));
  }

  @Test
  void aRoundFailsAndLeavesTheCopyNoMoreOpenThanTheAcl() {
    script.await(new Program(OPTIONS).once());
    script.await(
        mainUser.change(DATA, new PathChange.SetAcl(Acl.parse("u::rwx,u:alice:rwx,g::-,o::-"))));
    put(mainUser, "second");

    assertThat(script.failureOf(new Program(OPTIONS).once()))
        .hasMessageContaining("access control lists");
    assertThat(modeOfCopy(DATA)).isEqualTo(0700);
  }

  private int modeOfCopy(FilePath path) {
    return script.await(drUser.stack.router.ask("stat", master -> master.stat(path))).mode();
  }
}
