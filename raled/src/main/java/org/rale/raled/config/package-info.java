/**
 * Reads the configuration of raled and turns it into typed values.
 *
 * <ol>
 *   <li>{@link org.rale.raled.config.ConfigReader} reads the file, which {@link
 *       org.rale.settings.ConfigText} splits into lines.
 *   <li>It finds each key in the table of {@link org.rale.raled.config.ConfigKeys}, expands
 *       variables, and lets the key's {@link org.rale.settings.Kind} parse the value.
 *   <li>It applies the environment variables, which override the file.
 *   <li>{@link org.rale.raled.config.CrossChecks} checks the rules between keys.
 * </ol>
 *
 * <p>The result is a {@link org.rale.raled.config.NodeConfig}, or a list of all errors, each one a
 * {@link org.rale.settings.ConfigProblem}.
 *
 * <p>To add a key, add it to {@code ConfigKeys}, {@code NodeConfig}, conf/raled.conf.sample and
 * docs/store/CONFIGURATION.md. A test fails until the last two are done, and says how.
 */
@NullMarked
package org.rale.raled.config;

import org.jspecify.annotations.NullMarked;
