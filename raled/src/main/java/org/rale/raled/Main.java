package org.rale.raled;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.Build;
import org.rale.InstalledFiles;
import org.rale.clusterdb.StandardInput;
import org.rale.owner.Owner;
import org.rale.owner.Root;
import org.rale.raled.config.AuthoredConfig;
import org.rale.raled.config.ForeignConfig;
import org.rale.raled.config.Loaded;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.io.NativeCode;
import org.rale.raled.log.Logs;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.process.ExitCode;
import org.rale.raled.process.PidFile;
import org.rale.raled.process.RuntimePreloader;
import org.rale.raled.process.StartException;
import org.rale.raled.process.UncaughtErrors;
import org.rale.raled.startup.ConfigSearch;
import org.rale.raled.startup.FreshStart;
import org.rale.raled.startup.OneTimeOption;
import org.rale.raled.startup.Preflight;
import org.rale.raled.startup.rejoin.Rejoin;
import org.rale.settings.ConfigProblem;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/**
 * The entry point: reads the options and the configuration, then either checks the machine or runs
 * a {@link Daemon}.
 *
 * @param environment the environment of the process
 * @param nodeFactory creates the node, which opens nothing before {@link NodeLifecycle#start}
 * @param terminal reads the operator's answers, or null if there is no terminal
 */
