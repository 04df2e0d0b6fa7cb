package io.leasefs.common.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.AclEntry.Kind;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.proto.v1.FileStatusProto;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AclTest {
  private static final Acl SHARED = Acl.parse("u::rw,u:bob:rw,g::-,o::-");
  private static final List<String> USERS = List.of("bob", "eve", "stranger");
  private static final List<String> GROUPS = List.of("staff", "a", "b");

  @Test
  void textIsSortedAndCompleted() {
    Acl acl = Acl.parse("# file: x\nother:r\ngroup:a:5 #effective:r--\nu::rwx,g::-,d:u:bob:rw");
    assertThat(acl)
        .hasToString(
            "user::rwx,group::---,group:a:r-x,mask::r-x,other::r--,default:user::rwx,"
                + "default:user:bob:rw-,default:group::---,default:mask::rw-,default:other::r--")
        .isEqualTo(Acl.parse(acl.toString()));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "u::rw,g::r",
        "u::rw,g::r,o::-,u:bob:r,u:bob:w",
        "u::rw,g::r,o::8",
        "u::rw,g::r,o:bob:r",
        "u::rw,g::r,o::-,u:bob",
        "u::rw,g::r,o::-,u:b b:r",
        "u::rw,g::r,o::-,x::r",
        "d:u:bob:r",
        "d"
      })
  void invalidTextIsRefused(String text) {
    assertThatThrownBy(() -> Acl.parse(text)).isInstanceOf(LeaseFsException.class);
  }

  @Test
  void listsAreBounded() {
    assertThat(withUsers(28, 27).access()).hasSize(Acl.MAX_ENTRIES);
    assertThatThrownBy(() -> withUsers(29, 2)).hasMessageContaining("at most 32 entries");
    assertThatThrownBy(() -> withUsers(13, 64)).hasMessageContaining("768 characters");
  }

  @Test
  void editsFollowSetfacl() {
    Acl added = AclSpec.parse("u:bob:rwx").addTo(Acl.NONE, 0640);
    assertThat(added).hasToString("user::rw-,user:bob:rwx,group::r--,mask::rwx,other::---");
    assertThat(AclSpec.parse("u:eve:r,m::r").addTo(added, 0670).applyTo(0)).isEqualTo(0640);
    assertThat(AclSpec.parseNames("u:bob").removeFrom(added, 0670))
        .hasToString("user::rw-,group::r--,mask::r--,other::---");
    assertThat(AclSpec.parse("d:g:a:r").replaceIn(added, 0670).access()).isEqualTo(added.access());
    assertThat(added.modeWithoutEntries(02670)).isEqualTo(02640);
  }

  @Test
  void chmodSetsTheMask() {
    assertThat(SHARED.withMode(0744))
        .hasToString("user::rwx,user:bob:rw-,group::---,mask::r--,other::r--");
  }

  @ParameterizedTest
  @CsvSource({
    "alice, '', 7, true",
    "bob, a, 4, false",
    "eve, '', 4, true",
    "eve, '', 1, false",
    "x, a b, 4, true",
    "x, a b, 2, true",
    "x, a b, 6, false",
    "x, staff, 4, false",
    "x, '', 5, true"
  })
  void onlyTheFirstClassThatMatchesCounts(String user, String groups, int bits, boolean expected) {
    Acl acl = Acl.parse("u::rwx,u:bob:-,u:eve:rwx,g::-,g:a:r,g:b:w,m::rw,o::rx");
    assertThat(permits(acl, user, Set.of(groups.split(" ", -1)), bits)).isEqualTo(expected);
  }

  @Test
  void aDefaultAclOverridesTheUmask() {
    Acl parent = Acl.parse("d:u::rwx,d:u:bob:rwx,d:g::rx,d:o::-");
    int mode = FileMode.withUmask(0666, 077);
    assertThat(mode & 0xffff).isEqualTo(0600);
    assertThat(Acl.NONE.inherit(mode, false)).isEqualTo(new Acl.Inherited(0600, Acl.NONE));
    assertThat(parent.inherit(mode, false))
        .isEqualTo(new Acl.Inherited(0660, Acl.parse("u::rw,u:bob:rwx,g::rx,m::rw,o::-")));
    assertThat(parent.inherit(01700, true).mode()).isEqualTo(01700);
    assertThat(parent.inherit(0777, true).acl().defaults()).isEqualTo(parent.defaults());
    assertThat(Acl.parse("d:u::rwx,d:g::rwx,d:o::-").inherit(mode, false))
        .isEqualTo(new Acl.Inherited(0660, Acl.NONE));
  }

  @Test
  void anOlderClientSeesTheNarrowedMode() {
    FileStatus status = status("/f", 02660, SHARED, Xattrs.NONE);
    FileStatusProto sent = ProtoCodec.toProto(status);
    assertThat(sent.getMode()).isEqualTo(02600);
    assertThat(ProtoCodec.toModel(sent)).isEqualTo(status);
  }

  @Test
  void aThousandOfTheLargestStatusesFitInOneMessage() {
    Acl access = withUsers(28, 27);
    String path = ("/" + "x".repeat(255)).repeat(16);
    Xattrs xattrs = Xattrs.NONE.with("a", new byte[Xattrs.MAX_BYTES - 33]);
    FileStatus status = status(path, 0660, access.withDefaults(access.access()), xattrs);
    assertThat(ProtoCodec.toProto(status).getSerializedSize() + 150).isLessThan((16 << 20) / 1000);
  }

  @Test
  void narrowingAndComparingNeverOverlookAUser() {
    Random random = new Random(1);
    int narrower = 0;
    for (int i = 0; i < 4000; i++) {
      Acl one = any(random);
      Acl other = any(random);
      Acl mode = Acl.NONE.withAccess(Acl.entriesOf(one.narrow(one.applyTo(0))));
      assertThat(grantsMore(mode, one, FileMode.ALL)).as("%s", one).isFalse();
      assertThat(Acl.grantsNoMore(one.access(), one.access(), FileMode.ALL)).isTrue();
      if (Acl.grantsNoMore(one.access(), other.access(), FileMode.EXECUTE)) {
        narrower++;
        assertThat(grantsMore(one, other, FileMode.EXECUTE)).as("%s; %s", one, other).isFalse();
      }
    }
    assertThat(narrower).isGreaterThan(200);
  }

  private static boolean grantsMore(Acl one, Acl other, int within) {
    for (String user : USERS) {
      for (int member = 0; member < 8; member++) {
        int chosen = member;
        Set<String> groups =
            IntStream.range(0, 3)
                .filter(i -> ((chosen >> i) & 1) != 0)
                .mapToObj(GROUPS::get)
                .collect(Collectors.toSet());
        for (int bits = 1; bits <= within; bits++) {
          if (permits(one, user, groups, bits) && !permits(other, user, groups, bits)) {
            return true;
          }
        }
      }
    }
    return false;
  }

  private static Acl any(Random random) {
    List<AclEntry> entries = new ArrayList<>(Acl.entriesOf(random.nextInt(01000)));
    for (String name : List.of("bob", "eve", "a", "b")) {
      if (random.nextInt(3) == 0) {
        entries.add(
            new AclEntry(USERS.contains(name) ? Kind.USER : Kind.GROUP, name, random.nextInt(8)));
      }
    }
    if (entries.size() > 3) {
      entries.add(new AclEntry(Kind.MASK, random.nextBoolean() ? 7 : random.nextInt(8)));
    }
    return Acl.NONE.withAccess(entries);
  }

  private static boolean permits(Acl acl, String user, Set<String> groups, int bits) {
    return acl.stored().permits(acl.applyTo(0), "alice", "staff", user, groups::contains, bits);
  }

  private static Acl withUsers(int count, int nameChars) {
    return Acl.parse(
        IntStream.range(0, count)
            .mapToObj(i -> "u:" + "x".repeat(nameChars - 2) + (10 + i) + ":rw")
            .collect(Collectors.joining(",", "u::rw,g::-,o::-,", "")));
  }

  private static FileStatus status(String path, int mode, Acl acl, Xattrs xattrs) {
    String name = "n".repeat(64);
    return new FileStatus(
            new FilePath(path),
            new FileId(1),
            false,
            0,
            3,
            1 << 20,
            Durability.REPLICATED,
            mode,
            0,
            0,
            0,
            0,
            name,
            name,
            /* lengthIncomplete= */ false,
            FileDetails.UNKNOWN)
        .withDetails(
            new FileDetails(
                    0,
                    0,
                    Optional.empty(),
                    xattrs,
                    1,
                    ExactTimes.NONE,
                    OptionalLong.empty(),
                    /* xattrsHidden= */ false,
                    /* timeSetSinceWrite= */ false,
                    Acl.NONE,
                    VersionDetails.NONE,
                    0,
                    Optional.empty(),
                    /* beingWritten= */ false)
                .withAcl(acl));
  }
}
