/**
 * Tests PostgreSQL's configuration files, and returns to ones that work. Start with {@link
 * org.rale.pg.server.configuration.ConfigurationKeeper}.
 */
@NullMarked
package org.rale.pg.server.configuration;

import org.jspecify.annotations.NullMarked;
