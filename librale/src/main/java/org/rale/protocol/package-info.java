/**
 * The protocol between clients and nodes: requests and replies are lines of text or JSON.
 *
 * <p>A server passes each line to {@link org.rale.protocol.CommandParser}, carries out the request,
 * and writes the reply with {@link org.rale.protocol.ReplyRenderer}, in the {@link
 * org.rale.protocol.Form} of the request. A client writes its request with {@link
 * org.rale.protocol.RequestWriter} and reads the reply with {@link org.rale.protocol.ReplyParser}.
 * docs/store/PROTOCOL.md specifies the protocol.
 *
 * <p>Only the streaming part of Jackson is used, because a client that sends one request and ends
 * should not load the rest.
 *
 * <p>Parsing is strict, so that a misspelled member can't turn a conditional write into an
 * unconditional one, and a trimmed line can't empty a key.
 */
@NullMarked
package org.rale.protocol;

import org.jspecify.annotations.NullMarked;
