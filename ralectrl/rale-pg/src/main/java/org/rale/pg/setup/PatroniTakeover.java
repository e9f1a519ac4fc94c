package org.rale.pg.setup;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.Text;
import org.rale.client.config.ConfigFile;
import org.rale.client.connection.Deadline;
import org.rale.client.os.Subprocess;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Processes;
import org.rale.pg.managers.Managers;
import org.rale.pg.managers.Program;
import org.rale.pg.store.ClusterStore;
import org.rale.settings.ConfigProblem;
import org.rale.settings.EditorText;

/**
 * The steps of {@code setup --from-patroni} that come before and after an ordinary adoption. No
 * agent starts until Patroni is paused in its store and has stopped on every server, and no
 * standby's agent before the primary's. So there is one writable server wherever the steps are
 * interrupted.
 */
final class PatroniTakeover {
  /** Without its file, Patroni can't be started by accident. */
  private static final String RETIRED = ".rale-pg";

  private static final Duration PATIENCE = Duration.ofMinutes(5);
  private static final long POLL_MS = 100;
  private static final long PATRONICTL_POLL_MS = 1000;

  final PatroniSettings settings;
  private final Path file;
  private final Account postgres;
  private final SetupListener listener;
  private List<String> members = List.of();

  /** Whether the primary may refuse the takeover because of receivers that only it can see. */
  private boolean primaryDecides;

  PatroniTakeover(Path file, Account postgres, SetupListener listener) throws Failure {
    this.file = file;
    this.postgres = postgres;
    this.listener = listener;
    List<ConfigProblem> problems = new ArrayList<>();
    String text =
        EditorText.read(present(), "Name the file that Patroni runs with.", problems)
            .orElseThrow(() -> ConfigFile.invalid(problems.getFirst()));
    Yaml local = Yaml.parse(file.toString(), text);
    // Once Patroni has stopped, only the place of its file or of this command tells where it ran.
    List<Path> directories = new ArrayList<>(Managers.workingDirectoriesOfPatroni(file));
    directories.addAll(List.of(Disk.parent(file), Path.of("").toAbsolutePath()));
    this.settings = PatroniSettings.of(local, directories, postgres);
    if (!settings.obstacle().isEmpty()) {
      throw refusal(settings.obstacle(), "start/ADOPTION.md says how to adopt a database by hand.");
    } else if (!Program.PATRONI.hasUsed(settings.data())) {
      throw refusal(
          "Patroni has not run a database in " + settings.data(),
          "Run this as root and, if data_dir is relative, in Patroni's working directory.");
    }
  }

  private Path present() {
    Path retired = Disk.withSuffix(file, RETIRED);
    return Files.notExists(file) && Files.exists(retired) ? retired : file;
  }

  static Failure refusal(String reason, String hint) {
    return Failure.failed("can't take over from Patroni: " + reason, hint);
  }

  private Database database(DraftSettings draft) throws Failure {
    Path data = settings.data();
    Installation named = Installation.in(draft.path("bin_directory"), postgres);
    List<Installation> available = new ArrayList<>(named == null ? List.of() : List.of(named));
    available.addAll(Installation.all(postgres));
    Installation programs =
        Installation.choose(
            available, (int) Text.number(postgres.read(data.resolve("PG_VERSION")).strip()));
    // An earlier attempt may have moved the configuration.
    boolean outside = Files.exists(settings.configuration().resolve("postgresql.conf"));
    return new Database(
        postgres,
        programs,
        data,
        outside ? settings.configuration() : data,
        null,
        superuser(draft.settings()));
  }

  Superuser superuser(Settings agent) {
    return Superuser.of(agent, Account.bytesOf(settings.passfile()));
  }

  private boolean isStandby() {
    return Files.exists(settings.data().resolve("standby.signal")) && !wasLeader();
  }

  /** If Patroni has its file back, an earlier attempt was abandoned, and its marker is stale. */
  private boolean wasLeader() {
    return Files.exists(marker()) && Files.notExists(file);
  }

  /** Marks the server that was Patroni's running primary when the takeover began. */
  private Path marker() {
    return Sibling.PATRONI_LEADER.of(settings.data());
  }

