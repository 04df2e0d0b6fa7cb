package io.leasefs.common.security;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.AccountNames;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.security.auth.x500.X500Principal;

/**
 * An authenticated user or server. In a certificate's subject, CN is the name, OU is the role and
 * each O is a group. Ownership and revocation go by the name alone.
 *
 * @param groups sorted, without duplicates
 */
public record Identity(String name, Role role, List<String> groups) {
  public static final int MAX_GROUPS = 32;

  public Identity {
    checkName(name);
    groups = groups.stream().map(Identity::checkName).distinct().sorted().toList();
    if (groups.size() > MAX_GROUPS) {
      throw invalid(name + " has " + groups.size() + " groups; the limit is " + MAX_GROUPS);
    }
  }

  public Identity(String name, Role role) {
    this(name, role, List.of());
  }

  /** Returns a valid user or group name. Fails with INVALID_ARGUMENT for any other. */
  public static String checkName(String name) {
    return AccountNames.check(name);
  }

  /** Reads a certificate's subject without verifying the certificate. */
  public static Identity of(X509Certificate certificate) {
    return of(certificate.getSubjectX500Principal());
  }

  /** Reads a subject. Fails with INVALID_ARGUMENT unless it has one valid name and role. */
  public static Identity of(X500Principal subject) {
    List<String> names = values(subject, "CN");
    List<String> roles = values(subject, "OU");
    if (names.size() != 1 || roles.size() != 1) {
      throw invalidSubject(subject);
    }
    // A company's CA often adds an O such as "Example, Inc.", which cannot be a group.
    List<String> groups = values(subject, "O").stream().filter(AccountNames::isValid).toList();
    return new Identity(names.get(0), Role.parse(roles.get(0)), groups);
  }

  /** The subject of a certificate for this identity. */
  public X500Principal subject() {
    StringBuilder text = new StringBuilder("CN=" + name + ",OU=" + role);
    groups.forEach(group -> text.append(",O=").append(group));
    return new X500Principal(text.toString());
  }

  /** Whether file permissions do not apply to this identity. */
  public boolean isSuperuser() {
    return role == Role.ADMIN || role == Role.MASTER;
  }

  @Override
  public String toString() {
    return role + " " + name;
  }

  private static List<String> values(X500Principal subject, String type) {
    List<String> values = new ArrayList<>();
    try {
      for (Rdn rdn : new LdapName(subject.getName()).getRdns()) {
        Attribute attribute = rdn.toAttributes().get(type);
        if (attribute != null) {
          for (Object value : Collections.list(attribute.getAll())) {
            values.add(value instanceof String text ? text : "");
          }
        }
      }
    } catch (NamingException e) {
      throw invalidSubject(subject);
    }
    return values;
  }

  private static LeaseFsException invalidSubject(X500Principal subject) {
    return invalid(
        "the certificate subject '" + subject.getName() + "' does not give one name and one role",
        "use a subject such as CN=etl,OU=user");
  }
}
