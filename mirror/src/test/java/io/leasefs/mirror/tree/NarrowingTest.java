package io.leasefs.mirror.tree;

import static io.leasefs.mirror.tree.Entries.owned;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.FileStatus;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NarrowingTest {
  @ParameterizedTest(name = "{5}")
  @CsvSource(
      textBlock =
          """
          ann:staff, 644,  ann:staff, 644,  644,  nothing changes
          ann:staff, 644,  ann:staff, 660,  640,  only the bits of both stay
          ann:staff, 600,  ann:staff, 777,  600,  no bit is added
          ann:staff, 664,  ann:other, 660,  600,  the old group will be among the others
          ann:staff, 664,  ann:other, 606,  600,  the others may be in the new group
          ann:staff, 755,  bob:staff, 750,  50,   the old owner may not be in the group
          ann:staff, 666,  bob:staff, 466,  644,  the new owner will have fewer rights than others
          :staff,    666,  bob:staff, 600,  600,  the bits of an empty owner apply to nobody
          ann:staff, 666,  :staff,    66,   666,  an empty new owner limits nobody
          ann:staff, 6755, ann:staff, 4755, 4755, special bits stay if both have them
          ann:staff, 4755, bob:staff, 4755, 555,  setuid goes if the owner changes
          """)
  void narrowedModeAdmitsOnlyThoseWhomBothAdmit(
      String presentOwners,
      String presentMode,
      String wantedOwners,
      String wantedMode,
      String expected,
      String reason) {
    FileStatus present = owned(presentOwners, Integer.parseInt(presentMode, 8));
    FileStatus wanted = owned(wantedOwners, Integer.parseInt(wantedMode, 8));

    assertThat(narrowed(present, wanted)).as(reason).isEqualTo(expected);
  }

  @Test
  void maskTakesWhatANamedUserIsAboutToLose() {
    FileStatus present = owned("ann:staff", "u::rw,u:bob:rw,g::rw,m::rw,o::-");
    FileStatus wanted = owned("ann:staff", "u::rw,u:bob:r,g::rw,m::rw,o::-");

    assertThat(narrowed(present, wanted)).isEqualTo("640");
  }

  @Test
  void userWhomOnlyTheNewAclKeepsOutClosesTheGroupAndTheOthers() {
    FileStatus wanted = owned("ann:staff", "u::rw,u:bob:-,g::r,m::r,o::r");

    assertThat(narrowed(owned("ann:staff", 0644), wanted)).isEqualTo("600");
  }

  @Test
  void emptyMaskDoesNotLetANamedUserInAmongTheOthers() {
    FileStatus present = owned("ann:staff", "u::rw,u:bob:-,g::r,m::r,o::r");
    FileStatus wanted = owned("ann:staff", "u::rw,u:bob:-,u:eve:r,g::-,m::r,o::r");

    assertThat(narrowed(present, wanted)).isEqualTo("600");
  }

  @Test
  void narrowedModeIsTheIntersectionIfOnlyTheModeChanges() {
    for (int present = 0; present <= 0777; present++) {
      for (int wanted : new int[] {0, 0421, 0640, 0705, 0777}) {
        assertThat(Narrowing.narrowedMode(owned("ann:staff", present), owned("ann:staff", wanted)))
            .as("from %o to %o", present, wanted)
            .isEqualTo(present & wanted);
      }
    }
  }

  @Test
  void closedModeHasNoPermissions() {
    assertThat(Narrowing.closedMode(owned("ann:staff", 07777))).isZero();
  }

  @Test
  void accessDependsOnOwnerGroupModeAndAcl() {
    FileStatus file = owned("ann:staff", 0640);

    assertThat(Narrowing.sameAccess(file, owned("ann:staff", 0640))).isTrue();
    assertThat(Narrowing.sameAccess(file, owned("bob:staff", 0640))).isFalse();
    assertThat(Narrowing.sameAccess(file, owned("ann:other", 0640))).isFalse();
    assertThat(Narrowing.sameAccess(file, owned("ann:staff", 0600))).isFalse();
    assertThat(Narrowing.sameAccess(file, owned("ann:staff", "u::rw,u:bob:r,g::r,m::r,o::-")))
        .isFalse();
  }

  private static String narrowed(FileStatus present, FileStatus wanted) {
    return Integer.toOctalString(Narrowing.narrowedMode(present, wanted));
  }
}
