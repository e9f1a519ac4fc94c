package org.rale.pg.config;

import org.rale.pg.rules.Policy;
import org.rale.ralectrl.output.Failure;

/**
 * The port for health checks.
 *
 * @param number 0 for none
 * @param explicit whether http_port is set
 */
public record HttpPort(int number, boolean explicit) {
  /** Turns PostgreSQL's 5432 into Patroni's 8008, and keeps servers on one machine apart. */
  private static final int OFFSET = 2576;

  private static final int MAX_PORT = 65535;

  static HttpPort of(SettingsFile file, Policy policy) throws Failure {
    int postgres = policy.address().port();
    if (file.text("http_port").isEmpty()) {
      int number = postgres + OFFSET;
      return new HttpPort(policy.fast() && number <= MAX_PORT ? number : 0, false);
    }
    int number = (int) file.number("http_port", 0, MAX_PORT);
    if (number == postgres) {
      throw file.invalid("http_port must differ from port, which is PostgreSQL's");
    }
    return new HttpPort(number, true);
  }
}
