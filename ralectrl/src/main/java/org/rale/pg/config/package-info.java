/**
 * Reads rale-pg.conf. The agent needs the complete {@link org.rale.pg.config.Settings}; most
 * commands need only the {@link org.rale.pg.config.ClientSettings}.
 */
@NullMarked
package org.rale.pg.config;

import org.jspecify.annotations.NullMarked;
