package org.rale.pg.server.session;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.LibpqEnvironment;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Runner;

/** Runs the programs of a backup, a restore or an upgrade. They end when the runner is canceled. */
public record Tools(Host host, Runner runner) {
  /** Returns the same for the PostgreSQL in another directory. */
  public Tools withPrograms(Path directory) throws IOException, OperationException {
    return new Tools(host.withPrograms(directory), runner);
  }

  /**
   * Prepares a process that has the agent's password and {@link SessionSettings}, but not its
   * raised priority.
   */
  public ProcessBuilder process(List<String> command) {
    int raised = Math.max(0, -Processes.status(ProcessHandle.current().pid()).niceness());
    List<String> words = new ArrayList<>(List.of("nice", "-n", Integer.toString(raised)));
    words.addAll(command);
    ProcessBuilder builder = host.process(words).directory(new File("/"));
    LibpqEnvironment.adjustForSocket(builder.environment());
    builder.environment().put("PGOPTIONS", SessionSettings.ofSuperuser(host.version()).options());
    builder.environment().put("PGUSER", host.settings().superuser());
    builder.environment().put("PGPASSWORD", Passfile.password(host.settings()));
    return builder;
  }

  /** Runs a program, however long it takes. */
  public Runner.Output run(ProcessBuilder process) throws IOException {
    return runner.run(0, process, line -> true);
  }

  /** Runs a program that must succeed, and returns its output. */
  public List<String> require(List<String> command) throws IOException, OperationException {
    Runner.Output output = run(process(command));
    if (!output.succeeded()) {
      throw new OperationException(
          Disk.name(Path.of(command.getFirst())) + " failed: " + output.error());
    }
    return output.lines();
  }

  /** Returns the command for one of PostgreSQL's clients that connects to the running server. */
  public List<String> client(String program, String... options) {
    List<String> command =
        new ArrayList<>(
            List.of(
                host.program(program),
                "--no-password",
                "--host=" + host.settings().socketDirectory(),
                "--port=" + host.address().port()));
    command.addAll(List.of(options));
    return command;
  }
}
