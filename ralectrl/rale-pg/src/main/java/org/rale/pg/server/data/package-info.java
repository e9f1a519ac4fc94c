/**
 * Exchanges the data directory so that a crash leaves the whole old or the whole new one: {@code
 * Replacement} for a clone, and {@code Staging} for a restore or an upgrade.
 */
@NullMarked
package org.rale.pg.server.data;

import org.jspecify.annotations.NullMarked;
