package org.rale.process.lab.bench;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Server;

/** The memory, threads and file descriptors of RALE's processes during one period. */
final class Footprints {
  private enum Resource {
    PRIVATE_MB(24),
    THREADS(4),
    DESCRIPTORS(6);

    /** Growth that is no leak: compiled code, pools and connections come and go. */
    final long slack;

    Resource(long slack) {
      this.slack = slack;
    }
  }

  private record Subject(String process, Resource resource) {
    @Override
    public String toString() {
      return process + " " + resource.name().toLowerCase(Locale.ROOT);
    }
  }

  private final Map<Subject, List<Long>> samples =
      new TreeMap<>(Comparator.comparing(Subject::toString));

  void sample(PgCluster cluster) {
    for (Machine machine : cluster.machines()) {
      sample(machine, "raled", machine.raled());
    }
    for (Server server : cluster.servers()) {
      sample(server, "agent", server.agent());
      sample(server, "guard", server.guard());
    }
  }

  private void sample(Machine machine, String name, Processes process) {
    String directory = "/proc/" + process.pid();
    String status = machine.read(directory + "/status");
    String title = machine + " " + name;
    add(title, Resource.PRIVATE_MB, field(status, "RssAnon") / 1024);
    add(title, Resource.THREADS, field(status, "Threads"));
    add(title, Resource.DESCRIPTORS, machine.path(directory + "/fd").toFile().list().length);
  }

  static long field(String status, String name) {
    return Long.parseLong(status.replaceFirst("(?s).*\n" + name + ":\\s*(\\d+).*", "$1"));
  }

  private void add(String process, Resource resource, long value) {
    samples.computeIfAbsent(new Subject(process, resource), first -> new ArrayList<>()).add(value);
  }

  private long median(Subject subject) {
    List<Long> sorted = samples.get(subject).stream().sorted().toList();
    return sorted.get(sorted.size() / 2);
  }

  /** Prints the medians of both periods, and returns what has grown since the earlier one. */
  List<String> growthSince(Footprints earlier) {
    if (samples.isEmpty() || earlier.samples.isEmpty()) {
      return List.of("too few samples of memory, threads and descriptors: soak for longer");
    }
    List<String> grown = new ArrayList<>();
    for (Subject subject : samples.keySet()) {
      String line = "%s: %d, then %d".formatted(subject, earlier.median(subject), median(subject));
      System.out.println(line);
      if (median(subject) > earlier.median(subject) + subject.resource.slack) {
        grown.add("no plateau of " + line);
      }
    }
    return grown;
  }
}
