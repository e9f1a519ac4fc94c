/**
 * Sends requests to the servers of a cluster: tries one server after another, with one deadline for
 * all attempts, and retries what may be retried.
 *
 * <p>Start with {@link org.rale.client.connection.ClusterClient}. It blocks, and uses neither
 * threads of its own nor Netty: a program that runs for a tenth of a second should not spend time
 * on loading them.
 */
@NullMarked
package org.rale.client.connection;

import org.jspecify.annotations.NullMarked;
