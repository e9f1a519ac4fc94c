package org.rale.raled.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CrossSiteTest {
  private static boolean refused(HttpMethod method, String... headers) {
    HttpRequest request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, method, "/v3/kv/put");
    request.headers().set("host", "10.0.0.1:2379");
    for (int at = 0; at < headers.length; at += 2) {
      request.headers().set(headers[at], headers[at + 1]);
    }
    return CrossSite.changes(request);
  }

  @Test
  void postWithoutBrowserHeadersIsAllowed() {
    assertThat(refused(HttpMethod.POST)).isFalse();
  }

  @Test
  void crossOriginWritesAreRefused() {
    assertThat(refused(HttpMethod.POST, "origin", "https://example.com")).isTrue();
    assertThat(refused(HttpMethod.POST, "origin", "http://10.0.0.1:8080")).isTrue();
    assertThat(refused(HttpMethod.POST, "origin", "null")).isTrue();
    assertThat(refused(HttpMethod.POST, "sec-fetch-site", "cross-site")).isTrue();
    assertThat(refused(HttpMethod.DELETE, "origin", "https://example.com")).isTrue();
  }

  @Test
  void sameOriginWritesAndCrossOriginReadsAreAllowed() {
    assertThat(
            refused(
                HttpMethod.POST, "origin", "http://10.0.0.1:2379", "sec-fetch-site", "same-origin"))
        .isFalse();
    assertThat(refused(HttpMethod.GET, "sec-fetch-site", "cross-site")).isFalse();
    assertThat(refused(HttpMethod.HEAD, "origin", "https://example.com")).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "other.test:2379 | origin: http://other.test:2379 | true",
        "other.test | sec-fetch-site: same-origin | true",
        "other.test | user-agent: Mozilla/5.0 (X11; Linux x86_64) Gecko/20100101 Firefox/128.0 |"
            + " true",
        "other.test | user-agent: script & accept-language: * | true",
        "db1.test.other.test | sec-fetch-site: none | true",
        "10.0.0.1.other.test | sec-fetch-site: none | true",
        "DB1.test.:8443 | sec-fetch-site: none | false",
        "localhost:1 | sec-fetch-site: none | false",
        "10.9.9.9:2379 | sec-fetch-site: none | false",
        "[::1]:2379 | sec-fetch-site: none | false",
        "[::1] | sec-fetch-site: none | false",
        "alias.test | user-agent: curl/8.0 | false",
        "alias.test | accept-language: * & sec-fetch-mode: cors | false",
        "alias.test | user-agent: Mozilla/5.0 (Windows NT) WindowsPowerShell/5.1 | false",
      })
  void unknownHostNameIsRefusedOnlyForBrowsers(String host, String headers, boolean refused) {
    HttpRequest request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, "/");
    request.headers().set("host", host);
    for (String header : headers.split(" & ")) {
      String[] parts = header.split(": ", 2);
      request.headers().set(parts[0], parts[1]);
    }
    assertThat(CrossSite.asksOtherHost(request, "db1.test"::equals)).isEqualTo(refused);
  }
}
