/**
 * The command setup, which makes a machine with a running raled a database server. {@link
 * org.rale.pg.setup.SetupExecutor} has the order of the steps. Each step first looks at what is
 * there, so the command can be repeated after an interruption.
 */
@NullMarked
package org.rale.pg.setup;

import org.jspecify.annotations.NullMarked;
