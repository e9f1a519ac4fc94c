package org.rale.process.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.rale.process.Ports;

/** SOFAJRaft, under the smallest store that can be made of it. */
final class SofaJRaft implements Contender {
  private final Path home;
  private final List<ProcessHandle> nodes = new ArrayList<>();
  private String addresses = "";

  SofaJRaft(Path home) {
    this.home = home;
  }

  @Override
  public String key() {
    return "sofajraft";
  }

  @Override
  public String label() throws IOException {
    return "SOFAJRaft " + Contender.version("sofajraft", "jraft-core");
  }

  @Override
  public String protocol() {
    return "sofajraft";
  }

  @Override
  public List<ProcessHandle> nodes() {
    return nodes;
  }

  @Override
  public void start() throws IOException {
    List<String> all = Stream.generate(() -> "127.0.0.1:" + Ports.free()).limit(NODES).toList();
    addresses = String.join(",", all);
    for (String address : all) {
      Path directory = Files.createDirectories(home.resolve("n" + (nodes.size() + 1)));
      List<String> command = new ArrayList<>(Contender.java("sofajraft"));
      command.addAll(List.of("SofaJRaftNode", directory.toString(), address, addresses));
      nodes.add(Contender.launch(directory, command));
    }
  }

  /** All: its client finds the leader itself. */
  @Override
  public String address() {
    return addresses;
  }
}
