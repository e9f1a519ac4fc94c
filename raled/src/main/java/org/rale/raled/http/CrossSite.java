package org.rale.raled.http;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.util.NetUtil;
import java.util.function.Predicate;
import org.rale.tls.Certificates;

/**
 * Detects requests that a browser sends on behalf of another website. A browser makes no preflight
 * request before a plain POST, so any page that is open on a DBA's machine could change keys.
 */
final class CrossSite {
  static final String REFUSAL =
      "Cross-site requests may not make changes. Send this request with a program such as curl"
          + " instead of a browser.\n";

  static final String OTHER_HOST =
      "This node answers a browser only under its own names. Use its IP address, or add this name"
          + " to http_host_names in raled.conf.\n";

  private CrossSite() {}

  /**
   * Whether a browser asks for a host name that is not the node's. The owner of a name can point it
   * at any address (DNS rebinding), and the browser then lets the owner's pages read the answers.
   *
   * @param isOwnName gets a name in lower case, without a final dot
   */
  static boolean asksOtherHost(HttpRequest request, Predicate<String> isOwnName) {
    String authority = request.headers().get(HttpHeaderNames.HOST);
    if (authority == null || !isBrowser(request.headers())) {
      return false;
    }
    int colon = authority.lastIndexOf(':');
    String host =
        Certificates.canonical(
            colon > authority.lastIndexOf(']') ? authority.substring(0, colon) : authority);
    return !(NetUtil.isValidIpV4Address(host)
        || NetUtil.isValidIpV6Address(host)
        || host.equals("localhost")
        || host.endsWith(".localhost")
        || isOwnName.test(host));
  }

  /**
   * A GET without TLS has neither Origin nor Sec-Fetch-Site, and some browsers let a script replace
   * User-Agent, but none lets it remove Accept-Language. The fetch of Node.js sends that header
   * too, with Sec-Fetch-Mode, which a browser never sends without Sec-Fetch-Site.
   */
  private static boolean isBrowser(HttpHeaders headers) {
    String agent = headers.get(HttpHeaderNames.USER_AGENT, "");
    return headers.contains(HttpHeaderNames.ORIGIN)
        || headers.contains("sec-fetch-site")
        || (headers.contains(HttpHeaderNames.ACCEPT_LANGUAGE)
            && !headers.contains("sec-fetch-mode"))
        || (agent.startsWith("Mozilla/")
            && !agent.contains("(compatible;")
            && !agent.contains("PowerShell/"));
  }

  /** Whether another website may have caused the request, and it may change data. */
  static boolean changes(HttpRequest request) {
    HttpMethod method = request.method();
    if (method.equals(HttpMethod.GET) || method.equals(HttpMethod.HEAD)) {
      return false;
    }
    HttpHeaders headers = request.headers();
    String origin = headers.get(HttpHeaderNames.ORIGIN);
    return "cross-site".equalsIgnoreCase(headers.get("sec-fetch-site"))
        || (origin != null && !host(origin).equalsIgnoreCase(headers.get(HttpHeaderNames.HOST)));
  }

  /** Returns host and port of {@code http://host:port}. The origin {@code null} has none. */
  private static String host(String origin) {
    int scheme = origin.indexOf("://");
    return scheme < 0 ? "" : origin.substring(scheme + 3);
  }
}
