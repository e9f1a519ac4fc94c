package org.rale.tls;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;

/** Inspects a single certificate: its purpose, and the hosts or the user that it names. */
public final class Certificates {
  private static final String SERVER_AUTHENTICATION = "1.3.6.1.5.5.7.3.1";
  private static final String CLIENT_AUTHENTICATION = "1.3.6.1.5.5.7.3.2";
  private static final String ANY_PURPOSE = "2.5.29.37.0";
  private static final String BASIC_CONSTRAINTS = "2.5.29.19";
  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;
  private static final String OCTET = "(25[0-5]|2[0-4][0-9]|[01]?[0-9]?[0-9])";
  private static final Pattern IPV4 = Pattern.compile(OCTET + "(\\." + OCTET + "){3}");

  private Certificates() {}

  /**
   * Whether a server may use the certificate. One without an extended key usage is unrestricted.
   */
  public static boolean isForServers(X509Certificate certificate) {
    return allows(certificate, SERVER_AUTHENTICATION);
  }

  /**
   * Whether a client may use the certificate. One without an extended key usage is unrestricted.
   */
  public static boolean isForClients(X509Certificate certificate) {
    return allows(certificate, CLIENT_AUTHENTICATION);
  }

  private static boolean allows(X509Certificate certificate, String purpose) {
    try {
      List<String> purposes = certificate.getExtendedKeyUsage();
      return purposes == null || purposes.contains(purpose) || purposes.contains(ANY_PURPOSE);
    } catch (CertificateParsingException _) {
      return false;
    }
  }

  /** Old roots have no basic constraints that could mark them as authorities. */
  public static boolean isAuthority(X509Certificate certificate) {
    return certificate.getBasicConstraints() >= 0
        || (certificate.getExtensionValue(BASIC_CONSTRAINTS) == null
            && certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal()));
  }

  public static boolean isValidAt(X509Certificate certificate, Instant time) {
    return !time.isBefore(certificate.getNotBefore().toInstant())
        && !time.isAfter(certificate.getNotAfter().toInstant());
  }

  /**
   * Whether the certificate is for this host name or address. Case and a final dot make no
   * difference. The common name counts only if there is no alternative DNS name.
   */
  public static boolean names(X509Certificate certificate, String host) {
    return namesExactly(certificate, host)
        || (!isAddress(host)
            && hostNames(certificate).stream().anyMatch(name -> covers(name, canonical(host))));
  }

  /** Like {@link #names}, but a wildcard does not count. */
  public static boolean namesExactly(X509Certificate certificate, String host) {
    return isAddress(host)
        ? alternatives(certificate, IP_ADDRESS).stream()
            .anyMatch(name -> address(name).equals(address(host)))
        : hostNames(certificate).contains(canonical(host));
  }

  /** Returns the addresses and host names among the certificate's alternative names. */
  public static List<String> hosts(X509Certificate certificate) {
    return Stream.of(IP_ADDRESS, DNS_NAME)
        .flatMap(type -> alternatives(certificate, type).stream())
        .map(Certificates::spelling)
        .distinct()
        .toList();
  }

  /** Returns an address or a host name as {@link #hosts} spells it. */
  public static String spelling(String host) {
    return isAddress(host) ? address(host) : canonical(host);
  }

  public static boolean hasWildcard(X509Certificate certificate) {
    return hostNames(certificate).stream().anyMatch(name -> name.contains("*"));
  }

  private static List<String> hostNames(X509Certificate certificate) {
    List<String> names = alternatives(certificate, DNS_NAME);
    return (names.isEmpty() ? commonName(certificate).stream() : names.stream())
        .map(Certificates::canonical)
        .toList();
  }

  /** Returns a host name in lower case and without a final dot. */
  public static String canonical(String name) {
    return (name.endsWith(".") ? name.substring(0, name.length() - 1) : name)
        .toLowerCase(Locale.ROOT);
  }

  /** An asterisk matches all or part of the first label, if another label follows. */
  private static boolean covers(String wildcard, String host) {
    int star = wildcard.indexOf('*');
    if (star < 0 || star > wildcard.indexOf('.')) {
      return false;
    }
    String before = wildcard.substring(0, star);
    String after = wildcard.substring(star + 1);
    int end = host.length() - after.length();
    return end >= star
        && end <= host.indexOf('.')
        && host.startsWith(before)
        && host.endsWith(after);
  }

  private static List<String> alternatives(X509Certificate certificate, int type) {
    try {
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      return names == null
          ? List.of()
          : names.stream()
              .filter(name -> name.get(0).equals(type))
              .map(name -> name.get(1).toString())
              .toList();
    } catch (CertificateParsingException _) {
      return List.of();
    }
  }

  static boolean isAddress(String host) {
    return host.contains(":") || IPV4.matcher(host).matches();
  }

  /** Returns the address in one spelling, without an interface. Never asks the resolver. */
  private static String address(String text) {
    String bare = text.replaceFirst("%.*", "");
    try {
      return InetAddress.getByName(bare.contains(":") ? "[" + bare + "]" : bare).getHostAddress();
    } catch (UnknownHostException _) {
      return text;
    }
  }

  /**
   * Returns the most specific common name of the subject: bob for {@code
   * CN=bob,CN=Users,DC=example}. Empty if there is none, or if two are equally specific.
   */
  public static Optional<String> commonName(X509Certificate certificate) {
    try {
      List<Rdn> parts = new LdapName(certificate.getSubjectX500Principal().getName()).getRdns();
      // A subject begins with its most general part, but some issuers write it backwards.
      if (parts.isEmpty() || isTopLevel(parts.getFirst()) || !isTopLevel(parts.getLast())) {
        parts = parts.reversed();
      }
      for (Rdn part : parts) {
        Attribute name = part.toAttributes().get("CN");
        if (name != null) {
          return name.size() == 1 && name.get() instanceof String text
              ? Optional.of(text)
              : Optional.empty();
        }
      }
      return Optional.empty();
    } catch (NamingException _) {
      return Optional.empty();
    }
  }

  private static boolean isTopLevel(Rdn part) {
    return List.of("DC", "C", "O").contains(part.getType().toUpperCase(Locale.ROOT));
  }

  /**
   * Returns the certificates with this key's certificate first; empty if the key matches none. If
   * it matches several, the earliest in the list is used.
   */
  public static Optional<List<X509Certificate>> ownFirst(
      List<X509Certificate> certificates, PrivateKey key) {
    for (X509Certificate each : certificates) {
      if (belongsTo(key, each)) {
        List<X509Certificate> ordered = new ArrayList<>(certificates);
        ordered.remove(each);
        ordered.add(0, each);
        return Optional.of(ordered);
      }
    }
    return Optional.empty();
  }

  private static boolean belongsTo(PrivateKey key, X509Certificate certificate) {
    if (key instanceof RSAKey own) {
      return certificate.getPublicKey() instanceof RSAKey certified
          && own.getModulus().equals(certified.getModulus());
    }
    try {
      Signature signature =
          Signature.getInstance(
              key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : key.getAlgorithm());
      signature.initSign(key);
      signature.update(certificate.getSignature());
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      signature.update(certificate.getSignature());
      return signature.verify(signed);
    } catch (GeneralSecurityException _) {
      return false;
    }
  }
}
