/**
 * The line protocol, in text and JSON, over TCP and the control socket.
 *
 * <p>{@link org.rale.raled.text.TextConnection} takes lines from a {@link
 * org.rale.raled.text.LineBuffer}, parses them with {@code org.rale.protocol}, and submits them to
 * the connection's session. {@link org.rale.raled.text.ReplyQueue} puts the replies back in the
 * order of the lines, and {@link org.rale.raled.text.ReplyWriter} sends them. A client that
 * connects when all slots are taken meets {@link org.rale.raled.text.OverflowClient} first.
 *
 * <p>Most limits work by backpressure: a client that sends faster than it is answered, or reads its
 * replies too slowly, is read more slowly, and loses nothing.
 */
@NullMarked
package org.rale.raled.text;

import org.jspecify.annotations.NullMarked;
