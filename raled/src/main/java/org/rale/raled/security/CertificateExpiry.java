package org.rale.raled.security;

import io.netty.channel.EventLoopGroup;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.rale.raled.io.FatalErrors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns every day, from 30 days before the node's certificate expires. */
public final class CertificateExpiry {
  private static final Logger log = LoggerFactory.getLogger(CertificateExpiry.class);

  private CertificateExpiry() {}

  public static void watch(SecurityContext security, EventLoopGroup threads) {
    threads
        .next()
        .scheduleAtFixedRate(FatalErrors.guarded(() -> check(security)), 0, 1, TimeUnit.DAYS);
  }

  private static void check(SecurityContext security) {
    security.tls().flatMap(tls -> tls.credentials().expiry(Instant.now())).ifPresent(log::warn);
  }
}
