package org.rale.process;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import javax.net.SocketFactory;

/** One node: its directory, ports and configuration, and its process while there is one. */
public final class Daemon implements AutoCloseable, Writer.Server {
  private static final String SECRET = "a secret that all daemons share";

  private static final Path RALED = Checkout.ROOT.resolve("scripts/raled");
  private static final Queue<Process> STARTED = new ConcurrentLinkedQueue<>();

  static {
    // A test that times out is abandoned without stopping its nodes.
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> STARTED.forEach(Process::destroyForcibly)));
  }

  public final int id;
  public final Host host;
  public final int ralePort = Ports.free();
  public final int dstorePort = Ports.free();
  final Path home;

  /** For clients of etcd; 0: the node has no such port. */
  public int httpPort;

  /** Further variables for the next start. */
  final Map<String, String> environment = new LinkedHashMap<>();

  private final Map<String, String> settings = new LinkedHashMap<>();
  private Process process;
  private String options = "";
  private int files;
  private boolean asShipped;
  private Path launcher = RALED;
  private boolean archived = true;
  private boolean overSocket;
  private boolean provesSecret;
  private SocketFactory sockets = SocketFactory.getDefault();

  /** The address that the other nodes use for it. */
  private String address;

  /**
   * @param home for all of the node's files; short, since the path of a Unix socket has 107 bytes
   */
  public Daemon(Path home, int id) throws IOException {
    this(home, id, Host.LOOPBACK);
  }

  public Daemon(Path home, int id, Host host) throws IOException {
    this.id = id;
    this.host = host;
    this.address = host.ip();
    this.home = Files.createDirectories(home.resolve("n" + id));
    settings.put("node_id", "" + id);
    settings.put("node_name", "node" + id);
    settings.put("node_ip", address);
    settings.put("rale_port", "" + ralePort);
    settings.put("dstore_port", "" + dstorePort);
    settings.put("socket_path", socket().toString());
    settings.put("path", data().toString());
    settings.put("log_directory", this.home.resolve("log").toString());
    settings.put("raled_log_destination", "stderr");
    settings.put("dstore_log_destination", "stderr");
    settings.put("comm_log_destination", "stderr");
    // Many clusters share the machine. A starved process must not cause an election or a timeout.
    settings.put("election_timeout_min", "1500");
    settings.put("election_timeout_max", "3000");
    settings.put("communication_timeout", "30");
    writeConfig();
  }

  Path config() {
    return home.resolve("raled.conf");
  }

  Path socket() {
    return home.resolve("s");
  }

  Path data() {
    return home.resolve("data");
  }

  public Path clusterDb() {
    return data().resolve("cluster.db");
  }

  Path pidFile() {
    return home.resolve("pid");
  }

  private Path errors() {
    return home.resolve("stderr");
  }

  /** Changes a setting; it applies from the next start or reload on. */
  public Daemon set(String key, String value) throws IOException {
    settings.put(key, value);
    writeConfig();
    return this;
  }

  /** Gives it a file with these secrets; they apply from the next start or reload on. */
  public Daemon secrets(String... secrets) throws IOException {
    Path file = home.resolve("secrets");
    Files.writeString(file, String.join("\n", secrets) + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    return set("shared_secret_file", file.toString());
  }

  /**
   * From the next start or reload on, it takes only TLS.
   *
   * @param files a directory that scripts/certificates has filled
   */
  public Daemon tls(Path files) throws IOException {
    return overSocket()
        .set("enable_tls", "true")
        .set("tls_cert_file", files.resolve("node" + id + ".crt").toString())
        .set("tls_key_file", files.resolve("node" + id + ".key").toString())
        .set("tls_ca_file", files.resolve("ca.crt").toString());
  }

  /** Enables TLS, a shared secret and logins. Its clients authenticate as the node. */
  Daemon secure(Path files) throws IOException {
    tls(files).secrets(SECRET).set("require_auth", "true");
    overSocket = false;
    provesSecret = true;
    sockets = Certificates.sockets(files, "node" + id);
    return this;
  }

  /** From the next start on, the node serves clients of etcd too. */
  public Daemon http() throws IOException {
    httpPort = Ports.free();
    return set("http_port", "" + httpPort);
  }

  /** Where {@code http_port} is. */
  public String httpAddress() {
    return settings.getOrDefault("http_ip", host.ip()) + ":" + httpPort;
  }

  private void writeConfig() throws IOException {
    StringBuilder text = new StringBuilder();
    settings.forEach((key, value) -> text.append(key).append(" = ").append(value).append('\n'));
    Files.writeString(config(), text);
  }

  /** Uses the launcher's own options and the default timeouts, for realistic measurements. */
  public Daemon asShipped() throws IOException {
    asShipped = true;
    settings.remove("election_timeout_min");
    settings.remove("election_timeout_max");
    settings.remove("communication_timeout");
    writeConfig();
    return this;
  }

  /** For tests that wait for timeouts and tolerate an election at any moment. */
  public Daemon shortTimeouts() throws IOException {
    settings.remove("communication_timeout");
    return set("election_timeout_min", "300").set("election_timeout_max", "600");
  }

  /** Advertises this address to the other nodes, without changing where the node listens. */
  public Daemon reachedAt(String ip) throws IOException {
    address = ip;
    return set("bind_ip", host.ip()).set("node_ip", ip);
  }

  /** Sets the heap size in MiB for the next start. */
  public Daemon heap(int mb) {
    return option("-Xmx" + mb + "m");
  }

  /** From the next start on, the virtual machine has this option too. */
  public Daemon option(String option) {
    options += " " + option;
    return this;
  }

  /** For a node that checks passwords: without the optimizing compiler, each hash takes seconds. */
  Daemon fastHashes() {
    return option("-XX:TieredStopAtLevel=4");
  }

  /** From the next start on, the virtual machine writes the names of its classes to the file. */
  Daemon listClasses(Path file) {
    archived = false;
    return option("-Xshare:off -XX:DumpLoadedClassList=" + file);
  }

  /** Sets the limit on open files, including sockets, for the next start. */
  Daemon files(int most) {
    files = most;
    return this;
  }

  /** From now on, clients use the control socket, where they need neither TLS nor a login. */
  Daemon overSocket() {
    overSocket = true;
    return this;
  }

  /** The arguments of ADD for this node. */
  public String words() {
    return id + " node" + id + " " + address + " " + ralePort + " " + dstorePort;
  }

  /**
   * ADD of this node, as JSON.
   *
   * @param patience the timeout; a busy machine needs more than the server's default
   */
  public String addRequest(Duration patience) {
    return "{\"command\":\"ADD\",\"node_id\":%d,\"name\":\"node%d\",\"ip\":\"%s\",\"rale_port\":%d,\"dstore_port\":%d,\"timeout_ms\":%d}"
        .formatted(id, id, address, ralePort, dstorePort, patience.toMillis());
  }

  /** An element of cluster_members. */
  String founder() {
    return words().replace(' ', ':');
  }

  /** Starts the process and does not wait; what it logs is appended to what it logged before. */
  public Daemon launch(String... more) throws IOException {
    List<String> command = new ArrayList<>();
    if (files > 0) {
      command.addAll(List.of("sh", "-c", "ulimit -n " + files + " && exec \"$0\" \"$@\""));
    }
    command.addAll(List.of(launcher.toString(), "--config"));
    command.addAll(List.of(config().toString(), "--pid-file", pidFile().toString()));
    command.addAll(List.of(more));
    ProcessBuilder builder = new ProcessBuilder(host.command(command)).directory(home.toFile());
    if (!asShipped) {
      SmallJvm.environment(builder);
      String archive = archived && launcher.equals(RALED) ? " " + ClassArchive.option() : "";
      builder.environment().merge("RALE_JAVA_OPTS", archive + options, String::concat);
    }
    builder.environment().putAll(environment);
    process = builder.redirectError(Redirect.appendTo(errors().toFile())).start();
    STARTED.add(process);
    return this;
  }

  /** Runs another built checkout from the next start on. */
  Daemon release(Path checkout) {
    launcher = checkout.resolve("scripts/raled");
    return this;
  }

  /** Waits for the ready line. */
  public Daemon awaitReady() throws IOException {
    String line = process.inputReader().readLine();
    if (!readyLine().equals(line)) {
      throw new AssertionError("not the ready line: " + line + "\nthe log:\n" + log());
    }
    return this;
  }

  String readyLine() {
    return "raled: node %d ready (rale %s:%d/udp, dstore %s:%d/tcp, control %s%s)"
        .formatted(
            id,
            host.ip(),
            ralePort,
            host.ip(),
            dstorePort,
            socket(),
            httpPort == 0 ? "" : ", http " + httpAddress() + "/tcp");
  }

  public Daemon start() throws IOException {
    return launch().awaitReady();
  }

  /** For a start that must fail, or after a signal: waits for the end. */
  public int exitCode() throws InterruptedException {
    return process.waitFor();
  }

  public boolean isRunning() {
    return process != null && process.isAlive();
  }

  public long pid() {
    return process.pid();
  }

  public Process process() {
    return process;
  }

  public void signal(String name) throws IOException, InterruptedException {
    Signal.send(name, pid());
  }

  /** Kills the process with SIGKILL, so that it can't clean up. */
  public void kill9() throws IOException, InterruptedException {
    signal("KILL");
    process.waitFor();
  }

  /** All that it has logged. */
  public String log() {
    try {
      return Files.exists(errors()) ? Files.readString(errors()) : "";
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  /** The resident memory of the process, in MB. */
  public long residentMb() throws IOException {
    try (var lines = Files.lines(Path.of("/proc/" + pid() + "/status"))) {
      String line = lines.filter(each -> each.startsWith("VmRSS:")).findFirst().orElseThrow();
      return Long.parseLong(line.replaceAll("[^0-9]", "")) * 1024 / 1_000_000;
    }
  }

  public Client connect() throws IOException {
    return connect(Until.PATIENCE);
  }

  /**
   * @param patience how long to wait for the connection, and for each reply
   */
  @Override
  public Client connect(Duration patience) throws IOException {
    if (overSocket) {
      return Client.unix(socket());
    }
    Client client = Client.tcp(sockets, host.ip(), dstorePort, patience);
    return provesSecret ? client.proving(SECRET) : client;
  }

  /** One request over a connection of its own. */
  public String ask(String line) throws IOException {
    return ask(line, Until.PATIENCE);
  }

  public String ask(String line, Duration patience) throws IOException {
    try (Client client = connect(patience)) {
      return client.ask(line);
    }
  }

  /** The fields of STATUS. */
  public Map<String, String> status() throws IOException {
    return status(Until.PATIENCE);
  }

  public Map<String, String> status(Duration patience) throws IOException {
    String reply = ask("STATUS", patience);
    if (!reply.startsWith("STATUS: ")) {
      throw new AssertionError("no status: " + reply);
    }
    Map<String, String> fields = new HashMap<>();
    for (String field : reply.substring("STATUS: ".length()).split(", ")) {
      int equals = field.indexOf('=');
      fields.put(field.substring(0, equals), field.substring(equals + 1));
    }
    return fields;
  }

  public boolean says(String field, String value) throws IOException {
    return value.equals(status().get(field));
  }

  @Override
  public void close() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
    }
  }
}
