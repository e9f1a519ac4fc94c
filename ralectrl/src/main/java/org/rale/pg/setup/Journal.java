package org.rale.pg.setup;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.rale.pg.cli.Json;
import org.rale.pg.cli.Terminal;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.request.ErrorCode;

/** What a set-up has changed, and what the user should know. */
final class Journal {
  private final Terminal terminal;
  private final boolean json;
  private final List<String> changes = new ArrayList<>();
  private final Set<String> warnings = new LinkedHashSet<>();
  private String progress = "";

  Journal(Terminal terminal, boolean json) {
    this.terminal = terminal;
    this.json = json;
  }

  static Failure failure(String message, String hint) {
    return Failure.of(ExitCode.FAILED, ErrorCode.INTERNAL, message, List.of(), hint);
  }

  /** Records a change, such as "created /etc/rale/rale-pg.conf". */
  void changed(String what) {
    changes.add(what);
    if (!json) {
      terminal.out().println(what);
    }
  }

  void warn(String warning) {
    if (warnings.add(warning) && !json) {
      terminal.note("warning: " + warning);
    }
  }

  /** Shows what the set-up waits for, unless that was the last thing shown. */
  void waiting(String text) {
    if (!text.equals(progress)) {
      progress = text;
      terminal.note(text);
    }
  }

  Json json() {
    return new Json()
        .bool("changed", !changes.isEmpty())
        .texts("changes", changes)
        .texts("warnings", List.copyOf(warnings));
  }
}
