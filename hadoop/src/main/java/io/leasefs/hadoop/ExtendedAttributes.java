package io.leasefs.hadoop;

import io.leasefs.common.model.Xattrs;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.hadoop.HadoopIllegalArgumentException;

/** Applies Hadoop's rules for the names of extended attributes. */
final class ExtendedAttributes {
  /**
   * HDFS restricts its other namespaces to the superuser or to itself. LeaseFS has no such
   * restriction, so it does not offer them.
   */
  private static final String USER = "user.";

  private ExtendedAttributes() {}

  /** Returns the stored form of a name, whose namespace Hadoop accepts in any case. */
  static String storedName(String name) {
    if (name.length() <= USER.length() || !name.toLowerCase(Locale.ROOT).startsWith(USER)) {
      throw new HadoopIllegalArgumentException(
          "'" + name + "': the name of an extended attribute must have the form user.NAME");
    }
    return USER + name.substring(USER.length());
  }

  static List<String> names(Xattrs all) {
    return all.names().stream().filter(name -> name.startsWith(USER)).toList();
  }

  /** Returns the named attributes, or throws if one is missing. */
  static Map<String, byte[]> select(Xattrs all, Collection<String> names) throws IOException {
    Map<String, byte[]> selected = new LinkedHashMap<>();
    for (String name : names) {
      String stored = storedName(name);
      selected.put(
          stored,
          all.get(stored)
              .orElseThrow(() -> new IOException(name + ": no such extended attribute")));
    }
    return selected;
  }
}
