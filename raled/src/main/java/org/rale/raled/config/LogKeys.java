package org.rale.raled.config;

import java.nio.file.Path;
import java.util.List;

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

  static LogKeys of(String log) {
    return new LogKeys(
        log,
        ConfigKey.of(
                log + "_log_destination",
                Kinds.choice(LogDestination.class),
                "stdout",
                "Where the log goes.")
            .reloadable(),
        ConfigKey.of(
                log + "_log_file",
                Kinds.PATH,
                log + "1.log",
                "The log file, if the destination is file; relative to log_directory.")
            .reloadable(),
        ConfigKey.of(
                log + "_log_level",
                Kinds.choice(LogLevel.class),
                "info",
                "The log level; each level includes those before it.")
            .reloadable(),
        ConfigKey.of(
                log + "_log_rotation_size",
                Kinds.number(1, 1000, "MB"),
                "10",
                "The log file is rotated at this size.")
            .reloadable(),
        ConfigKey.of(
                log + "_log_rotation_age",
                Kinds.number(1, 365, "days"),
                "7",
                "The log file is also rotated at midnight; rotated files are deleted after"
                    + " this time.")
            .reloadable());
  }

  LogKeys aliases(String ofFile, String ofLevel) {
    return new LogKeys(
        log, destination, file.alias(ofFile), level.alias(ofLevel), rotationSize, rotationAge);
  }

  List<ConfigKey<?>> all() {
    return List.of(destination, file, level, rotationSize, rotationAge);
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
