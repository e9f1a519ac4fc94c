package org.rale.process;

import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A command under LOCK, a hook and PostgreSQL see what the caller of RALE's program has set up. One
 * probe runs with and without RALE in between, and only what the manual lists may differ.
 */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class InheritanceIT {
  private static final Path POSTGRESQL =
      Path.of(System.getenv().getOrDefault("RALE_PG_BIN", "/usr/lib/postgresql/15/bin"));
  private static final Path SCRIPTS = Checkout.ROOT.resolve("scripts");
  private static final List<String> AGENT_SCRIPTS =
      List.of(
          "rale-pg",
          "guard",
          "guard-caller",
          "guard-helper",
          "guard-lease",
          "guard-processes",
          "guard-watchdog",
          "restore");

  /** Every lowercase word, and each uppercase name that is assigned. */
  private static final Pattern NAME =
      Pattern.compile("\\b([a-z][a-z0-9_]*\\b|[A-Z][A-Z_]*(?=:?=))");

  /** Writes what it has inherited to the file that its first argument names. */
  private static final String PROBE =
      """
      #!/bin/bash
      report() {
        LC_ALL=C
        while IFS= read -r -d '' entry; do printf 'variable %q\\n' "$entry"; done </proc/$$/environ
        printf 'argument %q\\n' "${@:2}" | cat -n
        printf 'directory %q\\n' "$(pwd -P)"
        grep -E '^(Umask|SigBlk)' /proc/self/status
        ignored=0x$(sed -n 's/^SigIgn:\\s*//p' /proc/self/status)
        printf 'SigIgn: %x\\n' $((ignored & ~(3 << 31)))
        ((!(ignored >> 32 & 1))) || echo 'signal 33 is ignored'
        cat /proc/self/limits
        for link in /proc/$$/fd/*; do
          [[ $link -ef $0 || ! -h $link ]] || echo descriptor "${link##*/}" \\
            "$(readlink "$link" | tr -d 0-9)" $(grep -E '^(pos|flags)' "${link/fd/fdinfo}")
        done
      }
      (report "$@" >"$1.new") && mv "$1.new" "$1"
      """;

  /** The beginning of each caller's script. */
  private static final String SETTINGS =
      """
      umask 027
      ulimit -S -n 900
      export latin1="$(printf 'M\\374ller')" empty= lines='a
      b'
      """;

  /** What only bash can pass on. The function alone fills more than one part of LOCK's copy. */
  private static final String FUNCTIONS =
      """
      eval "fail() { echo $(printf %0100000d 0); }"
      export -f fail
      set -o pipefail -o errexit
      export SHELLOPTS
      """;

  private static final String DESCRIPTORS =
      """
      exec 3<../probe.txt 4>>log 5<. 6</dev/null 7<>log 9</dev/null
      read -r _ <&3
      [ -z "$BASH" ] || eval 'exec 10<log 63< <(:)'
      set -- "$@" "$latin1" '' "$(printf '\\303\\274 *')"
      """;

  /** Variables that each shell sets for itself. */
  private static final String OF_SHELLS = "variable (\\$')?(_|SHLVL|IFS)=.*";

  /** The C library reserves it. Its posix_spawn, which starts the caller, leaves it ignored. */
  private static final String RESERVED_SIGNAL = "signal 33 is ignored";

  @TempDir static Path home;
  private Path probe;
  private Daemon store;
  private Path work;

  @BeforeAll
  void start() throws Exception {
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxr-xr-x"));
    probe = home.resolve("probe");
    install(Files.writeString(home.resolve("probe.txt"), PROBE), probe);
    layOutAsInstalled();
    store = new Daemon(home, 1);
    store.set("cluster_members", store.founder()).start();
    Until.holds("a leader", () -> store.says("role", "leader"));
  }

  @AfterAll
  void stop() {
    store.close();
  }

  @BeforeEach
  void makeDirectory() throws IOException {
    work = Files.createTempDirectory(home, "w");
    Files.setPosixFilePermissions(work, PosixFilePermissions.fromString("rwxrwxrwx"));
  }

  @ParameterizedTest
  @CsvSource({
    // The launcher's interpreter is bash on Red Hat's systems.
    "checkout, dash, dash, C, false",
    "checkout, bash, dash, , true",
    "checkout, bash, bash, POSIX, false",
    "installed, dash, dash, C.UTF-8, true",
    "installed, bash, dash, , false",
    "installed, bash, bash, C, true",
  })
  void commandUnderLockSeesWhatItWouldUnderFlock(
      String layout, String shell, String interpreter, String locale, boolean descriptorsAndBytes)
      throws Exception {
    String script =
        SETTINGS
            + (shell.equals("bash") ? FUNCTIONS : "")
            + (descriptorsAndBytes ? DESCRIPTORS : "unset latin1\n")
            + (locale == null ? "" : "export LC_ALL=" + locale + "\n")
            + "exec env --ignore-signal=PIPE,QUIT,TSTP,USR2,XFSZ --block-signal=ALRM a.b=c \"$@\"";
    List<String> lock = new ArrayList<>(List.of(interpreter, launcher(layout, "ralectrl")));
    if (interpreter.equals("bash")) {
      lock.add(1, "--posix");
    }
    lock.addAll(List.of("-s", "127.0.0.1:" + store.dstorePort, "--timeout=60", "LOCK", "a", "--"));
    lock.addAll(List.of(probe.toString(), "actual", "a b"));

    succeeds(caller(shell, script, List.of("flock", "-o", ".", "" + probe, "expected", "a b")));
    succeeds(caller(shell, script, lock));

    assertSame("actual", "variable RALE_LOCK_(NAME|KEY|TOKEN|LEASE)=.*");
  }

  /**
   * Returns a script whose command has ALRM blocked, USR2 ignored, and finds another env.
   *
   * @param option what that env does with --default-signal
   */
  private String withOtherEnv(String option) throws Exception {
    Path bin = Files.createDirectory(work.resolve("bin"));
    String env = "#!/bin/bash\n[[ $1 != --default-signal* ]] || %s\nexec /usr/bin/env \"$@\"\n";
    install(Files.writeString(work.resolve("env.txt"), env.formatted(option)), bin.resolve("env"));
    return "exec env --block-signal=ALRM --ignore-signal=USR2 PATH=%s:$PATH \"$@\"".formatted(bin);
  }

  @ParameterizedTest
  @CsvSource({"shift, ''", "shift, 3<.", "exit 125, ''"})
  void commandHasItsCallersSignalsEvenIfEnvDoesNotUnblock(String option, String descriptor)
      throws Exception {
    String script = withOtherEnv(option) + " " + descriptor;
    List<String> lock = new ArrayList<>(List.of(launcher("checkout", "ralectrl")));
    lock.addAll(List.of("-s", "127.0.0.1:" + store.dstorePort, "--timeout=60", "LOCK", "a", "--"));
    lock.addAll(List.of("grep", "^Sig[BI]", "/proc/self/status"));

    assertThat(caller("bash", script, lock).start().waitFor()).isZero();

    assertThat(work.resolve("output")).content().matches("SigBlk:\t0+2000\nSigIgn:\t\\w+0800\n");
  }

  @Test
  void hookHasRaledsSignalMaskEvenIfEnvDoesNotUnblock() throws Exception {
    Daemon node = new Daemon(work, 2);
    node.set("on_role_change", "'[ -e mask ] || exec grep SigBlk /proc/self/status >mask'");
    List<String> raled =
        List.of(launcher("checkout", "raled"), "-c", "" + node.config(), "-p", "pid");

    withRaled(caller("bash", withOtherEnv("shift"), raled), "mask");

    assertThat(work.resolve("mask")).content().matches("SigBlk:\t0+2000\n");
  }

  @ParameterizedTest
  @CsvSource({"exit 7, 7", "kill -TERM $$, 143"})
  void commandWithDescriptorsPassesOnItsExitCode(String command, int code) throws Exception {
    List<String> lock = new ArrayList<>(List.of(launcher("checkout", "ralectrl")));
    lock.addAll(List.of("-s", "127.0.0.1:" + store.dstorePort, "--timeout=60", "LOCK", "a", "--"));
    lock.addAll(List.of("sh", "-c", command));

    assertThat(caller("dash", "exec \"$@\" 3<.", lock).start().waitFor()).isEqualTo(code);
  }

  @ParameterizedTest
  @CsvSource({"checkout, --foreground, export LC_ALL=C", "installed, --daemon, :"})
  void hookSeesWhatRaledWasGiven(String layout, String mode, String locale) throws Exception {
    String script =
        SETTINGS + locale + "\nexport dir=$PWD\nexec env --ignore-signal=QUIT,USR1 \"$@\"";
    Daemon node = new Daemon(work, 2).set("path", "${dir}/data");
    node.set("on_role_change", "'[ -e actual ] || exec " + probe + " actual'");
    List<String> raled =
        List.of(launcher(layout, "raled"), mode, "-c", "" + node.config(), "-p", "pid");

    succeeds(caller("bash", script, List.of("sh", "-c", "exec " + probe + " expected")));
    withRaled(caller("bash", script, raled), "actual");

    assertThat(work.resolve("data/cluster.db")).exists();
    assertSame(
        "actual",
        OF_SHELLS,
        "descriptor [012] .*",
        "variable RALE_(HOOK|ROLE|TERM|(LEADER|NODE|CLUSTER)_\\w+|MEMBERS|VOTERS|LEARNERS)=.*");
  }

  @Test
  void ralectrlInHookGetsHeapButNeitherPortNorLogOfRaled() throws Exception {
    assertThat(store.ask("PUT color blue")).isEqualTo("OK: blue");
    Daemon node = new Daemon(work, 2);
    node.set(
        "on_role_change",
        "'[ -e got ] || { %s -s 127.0.0.1:%d --timeout=60 GET color; echo $RALE_JAVA_OPTS; } >new 2>&1 && mv new got'"
            .formatted(launcher("checkout", "ralectrl"), store.dstorePort));
    String jmx = " -Dcom.sun.management.jmxremote.";
    ProcessBuilder raled =
        caller(
            "dash",
            "exec \"$@\"",
            List.of(launcher("checkout", "raled"), "-c", "" + node.config(), "-p", "pid"));
    String port = "port=" + Ports.free();
    String options =
        String.join(
            jmx, "-Xmx99m -Xlog:gc", port, "host=127.0.0.1", "authenticate=false", "ssl=false");
    raled.environment().put("RALE_JAVA_OPTS", options);

    withRaled(raled, "got");

    assertThat(work.resolve("got")).hasContent("blue\n-Xmx99m");
  }

  @ParameterizedTest
  @CsvSource({"checkout, export LC_ALL=POSIX", "installed, :"})
  void hooksAndPostgresSeeWhatTheAgentWasGiven(String layout, String locale) throws Exception {
    assumeTrue(Files.isExecutable(POSTGRESQL.resolve("initdb")), "no PostgreSQL; set RALE_PG_BIN");
    String user =
        System.getProperty("user.name").equals("root")
            ? "setpriv --reuid=postgres --regid=postgres --clear-groups"
            : "";
    String superuser = user.isEmpty() ? System.getProperty("user.name") : "postgres";
    String script = SETTINGS + locale + "\nexec " + user + " \"$@\"";
    String agent = launcher(layout, "postgresql/rale-pg");
    assumeTrue(
        caller("bash", script, List.of("test", "-r", SCRIPTS + "/java.sh")).start().waitFor() == 0,
        "the user postgres can't read this checkout");
    Path programs = probingPrograms();
    Files.writeString(
        work.resolve("agent.conf"),
        """
        node = a
        cluster = %s
        host = 127.0.0.1
        listen_addresses = 127.0.0.1
        port = %d
        rale = 127.0.0.1:%d
        ttl = 60
        bin_directory = %s
        data_directory = %5$s/data
        state_directory = %5$s/state
        socket_directory = %5$s
        on_promote = exec %6$s promoted
        on_demote = exec %6$s demoted
        superuser = %7$s
        """
            .formatted(layout, Ports.free(), store.dstorePort, programs, work, probe, superuser));
    succeeds(caller("bash", script, List.of("sh", "-c", "exec " + probe + " expected")));

    Process process = caller("bash", script, List.of(agent, "--config=agent.conf", "run")).start();
    try {
      await("promoted");
      // The agent has run this hook at its start. At the stop, the guard does.
      await("demoted");
      Files.delete(work.resolve("demoted"));
    } finally {
      process.destroy();
      process.waitFor();
    }
    await("demoted");

    String onPurpose = "variable (PATH|RALE_PG_(NODE|CLUSTER|TOKEN))=.*|descriptor [012] .*";
    assertSame("promoted", OF_SHELLS, onPurpose);
    assertSame("demoted", OF_SHELLS, onPurpose);
    assertSame("server", OF_SHELLS, onPurpose, "variable LC_ALL=.*|Max open files.*|Sig.*");
    assertThat(Files.readAllLines(work.resolve("server"))).contains("variable LC_ALL=C");
  }

  /** Returns a directory of PostgreSQL's programs whose postmaster first runs the probe. */
  private Path probingPrograms() throws Exception {
    Path programs = Files.createDirectory(work.resolve("bin"));
    try (Stream<Path> all = Files.list(POSTGRESQL)) {
      for (Path program : all.filter(each -> !each.endsWith("postgres")).toList()) {
        Files.createSymbolicLink(programs.resolve(program.getFileName()), program);
      }
    }
    String wrapper =
        """
        #!/bin/bash
        [[ $* != *cluster_name* ]] || %s %s/server
        exec %s/postgres "$@"
        """
            .formatted(probe, work, POSTGRESQL);
    install(Files.writeString(work.resolve("wrapper"), wrapper), programs.resolve("postgres"));
    return programs;
  }

  /** Runs raled until its hook has written a file. */
  private void withRaled(ProcessBuilder raled, String file) throws Exception {
    Process process = raled.start();
    Path pid = work.resolve("pid");
    try {
      await(file);
    } finally {
      if (Files.exists(pid)) {
        ProcessHandle.of(Long.parseLong(Files.readString(pid).strip()))
            .ifPresent(ProcessHandle::destroy);
      }
      process.destroy();
      Until.holds("raled has stopped", () -> !Files.exists(pid));
    }
  }

  private void await(String file) throws IOException {
    try {
      Until.holds("there is " + file, () -> Files.exists(work.resolve(file)));
    } catch (AssertionError e) {
      throw new AssertionError(Files.readString(work.resolve("output")), e);
    }
  }

  /** Prepares a script that has exported every name in RALE's scripts, and gets a command. */
  private ProcessBuilder caller(String shell, String script, List<String> command)
      throws IOException {
    List<String> words = new ArrayList<>(List.of("env", "--default-signal", shell, "-c", script));
    words.add(shell);
    words.addAll(command);
    ProcessBuilder builder = new ProcessBuilder(words).directory(work.toFile());
    Map<String, String> environment = builder.environment();
    environment.clear();
    List<String> scripts = new ArrayList<>(List.of("raled", "ralectrl", "java.sh"));
    AGENT_SCRIPTS.forEach(name -> scripts.add("postgresql/" + name));
    for (String name : scripts) {
      NAME.matcher(Files.readString(SCRIPTS.resolve(name)))
          .results()
          .forEach(found -> environment.put(found.group(), "the caller's " + found.group()));
    }
    environment.remove("LC_ALL");
    SmallJvm.environment(builder);
    environment.putAll(Map.of("PATH", "/usr/bin:/bin", "TMPDIR", work.toString()));
    return builder
        .redirectInput(new File("/dev/null"))
        .redirectErrorStream(true)
        .redirectOutput(work.resolve("output").toFile());
  }

  private void succeeds(ProcessBuilder builder) throws Exception {
    int code = builder.start().waitFor();
    assertThat(work.resolve("output")).isEmptyFile();
    assertThat(code).isZero();
  }

  /** Compares a report with the file "expected", apart from the lines that match a pattern. */
  private void assertSame(String name, String... mayDiffer) throws IOException {
    List<String> expected = Files.readAllLines(work.resolve("expected"));
    List<String> actual = Files.readAllLines(work.resolve(name));
    assertThat(expected).contains("variable archive=the\\ caller\\'s\\ archive", "Umask:\t0027");
    assertThat(actual.contains(RESERVED_SIGNAL)).as(RESERVED_SIGNAL).isFalse();
    Pattern excused = Pattern.compile(String.join("|", mayDiffer));
    Stream<String> differences =
        Stream.concat(
            only(expected, actual, excused)
                .filter(line -> !line.equals(RESERVED_SIGNAL))
                .map(line -> "missing: " + line),
            only(actual, expected, excused).map(line -> "added: " + line));
    assertThat(differences).as(name).isEmpty();
  }

  private static Stream<String> only(List<String> these, List<String> others, Pattern excused) {
    return these.stream()
        .filter(line -> !others.contains(line) && !excused.matcher(line).matches());
  }

  private static String launcher(String layout, String script) {
    return layout.equals("checkout")
        ? SCRIPTS.resolve(script).toString()
        : home.resolve("usr/bin").resolve(Path.of(script).getFileName()).toString();
  }

  /** As scripts/install does, but with links to the jars and without a Java runtime. */
  private static void layOutAsInstalled() throws Exception {
    Path bin = Files.createDirectories(home.resolve("usr/bin"));
    Path lib = home.resolve("usr/lib/rale");
    Files.createDirectories(lib.resolve("postgresql"));
    Files.createDirectories(lib.resolve("lib"));
    install(SCRIPTS.resolve("java.sh"), lib);
    for (String name : AGENT_SCRIPTS) {
      install(SCRIPTS.resolve("postgresql/" + name), lib.resolve("postgresql"));
    }
    Files.createSymbolicLink(bin.resolve("rale-pg"), Path.of("../lib/rale/postgresql/rale-pg"));
    for (String program : List.of("raled", "ralectrl")) {
      install(SCRIPTS.resolve(program), bin);
      Path target = Checkout.ROOT.resolve(program + "/target");
      Files.copy(target.resolve(program + ".jar"), lib.resolve(program + ".jar"), COPY_ATTRIBUTES);
      try (Stream<Path> jars = Files.list(target.resolve("lib"))) {
        for (Path jar : jars.toList()) {
          Path link = lib.resolve("lib").resolve(jar.getFileName());
          if (!Files.exists(link)) {
            Files.createSymbolicLink(link, jar);
          }
        }
      }
    }
  }

  /** A file that this process had open for writing might be too busy to be executed. */
  private static void install(Path from, Path to) throws Exception {
    assertThat(new ProcessBuilder("install", "" + from, "" + to).start().waitFor()).isZero();
  }
}
