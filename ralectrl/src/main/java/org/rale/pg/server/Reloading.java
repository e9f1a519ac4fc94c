package org.rale.pg.server;

import org.rale.pg.config.Settings;

/**
 * The result of reading rale-pg.conf again.
 *
 * @param settings the settings in force from now on
 * @param accepted whether they are those of the file
 * @param message what was done, or what is wrong with the file
 */
public record Reloading(Settings settings, boolean accepted, String message) {}
