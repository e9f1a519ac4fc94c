/**
 * What INIT and JOIN do to the machine, and how they talk to the cluster.
 *
 * <p>{@link org.rale.ralectrl.setup.Machine} knows the paths and runs programs as raled's user.
 * {@link org.rale.ralectrl.setup.NodeFile} is the configuration that they write, and {@link
 * org.rale.ralectrl.setup.SetupProgress} lets them continue after an interruption. {@link
 * org.rale.ralectrl.setup.JoinClient} are the servers that a token names.
 */
@NullMarked
package org.rale.ralectrl.setup;

import org.jspecify.annotations.NullMarked;
