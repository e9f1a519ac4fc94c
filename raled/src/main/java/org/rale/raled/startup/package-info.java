/**
 * The work before a node serves: {@code --check}, {@code --restore}, {@code --force-new-cluster},
 * and the comparison of the configuration with {@code cluster.db}.
 *
 * <p>A lost majority means a new cluster, because no majority agreed to a smaller membership.
 * {@code --force-new-cluster} asks for the old cluster's ID, so an answer left in a script works
 * only once.
 *
 * <p>{@code --restore} checks the whole backup before it changes anything.
 */
@NullMarked
package org.rale.raled.startup;

import org.jspecify.annotations.NullMarked;
