package org.rale.raled.config;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Tells the certificates of nodes from those of clients. */
public final class NodeCertificate {
  private static final String SERVER_AUTHENTICATION = "1.3.6.1.5.5.7.3.1";

  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;
  private static final Pattern COMMON_NAME = Pattern.compile("(?:^|[,+])CN=([^,+]+)");

  private NodeCertificate() {}

  /**
   * Whether the certificate says that it is for server authentication. One that does not say what
   * it is for is no node's: it may have been made for anybody.
   */
  public static boolean isOne(X509Certificate certificate) {
    try {
      List<String> uses = certificate.getExtendedKeyUsage();
      return uses != null && uses.contains(SERVER_AUTHENTICATION);
    } catch (CertificateParsingException e) {
      return false;
    }
  }

  /** Whether the certificate has this name or address, by the rules of Java's own check. */
  public static boolean names(X509Certificate certificate, String host) {
    if (isAddress(host)) {
      return alternatives(certificate, IP_ADDRESS).stream()
          .anyMatch(name -> address(name).equals(address(host)));
    }
    List<String> names = alternatives(certificate, DNS_NAME);
    if (names.isEmpty()) {
      Matcher common = COMMON_NAME.matcher(certificate.getSubjectX500Principal().getName());
      return common.find() && matches(common.group(1), host);
    }
    return names.stream().anyMatch(name -> matches(name, host));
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
    } catch (CertificateParsingException e) {
      return List.of();
    }
  }

  /** A star stands for a part of one label, or for all of it, if another label follows. */
  private static boolean matches(String name, String host) {
    if (name.lastIndexOf('*') > name.lastIndexOf('.')) {
      return false;
    }
    String pattern = Pattern.quote(name).replace("*", "\\E[^.]*\\Q") + "\\.?";
    return Pattern.compile(pattern, Pattern.CASE_INSENSITIVE).matcher(host).matches();
  }

  private static boolean isAddress(String host) {
    return NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host);
  }

  /** The one way to write it, without the interface. */
  private static String address(String text) {
    try {
      return InetAddress.getByName(text.replaceFirst("%.*", "")).getHostAddress();
    } catch (UnknownHostException e) {
      return text;
    }
  }
}
