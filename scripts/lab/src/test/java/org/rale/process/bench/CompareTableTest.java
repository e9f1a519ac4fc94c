package org.rale.process.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class CompareTableTest {
  private static final MachineLimits LIMITS = new MachineLimits(200, 100, 400_000, 400);

  @Test
  void tableShowsThroughputRatioToRale() {
    CompareTable table =
        new CompareTable(
            LIMITS,
            256,
            1_000,
            10,
            List.of(new CompareTable.Name("rale", "RALE"), new CompareTable.Name("etcd", "etcd 3")),
            List.of(new IdleCost(1.5, 80, 45, 120), new IdleCost(0.5, 30, 10, 40)),
            List.of(
                row("put", new Measurement(1_000, 0.9, 6, 1.8, 0.7, 0, "")),
                row("etcdctl-put", new Measurement(20, 50, 90, 0.1, 0.7, 0, ""))));
    assertThat(table.text().lines().skip(3))
        .containsExactly(
            "an idle node                       % of core        MB    own MB   wakes/s",
            "                 RALE                   1.50        80        45       120",
            "                 etcd 3                 0.50        30        10        40",
            "",
            "under way                               op/s    p50 ms    p99 ms CPU ms/op"
                + "  client's  of limit  "
                + " RALE is",
            // Three bare nodes take 400 us.
            "put-1            RALE                   1000     0.900     6.000     1.800"
                + "     0.700     0.400",
            "                 etcd 3                  500     1.500     9.000     2.400"
                + "     0.700     0.200  "
                + "  2.00 x",
            "etcdctl-put-1    RALE                     20    50.000    90.000     0.100"
                + "     0.700",
            "                 etcd 3                  500     1.500     9.000     2.400"
                + "     0.700            "
                + "  0.04 x");
  }

  private static CompareTable.Row row(String operation, Measurement rale) {
    return new CompareTable.Row(
        new LoadShape(operation, 1), List.of(rale, new Measurement(500, 1.5, 9, 2.4, 0.7, 0, "")));
  }
}
