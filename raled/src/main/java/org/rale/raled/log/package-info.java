/**
 * The three logs of the daemon: raled, dstore and comm. {@link org.rale.raled.log.Logs} configures
 * logback in code, so no XML is looked for or parsed at the start.
 *
 * <p>If a destination blocks, 4,096 lines are queued and the rest dropped.
 */
@NullMarked
package org.rale.raled.log;

import org.jspecify.annotations.NullMarked;
