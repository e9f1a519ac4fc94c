/**
 * The work before a node serves: {@code --check}, {@code --restore}, {@code --force-new-cluster},
 * and the comparison of the configuration with {@code cluster.db}.
 */
@NullMarked
package org.rale.raled.startup;

import org.jspecify.annotations.NullMarked;