public record Main(
    Map<String, String> environment,
    ConfigSearch search,
    Function<NodeConfig, NodeLifecycle> nodeFactory,
    @Nullable BufferedReader terminal,
    PrintStream out,
    PrintStream err) {
  /**
   * The system property that scripts/raled sets if standard input and standard error are a
   * terminal.
   */
  static final String TERMINAL_PROPERTY = "rale.terminal";

  /** Runs the daemon and exits with one of {@link ExitCode}. */
  public static void main(String[] args) {
    // Java would remember addresses for half a minute. Each attempt to dial must resolve the name
    // again, in case the member has moved.
    Security.setProperty("networkaddress.cache.ttl", "0");
    Security.setProperty("networkaddress.cache.negative.ttl", "0");
    InstalledFiles.avoidSpawnHelper();
    InstalledFiles.pin();
    RuntimePreloader.preload();
    PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    PrintStream err = new PrintStream(System.err, true, StandardCharsets.UTF_8);
    Map<String, String> environment = System.getenv();
    ConfigSearch search = ConfigSearch.of(environment, System.getProperty("user.home", ""));
    BufferedReader terminal =
        Boolean.getBoolean(TERMINAL_PROPERTY)
            ? new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
            : null;
    // After a failed start, there may still be non-daemon threads, which would keep the process
    // alive.
    System.exit(new Main(environment, search, DaemonNode::new, terminal, out, err).run(args));
  }

  /** Does everything that {@link #main} does, except for the exit. */
  public int run(String... args) {
    Options options = new Options();
    CommandLine commandLine =
        new CommandLine(options).setAllowOptionsAsOptionParameters(false).setUsageHelpWidth(80);
    try {
      commandLine.parseArgs(args);
    } catch (ParameterException e) {
      return usage(e.getMessage());
    }
    if (options.help) {
      commandLine.usage(out);
      return ExitCode.OK;
    }
    if (options.version) {
      out.println(Build.CURRENT.versionLine("raled"));
      return ExitCode.OK;
    }
    String conflict = findConflict(options);
    if (conflict != null) {
      return usage(conflict);
    }
    if (terminal != null && StandardInput.NAME.equals(options.restore)) {
      return usage(
          "--restore - reads standard input, which is a terminal: redirect it, or name a file");
    }
    List<MemberAddress> servers;
    try {
      servers = options.server == null ? List.of() : MemberAddress.parse(options.server);
    } catch (IllegalArgumentException e) {
      return usage(e.getMessage());
    }
    return runConfigured(options, servers);
  }

  /** Returns an error message if options exclude each other, otherwise null. */
  private static @Nullable String findConflict(Options options) {
    if (options.daemon && options.foreground) {
      return "--daemon and --foreground cannot be used together";
    }
    if (options.daemon
        && !options.check
        && !options.validate
        && !Boolean.getBoolean(Daemon.DETACHED_PROPERTY)) {
      return "--daemon needs the launcher: start scripts/raled, not the jar";
    }
    long modes =
        Stream.of(options.rejoin, options.restore != null, options.forceNewCluster)
            .filter(given -> given)
            .count();
    if (modes > 1) {
      return "--rejoin, --restore and --force-new-cluster cannot be used together";
    }
    if ((options.check || options.validate) && modes > 0) {
      return (options.check ? "--check" : "--validate")
          + " changes nothing: it can't be combined with --rejoin, --restore or"
          + " --force-new-cluster";
    }
    if (options.exitWhenDone && (modes == 0 || options.daemon)) {
      return "--exit-when-done requires --rejoin, --restore or --force-new-cluster, without"
          + " --daemon";
    }
    if (options.replace && options.restore == null && options.server == null) {
      return "--replace requires --restore, or --rejoin with --server";
    }
    if (options.server != null && !options.rejoin) {
      return "--server requires --rejoin";
    }
    return options.confirm != null && !options.forceNewCluster
        ? "--confirm requires --force-new-cluster"
        : null;
  }

  private int usage(@Nullable String message) {
    err.println("raled: " + message);
    err.println("Try 'raled --help' for more information.");
    return ExitCode.USAGE;
  }

  private int runConfigured(Options options, List<MemberAddress> servers) {
    Optional<Path> file = Optional.ofNullable(options.config).or(search::find);
    if (file.isEmpty()) {
      return usage("no --config given, and none of these exists: " + search.places());
    }
    AuthoredConfig read = AuthoredConfig.read(file.get(), environment);
    Loaded loaded = read.loaded();
    loaded.shown().forEach(problem -> err.println(problem.render()));
    if (loaded.config().isEmpty()) {
      int errors = loaded.errors().size();
      err.println(
          "raled: " + errors + (errors == 1 ? " error" : " errors") + " in the configuration");
      return ExitCode.USAGE;
    }
    NodeConfig config = loaded.config().get();
    if (options.validate && !options.check) {
      out.println("ok      configuration " + file.get());
      return ExitCode.OK;
    }
    Path pidFile =
        options.pidFile == null ? PidFile.defaultPath(config.ralePort()) : options.pidFile;
    FileChannel backup;
    ForeignConfig foreign;
    try {
      backup = options.restore == null ? null : openEarly(options.restore);
      foreign = dropRoot(options, read.author(), config);
      if (foreign != null) {
        List<ConfigProblem> warnings = new ArrayList<>();
        config = foreign.confine(config, warnings::add);
        warnings.forEach(warning -> err.println(warning.render()));
        warnings.addAll(0, loaded.problems());
        loaded = new Loaded(Optional.of(config), warnings);
      }
    } catch (IOException e) {
      err.println("raled: " + e.getMessage());
      return ExitCode.FAILED;
    }
    if (options.check) {
      out.println("ok      configuration " + file.get());
      // The exit code of a start that fails for this reason: the configuration is correct, but the
      // machine is not ready.
      return Preflight.check(config, file.get(), pidFile, out) ? ExitCode.OK : ExitCode.FAILED;
    }
    FreshStart fresh = new FreshStart(file.get(), config, !options.exitWhenDone, terminal, err);
    Optional<String> skipped = Optional.empty();
    try {
      if (options.restore != null) {
        skipped = fresh.restore(options.restore, backup, options.replace);
      } else if (options.forceNewCluster) {
        skipped = fresh.force(options.confirm);
      } else if (!options.rejoin) {
        Preflight.requireFixedPlace(config, file.get());
        OneTimeOption.forget(config.dataDirectory());
      }
    } catch (StartException e) {
      err.println("raled: " + e.getMessage());
      return e.exitCode();
    }
    if (options.exitWhenDone && !options.rejoin) {
      return ExitCode.OK;
    }
    return serve(options, servers, file.get(), loaded, skipped, foreign, pidFile);
  }

  /** Opens standard input, or a backup that perhaps only root may read; otherwise returns null. */
  private @Nullable FileChannel openEarly(Path backup) throws IOException {
    if (backup.equals(StandardInput.NAME)) {
      return StandardInput.copy(System.in, environment);
    }
    return Root.isCurrentUser() && Files.isRegularFile(backup) ? Root.open(backup) : null;
  }

  /**
   * Becomes the service user who owns the node's files. A repair runs as the owner of the data,
   * whoever that is, so that the node can open them afterwards.
   *
   * @return null unless a service owns the configuration, and raled runs as another user
   */
  private @Nullable ForeignConfig dropRoot(
      Options options, Optional<Owner> author, NodeConfig config) throws IOException {
    boolean repairs = options.rejoin || options.restore != null || options.forceNewCluster;
    Optional<Owner> owner = repairs ? Owner.of(config.dataDirectory()) : Optional.empty();
    if (owner.isEmpty()) {
      owner = Owner.serviceOf(config.dataDirectory());
    }
    if (owner.isEmpty()) {
      owner = author;
      if (owner.isPresent() && !owner.get().canWrite(config.dataDirectory())) {
        err.println(
            "raled: running as root; hooks run as user "
                + owner.get().name()
                + ", who owns "
                + owner.get().entry());
        return new ForeignConfig(owner.get(), options.daemon);
      }
    }
    for (Path path : config.logging().files(options.daemon)) {
      if (owner.isEmpty()) {
        owner = Owner.serviceOf(path);
      }
    }
    if (owner.isPresent()) {
      Root.become(owner.get());
      err.println(
          "raled: running as user " + owner.get().name() + ", who owns " + owner.get().entry());
      if (author.isPresent() && author.get().uid() != owner.get().uid()) {
        return new ForeignConfig(author.get(), options.daemon);
      }
    }
    return null;
  }

  /**
   * @param skipped the warning of an option that was not repeated
   */
  private int serve(
      Options options,
      List<MemberAddress> servers,
      Path file,
      Loaded loaded,
      Optional<String> skipped,
      @Nullable ForeignConfig foreign,
      Path pidFile) {
    NodeConfig config = loaded.config().orElseThrow();
    // Before the logs are opened, because syslog needs Netty.
    NativeCode.chooseDirectory(config.dataDirectory());
    Logs logs =
        Logs.ofProcess(
            new Logs.Mode(options.verbose, Boolean.getBoolean(Daemon.DETACHED_PROPERTY)));
    try {
      logs.apply(config);
    } catch (IOException e) {
      err.println("raled: " + e.getMessage());
      return ExitCode.FAILED;
    }
    try {
      UncaughtErrors.install(logs::close);
      if (!logs.isOnStandardError()) {
        loaded.problems().forEach(Daemon::log);
      }
      skipped.ifPresent(warning -> warn(warning, logs));
      Rejoin rejoin =
          options.rejoin
              ? new Rejoin(config.raleConfig(), servers, Rejoin.Timeouts.DEFAULT, config.security())
              : null;
      NodeLifecycle node = nodeFactory.apply(config);
      if (rejoin != null && options.replace) {
        allowOtherClusterOnce(rejoin, options, file, config.dataDirectory())
            .ifPresent(warning -> warn(warning, logs));
      }
      if (rejoin != null && config.keyDirectory().isPresent()) {
        rejoin.assumeTokens();
      }
      if (rejoin != null && options.exitWhenDone) {
        rejoin.requireAgreement();
        var _ = rejoin.done().thenRun(() -> node.requestStop(true));
      }
      int code =
          new Daemon(file, foreign, environment, config, node, rejoin, logs).run(pidFile, out, err);
      if (code == ExitCode.OK
          && options.exitWhenDone
          && rejoin != null
          && !rejoin.done().isDone()) {
        err.println("raled: stopped before the node had rejoined: repeat the command");
        return ExitCode.FAILED;
      }
      return code;
    } catch (IOException e) {
      err.println("raled: " + e.getMessage());
      return ExitCode.FAILED;
    } catch (RuntimeException | Error e) {
      // UncaughtErrors would find the logs closed.
      LoggerFactory.getLogger(Main.class).error("raled is exiting after an unexpected failure", e);
      err.println("raled: unexpected failure, please report it with the log: " + e);
      return ExitCode.FAILED;
    } finally {
      logs.close();
    }
  }

  /** An init script may discard standard error, and its user may never read the log. */
  private void warn(String warning, Logs logs) {
    err.println("raled: warning: " + warning);
    if (!logs.isOnStandardError()) {
      LoggerFactory.getLogger(Main.class).warn("{}", warning);
    }
  }

  /**
   * Left in a start command, {@code --replace} would keep the node from starting before the others,
   * and would give up its data for whichever cluster answers at {@code --server}.
   *
   * @return a warning if an earlier start had the option
   */
  private static Optional<String> allowOtherClusterOnce(
      Rejoin rejoin, Options options, Path file, Path data) throws IOException {
    List<String> words =
        List.of("--rejoin", "--replace", "--server", String.valueOf(options.server));
    OneTimeOption start = new OneTimeOption(String.join(" ", words), "");
    if (options.exitWhenDone) {
      rejoin.allowOtherCluster();
    } else if (start.isRecordedIn(data)) {
      return Optional.of(start.warning(file, words));
    } else {
      rejoin.allowOtherCluster();
      var _ = rejoin.done().thenRun(() -> record(start, data));
    }
    return Optional.empty();
  }

  private static void record(OneTimeOption start, Path data) {
    try {
      start.write(data);
    } catch (IOException e) {
      LoggerFactory.getLogger(Main.class)
          .warn(
              "could not record the rejoin, so remove --replace before the next start: {}",
              e.toString());
    }
  }
}
