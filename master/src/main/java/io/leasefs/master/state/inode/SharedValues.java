package io.leasefs.master.state.inode;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.leasefs.common.model.Xattrs;
import java.util.Arrays;
import java.util.Optional;

/**
 * Makes the inodes of a checkpoint share equal values. Snapshots and clones share these with their
 * sources in a running master, which could not load its own state if each got a copy.
 */
public final class SharedValues {
  private static final HashFunction HASH = Hashing.farmHashFingerprint64();

  public final ValuePool<byte[]> names =
      new ValuePool<>(name -> HASH.hashBytes(name).asLong(), Arrays::equals);
  final ValuePool<ChunkList> chunks =
      new ValuePool<>(list -> HASH.hashInt(list.hashCode()).asLong(), Object::equals);
  final ValuePool<String> texts =
      new ValuePool<>(text -> HASH.hashString(text, UTF_8).asLong(), Object::equals);
  final ValuePool<InodeAttributes> attributes =
      new ValuePool<>(value -> HASH.hashInt(value.hashCode()).asLong(), Object::equals);
  private final ValuePool<Xattrs> xattrs =
      new ValuePool<>(value -> put(HASH.newHasher(), value).hash().asLong(), Object::equals);
  private final ValuePool<InodeExtras> extras = new ValuePool<>(SharedValues::hash, Object::equals);

  InodeExtras share(InodeExtras read) {
    Optional<String> target = read.linkTarget().map(texts::share);
    return extras.share(
        new InodeExtras(read.contentVersion(), target, xattrs.share(read.xattrs()), read.times()));
  }

  private static long hash(InodeExtras value) {
    Hasher hasher =
        HASH.newHasher().putLong(value.contentVersion()).putInt(value.times().hashCode());
    value.linkTarget().ifPresent(target -> hasher.putString(target, UTF_8));
    return put(hasher, value.xattrs()).hash().asLong();
  }

  private static Hasher put(Hasher hasher, Xattrs value) {
    for (String name : value.names()) {
      hasher.putString(name, UTF_8).putBytes(value.get(name).orElseThrow());
    }
    return hasher;
  }
}
