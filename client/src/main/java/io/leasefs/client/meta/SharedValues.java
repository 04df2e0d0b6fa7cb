package io.leasefs.client.meta;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.Member;
import java.util.List;

/**
 * Makes cached layouts share their equal parts. Each decoded layout has its own copies of the names
 * and addresses of servers, which would be half of its memory. Thread-safe.
 */
final class SharedValues {
  private static final Interner<Object> VALUES = Interners.newWeakInterner();

  private SharedValues() {}

  @SuppressWarnings("unchecked") // Equal values of the model have the same class.
  static <T> T of(T value) {
    return (T) VALUES.intern(value);
  }

  static FileLayout in(FileLayout file) {
    List<ChunkLayout> chunks = file.chunks().stream().map(SharedValues::in).toList();
    return new FileLayout(file.file(), file.status(), chunks, file.complete());
  }

  private static ChunkLayout in(ChunkLayout chunk) {
    Configuration active = chunk.configuration();
    List<Member> members = active.members().stream().map(SharedValues::in).toList();
    return new ChunkLayout(
        chunk.spec(),
        chunk.index(),
        chunk.fileOffset(),
        new Configuration(active.version(), active.primary(), members, active.firstSerial()),
        chunk.locations().stream().map(one -> in(one, members)).toList(),
        chunk.seal(),
        chunk.token(),
        chunk.recovering(),
        chunk.fallbacks().stream().map(one -> in(one, members)).toList());
  }

  private static Location in(Location location, List<Member> members) {
    int at = members.indexOf(location.member());
    return new Location(
        at < 0 ? in(location.member()) : members.get(at),
        of(location.address()),
        of(location.rack()),
        location.slow());
  }

  private static Member in(Member member) {
    return new Member(of(member.server()), of(member.disk()), member.replica());
  }
}
