package org.rale.pg.cli;

import java.io.PrintStream;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.config.ClientSettings;

/** What one run of a {@link ClusterCommand} was given. */
record CommandContext(ParsedCommand arguments, Terminal terminal, ClientSettings settings)
    implements ClusterAdmin.Listener {
  PrintStream out() {
    return terminal.out();
  }

  @Override
  public void note(String text) {
    terminal.note(text);
  }

  @Override
  public void interrupted(String outcome) {
    note("interrupted; " + outcome);
    terminal.err().close();
  }
}
