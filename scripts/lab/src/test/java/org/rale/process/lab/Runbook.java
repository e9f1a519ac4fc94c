package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs the commands of a page of the manual, with a value for each {@code <word>} in them. */
public record Runbook(String page, Map<String, String> values) {
  public Runbook with(String word, String value) {
    Map<String, String> more = new HashMap<>(values);
    more.put(word, value);
    return new Runbook(page, more);
  }

  /** Returns the commands of a section that follow the comment "On PLACE:". */
  public String commands(String section, String place) {
    String text = Unchecked.textOf(Release.CURRENT.root().resolve("docs").resolve(page));
    Matcher found =
        Pattern.compile(
                "(?ms)^## %s$.*?^# On %s:$(.*?)^(# On |```)"
                    .formatted(Pattern.quote(section), Pattern.quote(place)))
            .matcher(text);
    assertThat(found.find()).as("%s has commands for %s under %s", page, place, section).isTrue();
    String commands = found.group(1).strip();
    for (Map.Entry<String, String> each : values.entrySet()) {
      commands = commands.replace("<" + each.getKey() + ">", each.getValue());
    }
    assertThat(commands).doesNotContainPattern("<[a-z]+>");
    return commands;
  }
}
