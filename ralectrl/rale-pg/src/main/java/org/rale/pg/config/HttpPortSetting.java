package org.rale.pg.config;

import org.rale.client.output.Failure;

/**
 * The port for health checks.
 *
 * @param number 0 for none
 * @param explicit whether http_port is set
 */
public record HttpPortSetting(int number, boolean explicit) {
  /** Turns PostgreSQL's 5432 into Patroni's 8008, and keeps servers on one machine apart. */
  private static final int OFFSET = 2576;

  private static final int MAX_PORT = 65535;

  static HttpPortSetting of(SettingsFile file, boolean fast) throws Failure {
    int postgres = file.get(Setting.PORT);
    Integer given = file.optional(Setting.HTTP_PORT);
    if (given == null) {
      int number = postgres + OFFSET;
      return new HttpPortSetting(fast && number <= MAX_PORT ? number : 0, false);
    }
    if (given == postgres) {
      throw file.invalid(
          Setting.HTTP_PORT,
          "http_port must differ from port, which is PostgreSQL's",
          "Choose another port, or 0 for none.");
    }
    return new HttpPortSetting(given, true);
  }
}
