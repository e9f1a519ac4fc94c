/**
 * Reads ralectrl.conf and password files, and finds this machine's node through its raled.conf.
 * Start with {@link org.rale.client.config.ConfigFile}.
 *
 * <p>With {@code --config}, the node that answers must be the one in the file. {@code node_id} must
 * always match. Unless the node was started with that very file, so must {@code node_name} and, as
 * far as the user may inspect its process, {@code path}, {@code node_ip}, the ports and {@code
 * cluster_name}. {@code --socket} reaches a node without this check.
 */
@NullMarked
package org.rale.client.config;

import org.jspecify.annotations.NullMarked;
