package org.rale.pg.server.poolers;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.rale.agentkeys.Address;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Runner;
import org.rale.pg.host.Uptime;

/**
 * The admin console at one address of the setting pgbouncers. Several processes may listen there,
 * and each connection reaches one of them at random.
 */
record PoolerConsole(Host host, Address address, Executor background) {
  static final int CONNECT_SECONDS = 2;

  private static final String SEPARATOR = "\u001f";

  /** Follows the output of each command, with psql's variable ERROR. */
  private static final String END = "rale-pg-end ";

  /**
   * The answer to a command.
   *
   * @param rows by the names of their columns
   * @param error PgBouncer's reason, if it has not accepted the command
   */
  record Reply(boolean accepted, List<Map<String, String>> rows, String error) {}

  /**
   * Sends the commands in each of several new connections, one connection after another.
   *
   * @param silenceMs how long any one command may take, including a login
   * @param notAfter the {@link Uptime} at which to give up
   * @param ifLate the reason to give if either time runs out
   * @return for each connection, the replies in the order of the commands
   */
  List<List<Reply>> visit(
      int connections, List<String> commands, long silenceMs, long notAfter, String ifLate)
      throws OperationException {
    ProcessBuilder psql = host.process(command(connections, commands));
    Runner runner = new Runner(host);
    List<String> lines = new ArrayList<>();
    AtomicLong heardAt = new AtomicLong(Uptime.now());
    CompletableFuture<Runner.Output> run =
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return runner.run(
                    60,
                    psql,
                    line -> {
                      heardAt.set(Uptime.now());
                      return lines.add(line);
                    });
              } catch (IOException e) {
                return new Runner.Output(1, List.of(String.valueOf(e.getMessage())));
              }
            },
            background);
    while (!Processes.await(20, 2, run::isDone)) {
      if (Uptime.now() > Math.min(notAfter, heardAt.get() + silenceMs)) {
        runner.cancel();
        run.join();
        throw new OperationException(ifLate);
      }
    }
    Runner.Output output = run.join();
    List<Reply> replies = parse(lines);
    if (replies.size() != connections * commands.size()) {
      // The earlier lines may have refusals that were expected.
      List<String> all = output.lines();
      int start = all.size();
      while (start > 0 && !all.get(start - 1).startsWith(END)) {
        start--;
      }
      throw new OperationException(
          new Runner.Output(output.code(), all.subList(start, all.size())).error());
    }
    List<List<Reply>> visits = new ArrayList<>();
    for (int first = 0; first < replies.size(); first += commands.size()) {
      visits.add(replies.subList(first, first + commands.size()));
    }
    return visits;
  }

  private List<String> command(int connections, List<String> commands) {
    List<String> words =
        new ArrayList<>(List.of(host.program("psql"), "-XwqA", "-Pfooter=off", "-F", SEPARATOR));
    for (int number = 0; number < connections; number++) {
      if (number > 0) {
        words.addAll(
            List.of("-c\\set ON_ERROR_STOP on", "-c\\connect", "-c\\set ON_ERROR_STOP off"));
      }
      for (String command : commands) {
        words.addAll(List.of("-c" + command, "-c\\echo " + END + ":ERROR"));
      }
    }
    words.add(
        "host=%s port=%d dbname=pgbouncer user=%s connect_timeout=%d"
            .formatted(
                address.host(), address.port(), host.settings().pgbouncerUser(), CONNECT_SECONDS));
    return words;
  }

  /** Splits the output of psql into replies, and omits an unfinished one. */
  static List<Reply> parse(List<String> lines) {
    List<Reply> replies = new ArrayList<>();
    List<String> pending = new ArrayList<>();
    for (String line : lines) {
      if (line.startsWith(END)) {
        boolean accepted = line.equals(END + "false");
        replies.add(
            new Reply(
                accepted, rows(pending), accepted ? "" : new Runner.Output(1, pending).error()));
        pending = new ArrayList<>();
      } else {
        pending.add(line);
      }
    }
    return replies;
  }

  private static List<Map<String, String>> rows(List<String> lines) {
    List<String[]> table =
        lines.stream()
            .filter(line -> line.contains(SEPARATOR))
            .map(line -> line.split(SEPARATOR, -1))
            .toList();
    List<Map<String, String>> rows = new ArrayList<>();
    for (String[] values : table.subList(Math.min(1, table.size()), table.size())) {
      Map<String, String> row = new HashMap<>();
      for (int column = 0; column < Math.min(values.length, table.getFirst().length); column++) {
        row.put(table.getFirst()[column], values[column]);
      }
      rows.add(row);
    }
    return rows;
  }
}
