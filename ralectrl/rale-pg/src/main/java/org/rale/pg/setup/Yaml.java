package org.rale.pg.setup;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.settings.ValueSyntax;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.schema.CoreSchema;

/**
 * A part of a YAML or JSON document. A part that is missing or has another type counts as empty.
 */
record Yaml(@Nullable Object value) {
  /**
   * @param source names the text in a message, which never quotes it: it may contain passwords
   */
  static Yaml parse(String source, String text) throws Failure {
    try {
      LoadSettings settings =
          LoadSettings.builder().setSchema(new CoreSchema()).setAllowDuplicateKeys(true).build();
      return new Yaml(new Load(settings).loadFromString(text));
    } catch (YamlEngineException e) {
      String line =
          e instanceof MarkedYamlEngineException marked
              ? marked.getProblemMark().map(mark -> ":" + (mark.getLine() + 1)).orElse("")
              : "";
      throw Failure.usage(
          source + line + ": this is not valid YAML", "Name the file that Patroni runs with.");
    }
  }

  /** Returns the part at a path such as "postgresql.data_dir". */
  Yaml at(String path) {
    Object part = value;
    for (String name : path.split("\\.", -1)) {
      part = part instanceof Map<?, ?> map ? map.get(name) : null;
    }
    return new Yaml(part);
  }

  String text(String path) {
    Object part = at(path).value;
    return part == null || part instanceof Map || part instanceof List ? "" : part.toString();
  }

  boolean isOn(String path) {
    return ValueSyntax.bool(text(path)).orElse(false);
  }

  boolean has(String path) {
    Yaml part = at(path);
    return !text(path).isEmpty() || !part.keys().isEmpty() || !part.items().isEmpty();
  }

  List<String> keys() {
    return value instanceof Map<?, ?> map
        ? map.keySet().stream().map(String::valueOf).toList()
        : List.of();
  }

  List<Yaml> items() {
    return value instanceof List<?> list ? list.stream().map(Yaml::new).toList() : List.of();
  }
}
