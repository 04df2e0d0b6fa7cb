package io.leasefs.s3.access;

import com.google.common.collect.ImmutableSet;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.store.ObjectStore;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The file permissions with which one action may run: the caller's, those that a policy lends, or
 * either. The master then checks them. The caller's come first.
 */
public final class Permit {
  static final Permit NONE = new Permit(Optional.empty(), Optional.empty());

  private final List<ObjectStore> stores;

  Permit(Optional<Account> caller, Optional<Account> grantor) {
    ImmutableSet.Builder<ObjectStore> distinct = ImmutableSet.builder();
    caller.map(Account::store).ifPresent(distinct::add);
    grantor.map(Account::store).ifPresent(distinct::add);
    this.stores = distinct.build().asList();
  }

  boolean isEmpty() {
    return stores.isEmpty();
  }

  /** Runs a step, and runs it again with the lent permissions if the caller's do not suffice. */
  public <T> T attempt(Function<ObjectStore, T> step) {
    if (stores.size() > 1) {
      try {
        return step.apply(stores.getFirst());
      } catch (S3Exception | LeaseFsException failure) {
        if (!isRefusal(failure)) {
          throw failure;
        }
      }
    }
    return step.apply(stores.getLast());
  }

  /** The caller's store comes first. */
  public List<ObjectStore> stores() {
    return stores;
  }

  /** Whether other permissions may help. A version that the caller may not see seems missing. */
  public static boolean isRefusal(@Nullable RuntimeException failure) {
    return (failure instanceof LeaseFsException it && it.code() == ErrorCode.PERMISSION)
        || (failure instanceof S3Exception s3 && s3.error() == S3Error.NO_SUCH_VERSION);
  }

  /** Chooses in advance, for a step that cannot be repeated or that belongs to an upload. */
  public ObjectStore choose(Predicate<ObjectStore> suffices) {
    return stores.size() > 1 && suffices.test(stores.getFirst())
        ? stores.getFirst()
        : stores.getLast();
  }

  public boolean includes(ObjectStore store) {
    return stores.contains(store);
  }
}