  /** Checks all that can be checked while Patroni runs, and changes nothing. */
  private Database check(DraftSettings draft, ClusterState state) throws Failure {
    Database database = database(draft);
    new DatabaseAdoption(database).check(/* mayBeStandby= */ true);
    if (state.has(Key.SYSTEM) && !state.system().equals(database.system())) {
      throw refusal(
          "the cluster " + draft.get("cluster") + " has another database",
          "Choose another name with --cluster.");
    }
    for (Managers.Manager manager : managers(draft).atBoot()) {
      if (!manager.isPackagedUnit()
          && !(manager.program() == Program.PATRONI && manager.source().endsWith(".service"))) {
        throw refusal(manager.problem(), manager.remedy());
      }
      if (manager.program() == Program.PATRONI && endsWithItsChildren(manager.source())) {
        throw refusal(
            "stopping " + manager.source() + " would kill PostgreSQL too",
            "Set KillMode=process with systemctl edit " + manager.source() + ".");
      }
    }
    List<Yaml> listed = patronictl("list", "-f", "json").items();
    members = listed.stream().map(member -> member.text("Member")).toList();
    boolean otherLeads =
        state.has(Key.SYSTEM)
            || listed.stream()
                .anyMatch(member ->
                    member.text("Role").equals("Leader")
                        && !member.text("Member").equals(settings.local().text("name")));
    // Once the cluster has a database, an agent never starts this server as a second primary.
    boolean takenOver = state.has(Key.SYSTEM) && !draft.fresh;
    if (!takenOver && !isStandby() && (otherLeads || !(database.isRunning() || wasLeader()))) {
      throw refusal(
          "this server is neither a standby nor the running primary",
          "Let Patroni repair it first.");
    }
    if (!takenOver) {
      var _ = RewindRules.of(database, settings.user("replication"));
    }
    return database;
  }

  /**
   * Checks the takeover, and describes it. A dry run lists what needs consent instead of failing.
   */
  TakeoverPlan plan(DraftSettings draft, ClusterState state, Map<String, String> options)
      throws Failure {
    draft.applyTolerance();
    AdoptionReview review =
        AdoptionReview.of(check(draft, state), draft, state, /* fromPatroni= */ true);
    List<String> untranslated = new ArrayList<>(settings.untranslated());
    if (review != null) {
      if (!options.containsKey("--dry-run")) {
        review.requireConsent(options);
      }
      primaryDecides =
          review.guarantee().namesReceivers() && !options.containsKey(AdoptionReview.CONSENT);
      untranslated.addAll(review.notes(draft));
    }
    Map<String, String> imported = new TreeMap<>(draft.values());
    imported
        .keySet()
        .removeIf(key ->
            !settings.settings().containsKey(key)
                && !Set.of("cluster", "node", "host", "port", "data_directory").contains(key));
    return new TakeoverPlan(
        List.of(
            "pause Patroni's cluster, stop and disable Patroni here, and rename "
                + file
                + " to "
                + Disk.name(file)
                + RETIRED,
            "wait until that is done on every server"
                + (members.isEmpty() ? "" : " (" + String.join(", ", members) + ")")
                + ", so run it there too",
            "let "
                + settings.user("replication")
                + " log in to the database postgres wherever it may replicate, for pg_rewind",
            isStandby()
                ? "wait until rale-pg runs the primary, and restart this standby under the agent"
                : "restart this primary under the agent, which interrupts writes briefly",
            "drop the replication slots of Patroni's members"),
        imported,
        untranslated);
  }

  private static boolean endsWithItsChildren(String unit) throws Failure {
    String mode = Account.SYSTEMD.property(unit, "KillMode");
    return mode.equals("control-group") || mode.equals("mixed");
  }

  private Managers managers(DraftSettings draft) {
    return new Managers(settings.data(), draft.file);
  }

  /** Returns when this server may be adopted. */
  void prepare(DraftSettings draft, ClusterStore store) throws Failure, InterruptedException {
    pause(draft);
    // Roles may have changed until the pause.
    ClusterState state = store.read();
    var _ = check(draft, state);
    if (wasLeader() || (!isStandby() && !state.has(Key.SYSTEM))) {
      postgres.write(marker(), "", /* secret= */ true);
    } else {
      postgres.delete(marker());
    }
    stop(draft);
    Database database = database(draft);
    Deadline deadline = Deadline.in(PATIENCE);
    // A member's key outlives its Patroni by at most Patroni's ttl.
    while (!store.read().has(Key.SYSTEM)) {
      List<Yaml> left = patronictl("list", "-f", "json").items();
      if (left.isEmpty()) {
        break;
      }
      await(
          deadline,
          "waiting until Patroni has stopped, and its store has noticed, on "
              + left.stream()
                  .map(member -> member.text("Member"))
                  .collect(Collectors.joining(", ")),
          PATRONICTL_POLL_MS);
    }
    addRestoreCommand(database);
    if (!draft.fresh && store.read().has(Key.SYSTEM)) {
      return;
    } else if (!isStandby()) {
      requirePaused();
      if (database.isRunning()) {
        slots().dropIdle(database);
      }
    }
    while (isStandby() && !store.read().hasPrimary()) {
      await(deadline, "waiting for rale-pg to take over the primary", POLL_MS);
    }
  }

