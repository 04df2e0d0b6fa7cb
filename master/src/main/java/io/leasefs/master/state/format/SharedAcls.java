package io.leasefs.master.state.format;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import java.util.List;

/**
 * Keeps one instance of each ACL, list and entry that is in use. A master that has loaded a
 * checkpoint therefore needs no more memory for them than the one that wrote it.
 */
public final class SharedAcls {
  private static final Interner<Acl> ACLS = Interners.newWeakInterner();
  private static final Interner<List<AclEntry>> LISTS = Interners.newWeakInterner();
  private static final Interner<AclEntry> ENTRIES = Interners.newWeakInterner();

  private SharedAcls() {}

  public static Acl share(Acl acl) {
    return acl.isEmpty()
        ? Acl.NONE
        : ACLS.intern(new Acl(share(acl.access()), share(acl.defaults())));
  }

  private static List<AclEntry> share(List<AclEntry> entries) {
    return LISTS.intern(List.copyOf(entries.stream().map(ENTRIES::intern).toList()));
  }
}
