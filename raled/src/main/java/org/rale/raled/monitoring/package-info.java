/**
 * The routes of {@code http_port} for load balancers, monitoring systems and scripts.
 *
 * <p>{@link org.rale.raled.monitoring.Monitoring} knows the paths. docs/operate/MONITORING.md has
 * them all.
 */
@NullMarked
package org.rale.raled.monitoring;

import org.jspecify.annotations.NullMarked;
