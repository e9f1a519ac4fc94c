package org.rale.raled.config;

import java.nio.file.Path;

/**
 * The settings of one of the three logs.
 *
 * @param name raled, dstore or comm
 * @param file used if the destination is a file; a relative path is below the log directory
 * @param rotationSizeMb the file is closed and renamed at this size
 * @param rotationAgeDays renamed files are deleted at this age
 */
public record LogConfig(
    String name,
    LogDestination destination,
    Path file,
    LogLevel level,
    int rotationSizeMb,
    int rotationAgeDays) {

  public LogConfig with(LogDestination destination, LogLevel level) {
    return new LogConfig(name, destination, file, level, rotationSizeMb, rotationAgeDays);
  }
}
