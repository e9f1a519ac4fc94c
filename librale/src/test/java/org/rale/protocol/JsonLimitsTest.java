package org.rale.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.rale.request.Limits;

class JsonLimitsTest {
  private static String reply(String line) {
    ParsedLine parsed =
        new CommandParser(Limits.MAX_VALUE_BYTES)
            .parse(line.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
    return new String(ReplyRenderer.render((ParsedLine.Rejected) parsed), StandardCharsets.UTF_8);
  }

  @Test
  void S_17_parsingStopsAtTokenLimit() {
    assertThat(reply("{'x':1,'y':1,'id':'last'}")).contains("unknown member 'x'", "last");
    assertThat(reply("{" + "'x':1,".repeat(Json.MAX_REQUEST_TOKENS) + "'id':'last'}"))
        .contains("unknown member 'x'")
        .doesNotContain("last");
  }

  @Test
  void S_17_tokensOfASkippedValueCountToo() {
    String half = "[{'a':[]},1" + ",1".repeat(Json.MAX_REQUEST_TOKENS / 2) + "]";
    assertThat(reply("{'x':" + half + ",'id':['last']}")).contains("member 'x'", "[\"last\"]");
    assertThat(reply("{'id':[" + half + "," + half + "]}")).contains("BAD_REQUEST", "Token count");
    assertThat(reply("{'id':[" + half)).contains("BAD_REQUEST", "end-of-input");
  }

  /** Counts memory instead of time: each search for the nearest name takes some. */
  @Test
  void S_17_manyInvalidElementsCauseBoundedAllocation() {
    String element = "{'" + "x".repeat(64) + "':1}";
    String list = "'then':[" + String.join(",", Collections.nCopies(128, element)) + "],";
    String line = "{'command':'TXN'," + list.repeat(35) + "'id':'last'}";
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    assertThat(reply(line)).contains("duplicate member 'then'", "last");

    long before = threads.getCurrentThreadAllocatedBytes();
    reply(line);

    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(50L * line.length());
  }

  @Test
  void S_17_overlongFieldNameIsRejected() {
    assertThat(reply("{'" + "x".repeat(2_000) + "':1}")).contains("BAD_REQUEST", "Name length");
  }

  @Test
  void wrongCloseMarkerIsReportedWithItsColumnAlone() {
    assertThat(reply("{'id':[}}"))
        .contains("at column 8: Unexpected close marker")
        .doesNotContain("Source");
  }
}
