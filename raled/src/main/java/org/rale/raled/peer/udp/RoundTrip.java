package org.rale.raled.peer.udp;

/**
 * The smoothed round trip to a peer and its mean deviation. As in RFC 6298 (2.3), the newest sample
 * has a weight of 1/8 in the mean and 1/4 in the deviation. Only the peer event loop writes; any
 * thread may read.
 */
public final class RoundTrip {
  /** No real path is slower. A longer sample is faulty or forged. */
  public static final long MAX_MICROS = 60_000_000;

  private static final double MEAN_WEIGHT = 1 / 8.0;
  private static final double DEVIATION_WEIGHT = 1 / 4.0;

  private double mean;
  private double meanDeviation;
  private volatile long smoothedMicros = PathQuality.UNKNOWN;
  private volatile long deviationMicros = PathQuality.UNKNOWN;

  /** Adds a sample. Samples below 0 or above a minute are ignored. */
  void sample(long micros) {
    if (micros < 0 || micros > MAX_MICROS) {
      return;
    }
    if (smoothedMicros == PathQuality.UNKNOWN) {
      mean = micros;
      meanDeviation = micros / 2.0;
    } else {
      meanDeviation += DEVIATION_WEIGHT * (Math.abs(micros - mean) - meanDeviation);
      mean += MEAN_WEIGHT * (micros - mean);
    }
    deviationMicros = Math.round(meanDeviation);
    smoothedMicros = Math.round(mean);
  }

  void forget() {
    smoothedMicros = PathQuality.UNKNOWN;
    deviationMicros = PathQuality.UNKNOWN;
  }

  long smoothedMicros() {
    return smoothedMicros;
  }

  long deviationMicros() {
    return deviationMicros;
  }
}
