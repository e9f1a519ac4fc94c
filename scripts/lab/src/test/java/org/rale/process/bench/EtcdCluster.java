package org.rale.process.bench;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.rale.process.Ports;
import org.rale.process.Until;

/** The etcd that is installed on this machine. */
final class EtcdCluster implements Contender {
  private final Path home;
  private final List<ProcessHandle> nodes = new ArrayList<>();
  private final List<Member> members = new ArrayList<>();

  /** A node, whether or not it runs. */
  record Member(String name, Path directory, int clientPort, int peerPort) {
    static Member of(Path home, int id) throws IOException {
      Path directory = Files.createDirectories(home.resolve("n" + id));
      return new Member("e" + id, directory, Ports.free(), Ports.free());
    }

    String clientUrl() {
      return url(clientPort);
    }

    String peerUrl() {
      return url(peerPort);
    }

    /** The options that etcd and a restore have in common. */
    List<String> identity(List<Member> all) {
      return List.of(
          "--name=" + name,
          "--data-dir=" + directory.resolve("data"),
          "--initial-advertise-peer-urls=" + peerUrl(),
          all.stream()
              .map(each -> each.name + "=" + each.peerUrl())
              .collect(Collectors.joining(",", "--initial-cluster=", "")));
    }

    ProcessHandle launch(List<Member> all, String... more) throws IOException {
      List<String> command = new ArrayList<>(List.of("etcd"));
      command.addAll(identity(all));
      command.add("--listen-client-urls=" + clientUrl());
      command.add("--advertise-client-urls=" + clientUrl());
      command.add("--listen-peer-urls=" + peerUrl());
      command.addAll(List.of(more));
      return Contender.launch(directory, command);
    }
  }

  EtcdCluster(Path home) {
    this.home = home;
  }

  @Override
  public String key() {
    return "etcd";
  }

  @Override
  public String label() throws IOException, InterruptedException {
    return output(List.of("etcd", "--version")).get(0).replace("etcd Version: ", "etcd ");
  }

  @Override
  public String protocol() {
    return "etcd";
  }

  @Override
  public List<ProcessHandle> nodes() {
    return nodes;
  }

  @Override
  public void start() throws IOException {
    for (int id = 1; id <= NODES; id++) {
      members.add(Member.of(home, id));
    }
    for (Member each : members) {
      nodes.add(each.launch(members));
    }
  }

  /** In the order of {@link #nodes}. */
  List<Member> members() {
    return members;
  }

  private static String url(int port) {
    return "http://127.0.0.1:" + port;
  }

  @Override
  public String address() {
    return "127.0.0.1:" + leader().clientPort();
  }

  /** The leader, once there is one and all nodes answer. */
  Member leader() {
    Member[] leader = new Member[1];
    Until.holds(
        "a leader of etcd",
        () -> {
          List<String> lines = ctl("endpoint", "status");
          for (int node = 0; node < NODES; node++) {
            // The endpoint, id, version, size, whether it leads, ...
            String[] fields = lines.get(node).split(", ");
            if (fields[4].equals("true")) {
              leader[0] = members.get(node);
            }
          }
          return leader[0] != null;
        });
    return leader[0];
  }

  private List<String> ctl(String... words) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("etcdctl"));
    command.add(
        "--endpoints=" + members.stream().map(Member::clientUrl).collect(Collectors.joining(",")));
    command.addAll(List.of(words));
    return output(command);
  }

  private static List<String> output(List<String> command)
      throws IOException, InterruptedException {
    Process process = Contender.command(command).redirectError(Redirect.DISCARD).start();
    String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(String.join(" ", command) + ": exit code " + process.exitValue());
    }
    return text.lines().toList();
  }
}
