package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.rale.client.output.Failure;
import org.rale.pg.setup.Release;
import org.rale.pg.setup.SetupListener;
import org.rale.pg.setup.Summary;
import org.rale.pg.setup.TakeoverPlan;
import org.rale.protocol.JsonLine;

/** Prints the progress and the result of setup and release. */
final class SetupOutput implements SetupListener {
  private final ParsedCommand arguments;
  private final Terminal terminal;
  private final List<String> changes = new ArrayList<>();
  private final Set<String> warnings = new LinkedHashSet<>();
  private String progress = "";

  SetupOutput(ParsedCommand arguments, Terminal terminal) {
    this.arguments = arguments;
    this.terminal = terminal;
  }

  void print(Summary summary) {
    terminal.out().print(arguments.json() ? summary.addTo(json()).end() + "\n" : summary.text());
  }

  void print(Release.Result result) {
    terminal
        .out()
        .print(arguments.json() ? json().field("role", result.role()).end() + "\n" : result.text());
  }

  void print(Failure failure) {
    if (arguments.json()) {
      terminal.out().println(json().field("error", failure.sentence()).end());
    }
  }

  void print(TakeoverPlan plan) {
    terminal
        .out()
        .print(
            arguments.json()
                ? plan.addTo(json()).end() + "\n"
                : plan.text() + "Nothing was changed.\n");
  }

  @Override
  public void changed(String what) {
    changes.add(what);
    if (!arguments.json()) {
      terminal.out().println(what);
    }
  }

  @Override
  public void warn(String warning) {
    if (warnings.add(warning) && !arguments.json()) {
      terminal.note("warning: " + warning);
    }
  }

  @Override
  public void waiting(String text) {
    if (!text.equals(progress)) {
      progress = text;
      terminal.note(text);
    }
  }

  @Override
  public void confirm(String question) throws Failure {
    terminal.confirm(question);
  }

  private JsonLine json() {
    return JsonLine.object()
        .field("changed", !changes.isEmpty())
        .strings("changes", changes)
        .strings("warnings", List.copyOf(warnings));
  }
}
