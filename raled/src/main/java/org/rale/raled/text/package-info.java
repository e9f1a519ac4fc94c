/**
 * The connections of clients: they split the input into lines, submit the requests, and send the
 * replies in the order of the requests.
 *
 * <p>{@link org.rale.raled.text.TextConnection} is the only handler in a client's pipeline, for TCP
 * and the control socket alike. It takes lines from a {@link org.rale.raled.text.LineBuffer},
 * passes requests to a {@link org.rale.raled.io.RequestHandler}, and keeps the replies in order
 * with a {@link org.rale.raled.text.ReplyQueue}. The package {@code org.rale.protocol} parses lines
 * and renders replies. A client that connects when all places are taken meets a {@link
 * org.rale.raled.text.OverflowClient} first.
 *
 * <p>Most limits work by backpressure: if a client sends requests faster than they are answered, or
 * reads its replies too slowly, the server reads from it more slowly, and nothing is lost. {@link
 * org.rale.raled.limits.ClientLimits} has the limits of each connection. The memory that all
 * connections share depends on the size of the heap ({@link org.rale.MemoryShare}). {@link
 * org.rale.raled.limits.InFlightLimit} limits the requests that they have under way together.
 */
@NullMarked
package org.rale.raled.text;

import org.jspecify.annotations.NullMarked;
