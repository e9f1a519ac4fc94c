package org.rale.pg.setup;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Text;
import org.rale.client.output.Failure;
import org.rale.pg.host.Disk;

/**
 * What a set-up has to do about the databases on this machine. Making it changes only the draft.
 *
 * @param adoption null if no database is adopted
 * @param inTheWay the databases that hold the port, and are empty or given up
 * @param version the major version of the local data; {@link Installation#NEWEST} if there are none
 */
record LocalDatabases(@Nullable DatabaseAdoption adoption, List<Database> inTheWay, int version) {
  static final String IGNORE_LOCAL = "--ignore-local";
  static final String REPLACE = "--replace";

  /** Stands among the options for the directory of a postgresql.conf that is outside the data. */
  static final String CONFIGURATION = "configuration";

  /**
   * @param founds whether this server makes the cluster's database
   * @param system the system identifier of the cluster's database; empty if it has none
   */
  static LocalDatabases of(
      DraftSettings draft,
      Map<String, String> options,
      Account postgres,
      Superuser superuser,
      List<Installation> installations,
      boolean founds,
      String system,
      ManagerCheck managers)
      throws Failure {
    boolean named = options.containsKey("--adopt");
    boolean ignoresLocal = options.containsKey(IGNORE_LOCAL);
    boolean undecided = draft.fresh && !named && !ignoresLocal && !hasDatabase(draft);
    List<Database> packaged = Database.packaged(postgres);
    List<Database> inTheWay = new ArrayList<>();
    List<Database> used = new ArrayList<>();
    List<Database> displaced = new ArrayList<>();
    for (Database each : packaged) {
      if (each.data().equals(Disk.real(draft.path("data_directory")))) {
        continue;
      }
      boolean candidate = undecided && (!options.containsKey("--port") || holdsPort(each, draft));
      if (candidate
          && (founds ? each.isActive() && !each.isEmpty() : each.system().equals(system))) {
        used.add(each);
      } else if (each.isActive()) {
        inTheWay.add(each);
      } else if (candidate && holdsPort(each, draft) && each.mayHaveData()) {
        displaced.add(each);
      }
    }
    if (used.size() > 1) {
      throw Failure.failed(
          "this machine has several databases: "
              + used.stream().map(each -> each.data().toString()).collect(Collectors.joining(", ")),
          "Choose one with --adopt DIRECTORY, or make a new one with --port and a free port.");
    } else if (used.size() == 1) {
      draft.set("data_directory", used.getFirst().data());
    } else if (!displaced.isEmpty()) {
      // Although it is stopped, its clients would take the new database for it.
      throw hasData(displaced.getFirst(), draft, founds);
    }
    managers.requireNone(draft.path("data_directory"));

    DatabaseAdoption adoption = null;
    int version = Installation.NEWEST;
    if (hasDatabase(draft)) {
      Path data = Disk.real(draft.path("data_directory"));
      version = versionOf(data, postgres);
      Installation programs = Installation.choose(installations, version);
      Database local =
          packaged.stream()
              .filter(each -> each.data().equals(data))
              .findFirst()
              .orElse(new Database(postgres, programs, data, configurationOf(data, options), null))
              .withSuperuser(superuser);
      adoption = adoptionOf(local, draft, founds, system, options.containsKey(REPLACE));
      if (adoption != null) {
        managers.requireNone(local);
        draft.set("data_directory", data);
        draft.set("port", options.getOrDefault("--port", local.setting("port")));
      } else if (local.debian() != null) {
        // The settings of an adopted database are lost, for example after a purge.
        draft.set("port", options.getOrDefault("--port", local.port()));
      }
      // If rale-pg.conf is lost, only the agent's last command line has this.
      String listened = EffectiveSettings.ofLastStart(local).getOrDefault(ListenAddresses.NAME, "");
      if (adoption == null && !listened.isEmpty()) {
        draft.keepListening(listened);
      }
    } else if (named) {
      throw Failure.failed(
          "%s has no database, or %s can't read it"
              .formatted(draft.get("data_directory"), Account.SELF.name()),
          "--adopt takes the directory that contains PG_VERSION.");
    }
    List<Database> holders = holders(inTheWay, draft, adoption);
    for (Database each : holders) {
      managers.requireNone(each);
      if (ignoresLocal) {
        continue;
      }
      if (named || adoption != null) {
        requireUnused(each, draft);
      } else if (!each.isEmpty()) {
        throw hasData(each, draft, founds);
      }
    }
    return new LocalDatabases(adoption, holders, version);
  }

  private static Path configurationOf(Path data, Map<String, String> options) {
    return options.containsKey(CONFIGURATION)
        ? Disk.real(Path.of(options.get(CONFIGURATION)))
        : data;
  }

  private static Failure hasData(Database database, DraftSettings draft, boolean founds) {
    return Failure.failed(
        "%s uses port %s and may have data, so it is left as it is"
            .formatted(database, draft.get("port")),
        howToAdopt(database, founds)
            + " To keep both, choose another --port. If you no longer need it, add "
            + IGNORE_LOCAL
            + ".");
  }

