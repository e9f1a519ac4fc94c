package org.rale.settings;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The units of time and size. As in PostgreSQL, those of size are powers of 1024. */
public enum Unit {
  MILLISECONDS("ms", 1),
  SECONDS("s", 1000),
  MINUTES("min", 60_000),
  HOURS("h", 3_600_000),
  DAYS("d", 86_400_000),
  BYTES("B", 1),
  KILOBYTES("kB", 1L << 10),
  MEGABYTES("MB", 1L << 20),
  GIGABYTES("GB", 1L << 30),
  TERABYTES("TB", 1L << 40);

  final String symbol;

  /** The length in milliseconds, or the size in bytes. */
  final long factor;

  Unit(String symbol, long factor) {
    this.symbol = symbol;
    this.factor = factor;
  }

  /** Returns the unit with this symbol or name, in any case; null if there is none. */
  static @Nullable Unit named(String text) {
    for (Unit unit : values()) {
      if (unit.symbol.equalsIgnoreCase(text) || unit.name().equalsIgnoreCase(text)) {
        return unit;
      }
    }
    return null;
  }

  boolean isTime() {
    return compareTo(BYTES) < 0;
  }

  String plural() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Formats milliseconds or bytes in the largest unit of this kind that divides them. */
  String format(long amount) {
    String text = Long.toString(amount);
    for (Unit unit : values()) {
      if (unit.isTime() == isTime() && unit != BYTES && amount > 0 && amount % unit.factor == 0) {
        text = amount / unit.factor + " " + unit.symbol;
      }
    }
    return text;
  }
}
