package org.rale.raled.config;

import static org.rale.raled.config.ConfigKey.Trait.RELOADABLE;

import java.nio.file.Path;
import org.rale.settings.Kinds;

/**
 * The five keys of one of the three logs.
 *
 * @param log raled, dstore or comm
 */
record LogKeys(
    String log,
    ConfigKey<LogDestination> destination,
    ConfigKey<Path> file,
    ConfigKey<LogLevel> level,
    ConfigKey<Integer> rotationSize,
    ConfigKey<Integer> rotationAge) {

  static LogKeys define(ConfigKeys.Section section, String log) {
    return new LogKeys(
        log,
        section.define(
            log + "_log_destination",
            Kinds.choice(LogDestination.class),
            "stdout",
            "Where the log goes.",
            RELOADABLE),
        section.define(
            log + "_log_file",
            Kinds.PATH,
            log + "1.log",
            "The log file, if the destination is file; relative to log_directory.",
            RELOADABLE),
        section.define(
            log + "_log_level",
            Kinds.choice(LogLevel.class),
            "info",
            "The log level; each level includes those before it.",
            RELOADABLE),
        section.define(
            log + "_log_rotation_size",
            Kinds.number(1, 1000, "MB"),
            "10",
            "The log file is rotated at this size.",
            RELOADABLE),
        section.define(
            log + "_log_rotation_age",
            Kinds.number(1, 365, "days"),
            "7",
            "The log file is also rotated at midnight; rotated files are deleted after"
                + " this time.",
            RELOADABLE));
  }

  LogConfig read(Settings settings) {
    return new LogConfig(
        log,
        settings.get(destination),
        settings.get(file),
        settings.get(level),
        settings.get(rotationSize),
        settings.get(rotationAge));
  }
}