  private void await(Deadline deadline, String waiting, long pauseMs)
      throws Failure, InterruptedException {
    if (deadline.isOver()) {
      throw Failure.failed(
          "gave up " + waiting,
          "PostgreSQL is still running. Run this command on every server, at the same time.");
    }
    listener.waiting(waiting);
    Thread.sleep(pauseMs);
  }

  /**
   * Unless it is paused, Patroni stops PostgreSQL when it ends, and another one promotes a standby.
   */
  private void pause(DraftSettings draft) throws Failure, InterruptedException {
    Deadline verdict = Deadline.in(PATIENCE);
    while (primaryDecides && isStandby() && !patronictl("show-config").isOn("pause")) {
      await(
          verdict, "waiting for this command on the primary to pause Patroni", PATRONICTL_POLL_MS);
    }
    // The pause fails if another server was faster, so the result is read from the store.
    if (!patronictl("show-config").isOn("pause") && run("pause", "--wait").succeeded()) {
      listener.changed("paused Patroni's cluster");
    }
    requirePaused();
    Deadline deadline = Deadline.in(PATIENCE);
    while (!processes(draft).isEmpty()
        && !PatroniSettings.savedIn(settings.data(), postgres).isOn("pause")) {
      await(deadline, "waiting for Patroni to notice the pause", PATRONICTL_POLL_MS);
    }
  }

  private void requirePaused() throws Failure {
    if (!patronictl("show-config").isOn("pause")) {
      throw refusal(
          "its cluster is not paused",
          "Start Patroni, run patronictl pause --wait, and repeat this command.");
    }
  }

  private List<Long> processes(DraftSettings draft) {
    return managers(draft).running().stream()
        .filter(manager -> manager.program() == Program.PATRONI)
        .map(Managers.Manager::pid)
        .filter(pid -> pid > 0)
        .toList();
  }

  private void stop(DraftSettings draft) throws Failure {
    for (Managers.Manager manager : managers(draft).atBoot()) {
      if (manager.program() == Program.PATRONI) {
        Account.SYSTEMD.changeLinks("disable", "--now", manager.source());
        listener.changed("stopped and disabled " + manager.source());
      }
    }
    for (long pid : processes(draft)) {
      ProcessHandle.of(pid).ifPresent(ProcessHandle::destroy);
      if (!Processes.await(
          PATIENCE.toMillis(), POLL_MS, () -> Processes.commandLine(pid).isEmpty())) {
        throw refusal(
            "Patroni, process " + pid + ", does not stop", "Stop it, and repeat this command.");
      }
      listener.changed("stopped Patroni, process " + pid);
    }
    if (Files.exists(file)) {
      Account.owning(Disk.parent(file)).rename(file, Disk.withSuffix(file, RETIRED));
      listener.changed("renamed " + file + " to " + Disk.name(file) + RETIRED);
    }
  }

  private void addRestoreCommand(Database database) throws Failure {
    String command = settings.restoreCommand();
    if (!command.isEmpty() && database.setting("restore_command").isEmpty()) {
      Path main = database.configuration().resolve("postgresql.conf");
      String line =
          SharedConfiguration.NONE
              .with(Map.of("restore_command", command), List.of())
              .settingLines()
              .getFirst();
      postgres.write(
          main, postgres.read(main) + "\n" + Account.bytesOf(line) + "\n", /* secret= */ true);
      listener.changed("added restore_command to " + main);
    }
  }

  void finish(Summary summary) throws Failure {
    postgres.delete(marker());
    slots().dropOfStandby(summary, superuser(summary.settings()));
  }

  private PatroniSlots slots() {
    return new PatroniSlots(settings, members, postgres, listener);
  }

  private Subprocess.Result run(String... arguments) throws Failure {
    return postgres.run(
        Stream.concat(
                Stream.of(
                    "env",
                    "LC_ALL=C.UTF-8",
                    "timeout",
                    "120",
                    "patronictl",
                    "-c",
                    present().toString()),
                Stream.of(arguments))
            .toArray(String[]::new));
  }

  private Yaml patronictl(String... arguments) throws Failure {
    Subprocess.Result result = run(arguments);
    if (!result.succeeded()) {
      List<String> errors = result.errorLines();
      throw refusal(
          "patronictl "
              + arguments[0]
              + " failed as user "
              + postgres.name()
              + (errors.isEmpty() ? "" : " (" + errors.getLast() + ")"),
          "It must be on the PATH, and reach Patroni's store. If that is gone, stop Patroni"
              + " everywhere, and use --adopt DIRECTORY.");
    }
    return Yaml.parse("the output of patronictl", result.out());
  }
}
