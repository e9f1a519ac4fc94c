package org.rale.pg.supervisor;

import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.rale.pg.config.DurabilityExceptions;
import org.rale.pg.host.Host;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.server.session.SqlSession;

/**
 * Makes the subscriptions of a primary commit synchronously. Otherwise they confirm rows to the
 * publisher that no standby has, and the publisher never sends those again.
 */
public final class Subscriptions {
  /** Disabled ones count, since they apply rows from the moment that they are enabled. */
  public static final String AT_RISK =
      """
      select subname as name, quote_ident(subname) as quoted, datname as database,
        quote_ident(datname) as quoted_database, subsynccommit as value
      from pg_subscription join pg_database d on d.oid = subdbid
      where lower(subsynccommit) not in ('%s') order by datname, subname
      """
          .formatted(String.join("', '", Durability.SAFE));

  /**
   * Others queue behind the statement's lock, so it waits only as long as the session's
   * lock_timeout, and commits without a standby. An event trigger could take any time.
   */
  private static final String CORRECTION =
      "set local statement_timeout = 1000; alter subscription %s set (synchronous_commit = on)";

  private record Subscription(
      String name, String quoted, String database, String quotedDatabase, String value) {
    String entry() {
      return DurabilityExceptions.entry("subscription", name);
    }
  }

  private final Host host;
  private final Predicate<String> hasLockedLogin;
  private final Executor background;
  private final AtomicBoolean running = new AtomicBoolean();
  private final AtomicBoolean news = new AtomicBoolean();
  private final Set<Subscription> failed = ConcurrentHashMap.newKeySet();

  Subscriptions(Host host, Predicate<String> hasLockedLogin, Executor background) {
    this.host = host;
    this.hasLockedLogin = hasLockedLogin;
    this.background = background;
  }

  /**
   * Begins the corrections that are due, in the background. Returns the entries of {@link
   * DurabilityExceptions} for those that need no warning, because no attempt has failed.
   */
  List<String> correct(SqlSession session) throws SQLException {
    if (host.settings().policy().mode() == Policy.Mode.OFF) {
      return List.of();
    }
    List<Subscription> due =
        session.query(AT_RISK, Subscription.class).stream().filter(this::isDue).toList();
    failed.retainAll(due);
    if (!due.isEmpty() && running.compareAndSet(false, true)) {
      background.execute(() -> {
        due.stream().filter(this::isDue).forEach(this::alter);
        running.set(false);
      });
    }
    return due.stream().filter(each -> !failed.contains(each)).map(Subscription::entry).toList();
  }

  /** Returns true once after a correction or a first failure, which the report should show. */
  boolean hasNews() {
    return news.getAndSet(false);
  }

  private boolean isDue(Subscription subscription) {
    return !host.settings().durabilityExceptions().entries().contains(subscription.entry());
  }

  private void alter(Subscription subscription) {
    String subject =
        "synchronous_commit of the subscription %s in the database %s from %s to on"
            .formatted(subscription.quoted(), subscription.quotedDatabase(), subscription.value());
    try {
      // Each login that waits for a lock would take up a connection slot.
      if (hasLockedLogin.test(subscription.database())) {
        throw new SQLException("a system catalog is locked", SqlSession.LOCK_NOT_AVAILABLE);
      }
      try (SqlSession session = SqlSession.open(host, subscription.database())) {
        session.change(CORRECTION.formatted(subscription.quoted()));
      }
      news.set(true);
      host.log()
          .info(
              "changed %s, so that a failover loses none of its rows; to prevent that, add %s to %s"
                  .formatted(subject, subscription.entry(), DurabilityExceptions.KEY));
    } catch (SQLException e) {
      if (failed.add(subscription)) {
        news.set(true);
        host.log()
            .warn(
                "could not change %s, and will try again: %s"
                    .formatted(subject, SqlSession.describe(e)));
      }
    }
  }
}