  /** Fails unless the holder of the port may give way to the database that was chosen. */
  static void requireUnused(Database holder, DraftSettings draft) throws Failure {
    if (holder.mayHaveData()) {
      throw Failure.failed(
          "%s uses port %s and may have data, so it is left as it is"
              .formatted(holder, draft.get("port")),
          "To adopt %s, repeat this command with %s, which stops and disables the other database, and keeps its files. To run both, add --port with a free port."
              .formatted(draft.get("data_directory"), IGNORE_LOCAL));
    }
  }

  private static String howToAdopt(Database database, boolean founds) {
    return (founds
            ? "To make it the cluster's database, run: rale-pg setup --adopt %s."
            : "To make it the cluster's database, run \"systemctl stop rale-pg\" on the other"
                + " servers, and then \"rale-pg setup --adopt %s --replace\" here.")
        .formatted(database.data());
  }

  /** Returns the survey of a server whose agent runs, so that nothing is in its way. */
  static LocalDatabases ofRunning(DraftSettings draft, Account postgres) throws Failure {
    return new LocalDatabases(
        null,
        List.of(),
        hasDatabase(draft)
            ? versionOf(draft.path("data_directory"), postgres)
            : Installation.NEWEST);
  }

  private static boolean hasDatabase(DraftSettings draft) {
    return Files.exists(draft.path("data_directory").resolve("PG_VERSION"));
  }

  private static boolean holdsPort(Database database, DraftSettings draft) throws Failure {
    return database.port().equals(draft.get("port"));
  }

  private static int versionOf(Path data, Account postgres) throws Failure {
    if (!postgres.test("-O", data)) {
      throw Failure.failed(
          "%s does not belong to the user %s".formatted(data, postgres.name()),
          "Change its owner, or run rale-pg setup as its owner, with --config FILE.");
    }
    // Before PostgreSQL 10 it has two parts, such as 9.6.
    return (int)
        Math.max(
            1,
            Text.number(
                postgres.read(data.resolve("PG_VERSION")).strip().replaceFirst("\\..*", "")));
  }

  /** Returns null if an agent has run these data for this cluster. */
  private static @Nullable DatabaseAdoption adoptionOf(
      Database local, DraftSettings draft, boolean founds, String system, boolean replaces)
      throws Failure {
    boolean hadAgent = Files.exists(Service.lockFile(draft.path("data_directory")));
    boolean belongs = system.equals(local.system());
    if (hadAgent && (belongs || (!draft.fresh && !replaces))) {
      return null;
    }
    if (!founds && !belongs && !replaces) {
      throw Failure.failed(
          "%s has a database, but another server provides that of the cluster %s"
              .formatted(local.data(), draft.get("cluster")),
          howToAdopt(local, founds) + " To keep both, give this one another name with --cluster.");
    }
    DatabaseAdoption adoption = new DatabaseAdoption(local);
    adoption.check(hadAgent || belongs);
    return adoption;
  }

  /** Returns the databases that hold the port, and fails unless it is free without them. */
  static List<Database> holders(
      List<Database> others, DraftSettings draft, @Nullable DatabaseAdoption adoption)
      throws Failure {
    List<Database> holders = new ArrayList<>();
    boolean explained =
        adoption != null ? holdsPort(adoption.database(), draft) : hasDatabase(draft);
    for (Database each : others) {
      if (holdsPort(each, draft)) {
        holders.add(each);
        // This database may be down because one that no package created has taken its port.
        explained |= each.isRunning();
      }
    }
    if (!explained) {
      requireFree(
          draft.settings().address().port(),
          adoption != null
              ? "Free the port, or choose another with --port."
              : "If a PostgreSQL with your data listens there, leave it running, and use --adopt"
                  + " DIRECTORY. Otherwise free the port, or choose another with --port.");
    }
    return holders;
  }

  private static void requireFree(int port, String hint) throws Failure {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(new InetSocketAddress(port));
    } catch (IOException e) {
      throw Failure.failed("port %d can't be used: %s".formatted(port, e.getMessage()), hint);
    }
  }

  /** Returns what the user has to agree to; empty if nothing is stopped. */
  String question(DraftSettings draft) throws Failure {
    StringBuilder text = new StringBuilder();
    for (Database each : inTheWay) {
      text.append(
          "The port is held by %s, which %s. It will be stopped and disabled.%n"
              .formatted(
                  each,
                  each.isEmpty()
                      ? "is empty"
                      : each.isStoppedWithoutTables() ? "has no tables" : "may have data"));
    }
    if (adoption != null) {
      text.append(
          """
          rale-pg can adopt %s. Back it up first. The data stays in %s.
          Its configuration is kept there too from now on, with rules for replication in pg_hba.conf.
          It will be stopped and disabled, and rale-pg will start it again with listen_addresses = %s.
          (For a new database beside it, answer no, and use --port with a free port.)
          """
              .formatted(
                  adoption.database(),
                  adoption.database().data(),
                  draft.settings().listenAddresses()));
    }
    return text.isEmpty() ? "" : text + "No data is deleted.";
  }
}
