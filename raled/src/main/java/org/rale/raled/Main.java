package org.rale.raled;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.Security;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.InstalledFiles;
import org.rale.raled.config.ConfigReader;
import org.rale.raled.config.Loaded;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.io.NativeCode;
import org.rale.raled.log.Logs;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.process.ExitCode;
import org.rale.raled.process.PidFile;
import org.rale.raled.process.RuntimePreloader;
import org.rale.raled.process.UncaughtErrors;
import org.rale.raled.startup.ConfigSearch;
import org.rale.raled.startup.FreshStart;
import org.rale.raled.startup.Preflight;
import org.rale.settings.Problem;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/**
 * The entry point: reads the options and the configuration, then either checks the machine or runs
 * a {@link Daemon}.
 */
public final class Main {
  /**
   * The system property that scripts/raled sets when it has put this process into the background. A
   * Java process can't fork, so {@code --daemon} is refused without it.
   */
  static final String DETACHED_PROPERTY = "rale.detached";

  /**
   * The system property that scripts/raled sets if standard input and standard error are a
   * terminal.
   */
  static final String TERMINAL_PROPERTY = "rale.terminal";

  private final Map<String, String> environment;
  private final ConfigSearch search;
  private final Function<NodeConfig, Node> nodeFactory;
  private final @Nullable BufferedReader terminal;
  private final PrintStream out;
  private final PrintStream err;

  /**
   * @param environment the environment of the process
   * @param nodeFactory creates the node, which opens nothing before {@link Node#start}
   * @param terminal reads the operator's answers, or null if there is no terminal
   */
  public Main(
      Map<String, String> environment,
      ConfigSearch search,
      Function<NodeConfig, Node> nodeFactory,
      @Nullable BufferedReader terminal,
      PrintStream out,
      PrintStream err) {
    this.environment = environment;
    this.search = search;
    this.nodeFactory = nodeFactory;
    this.terminal = terminal;
    this.out = out;
    this.err = err;
  }

  /** Runs the daemon and exits with one of {@link ExitCode}. */
  public static void main(String[] args) {
    // Java would remember addresses for half a minute. A member that has moved is dialled anew at
    // once, and each attempt must look its name up.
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
    System.exit(new Main(environment, search, RaleNode::new, terminal, out, err).run(args));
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
      out.println("raled " + version());
      return ExitCode.OK;
    }
    boolean detached = Boolean.getBoolean(DETACHED_PROPERTY);
    if (options.daemon && options.foreground) {
      return usage("--daemon and --foreground exclude each other");
    }
    if (options.daemon && !options.check && !detached) {
      return usage("--daemon is the work of the launcher: start scripts/raled, not the jar");
    }
    String findConflict = findConflict(options);
    if (findConflict != null) {
      return usage(findConflict);
    }
    Function<NodeConfig, Node> factory = nodeFactory;
    if (options.rejoin) {
      try {
        List<MemberAddress> servers =
            options.server == null ? List.of() : MemberAddress.parse(options.server);
        factory = config -> new RejoiningNode(config, servers, nodeFactory);
      } catch (IllegalArgumentException e) {
        return usage(e.getMessage());
      }
    }
    return runConfigured(options, new Logs.Mode(options.verbose, detached), factory);
  }

  /** The release; unknown if the classes are not in their jar. */
  static String version() {
    String version = Main.class.getPackage().getImplementationVersion();
    return version == null ? "(not packed)" : version;
  }

  /** Returns an error message if options exclude each other, otherwise null. */
  private static @Nullable String findConflict(Options options) {
    long modes =
        Stream.of(options.rejoin, options.restore != null, options.forceNewCluster)
            .filter(given -> given)
            .count();
    if (modes > 1) {
      return "--rejoin, --restore and --force-new-cluster exclude each other";
    }
    if (options.check && modes > 0) {
      return "--check changes nothing: it goes without --rejoin, --restore and --force-new-cluster";
    }
    if (options.server != null && !options.rejoin) {
      return "--server goes with --rejoin";
    }
    return options.confirm != null && !options.forceNewCluster
        ? "--confirm goes with --force-new-cluster"
        : null;
  }

  private int usage(@Nullable String message) {
    err.println("raled: " + message);
    err.println("Try 'raled --help' for more information.");
    return ExitCode.USAGE;
  }

  private int runConfigured(
      Options options, Logs.Mode logMode, Function<NodeConfig, Node> factory) {
    Optional<Path> file = Optional.ofNullable(options.config).or(search::find);
    if (file.isEmpty()) {
      return usage("no --config given, and none of these exists: " + search.places());
    }
    Loaded loaded = ConfigReader.read(file.get(), environment);
    loaded.problems().forEach(problem -> err.println(problem.render()));
    if (loaded.config().isEmpty()) {
      int errors = loaded.errors().size();
      err.println(
          "raled: " + errors + (errors == 1 ? " error" : " errors") + " in the configuration");
      return ExitCode.USAGE;
    }
    NodeConfig config = loaded.config().get();
    Path pidFile =
        Optional.ofNullable(options.pidFile)
            .orElseGet(() -> PidFile.defaultPath(config.ralePort()));
    if (options.check) {
      return check(file.get(), config, pidFile);
    }
    int exitCode = foundCluster(options, config);
    return exitCode == ExitCode.OK
        ? serve(file.get(), config, loaded.problems(), pidFile, logMode, factory)
        : exitCode;
  }

  /**
   * Writes the file of a new cluster if an option asks for that. Returns one of {@link ExitCode}.
   */
  private int foundCluster(Options options, NodeConfig config) {
    if (options.restore == null && !options.forceNewCluster) {
      return ExitCode.OK;
    }
    String problem = Preflight.listeningProblem(config);
    if (problem != null) {
      err.println("raled: " + problem);
      return ExitCode.FAILED;
    }
    FreshStart fresh = new FreshStart(config, terminal, err);
    return options.restore != null ? fresh.restore(options.restore) : fresh.force(options.confirm);
  }

  private int check(Path file, NodeConfig config, Path pidFile) {
    out.println("ok      configuration " + file);
    // The same exit code as a start that fails for this reason: the configuration is correct, but
    // the machine is not ready.
    return Preflight.check(config, pidFile, out) ? ExitCode.OK : ExitCode.FAILED;
  }

  private int serve(
      Path file,
      NodeConfig config,
      List<Problem> warnings,
      Path pidFile,
      Logs.Mode logMode,
      Function<NodeConfig, Node> factory) {
    // Before the logs are opened, because syslog needs Netty.
    NativeCode.chooseDirectory(config.dataDirectory());
    Logs logs = Logs.ofProcess(logMode);
    try {
      logs.apply(config);
    } catch (IOException e) {
      err.println("raled: " + e.getMessage());
      return ExitCode.FAILED;
    }
    try {
      UncaughtErrors.install(logs::close);
      if (!logs.isOnStandardError()) {
        warnings.forEach(Daemon::log);
      }
      Daemon daemon = new Daemon(file, environment, config, factory.apply(config), logs);
      return daemon.run(pidFile, out, err);
    } catch (RuntimeException | Error e) {
      // UncaughtErrors would find the logs closed.
      LoggerFactory.getLogger(Main.class).error("raled ends after an unexpected failure", e);
      err.println("raled: unexpected failure, please report it with the log: " + e);
      return ExitCode.FAILED;
    } finally {
      logs.close();
    }
  }
}
