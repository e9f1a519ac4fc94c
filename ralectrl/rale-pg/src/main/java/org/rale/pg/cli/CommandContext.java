package org.rale.pg.cli;

import java.io.PrintStream;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.config.ClientSettings;
import org.rale.ralectrl.output.Failure;

/** What one run of a {@link ClusterCommand} was given. */
record CommandContext(Arguments arguments, Terminal terminal, ClientSettings settings)
    implements ClusterAdmin.Listener {
  PrintStream out() {
    return terminal.out();
  }

  /** Fails unless the administrator agrees, or has given --yes. */
  void confirm(String question) throws Failure {
    if (!arguments.yes()) {
      terminal.confirm(question);
    }
  }

  @Override
  public void note(String text) {
    terminal.note(text);
  }

  @Override
  public void interrupted() {
    note("interrupted; what the agent has begun is not undone");
    terminal.err().close();
  }
}
