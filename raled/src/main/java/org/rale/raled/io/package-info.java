/**
 * The event loops, and what all kinds of sockets need. {@link org.rale.raled.io.EventLoops} says
 * which thread serves which socket.
 */
@NullMarked
package org.rale.raled.io;

import org.jspecify.annotations.NullMarked;
