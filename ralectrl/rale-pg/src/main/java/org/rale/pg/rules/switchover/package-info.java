/**
 * What an administrator asks of a running server: a {@link
 * org.rale.pg.rules.switchover.Switchover}, or one of the {@link
 * org.rale.pg.rules.switchover.Requests} to restart or reload.
 */
@NullMarked
package org.rale.pg.rules.switchover;

import org.jspecify.annotations.NullMarked;
