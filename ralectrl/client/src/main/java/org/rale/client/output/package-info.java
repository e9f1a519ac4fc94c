/**
 * Prints results to standard output and failures to standard error, and defines the exit codes.
 * Nothing else in the program writes to these streams.
 */
@NullMarked
package org.rale.client.output;

import org.jspecify.annotations.NullMarked;
