package org.rale.pg.sim;

import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.pg.rules.model.Command;

/**
 * The agent's settings in postgresql.auto.conf. A reload that PostgreSQL ignores leaves the changed
 * file behind, and the next reload applies all of it, whoever asks for that one.
 */
final class AutoConf {
  String syncNames;
  long grant;
  @Nullable Address source;

  /** Whether primary_conninfo has the sites' login, and the name that goes with it. */
  boolean siteLogin;

  private final Postgres postgres;
  private boolean unloaded;

  AutoConf(Postgres postgres, @Nullable Address source, String syncNames) {
    this.postgres = postgres;
    this.source = source;
    siteLogin = postgres.machine.usesSiteLogin(source);
    this.syncNames = syncNames;
  }

  /** Writes the setting that a command changes, and returns whether it changes one. */
  boolean write(Command command) {
    if (command instanceof Command.SetSyncNames set) {
      syncNames = set.name();
    } else if (command instanceof Command.Grant set) {
      grant = set.term();
    } else if (command instanceof Command.Follow follow) {
      source = follow.source();
      siteLogin = postgres.machine.usesSiteLogin(source);
    } else if (command instanceof Command.Detach) {
      source = null;
    } else {
      return false;
    }
    unloaded = true;
    return true;
  }

  boolean isUnloaded() {
    return unloaded;
  }

  void reload() {
    if (postgres.machine.has(Trouble.RELOADS_IGNORED)) {
      return;
    }
    unloaded = false;
    postgres.syncCommit.set(syncNames);
    postgres.grantor.set(grant);
    if (source == null) {
      postgres.recovery.detach();
    } else if (!source.equals(postgres.recovery.source)) {
      postgres.recovery.follow(source);
    }
    World world = postgres.machine.world;
    world.commits.requireEnforced(world.store.state());
  }

  /** An administrator or a log rotation reloads now and then. */
  void tick() {
    if (unloaded && postgres.machine.world.dice.chance(0.02)) {
      reload();
    }
  }
}
