package org.rale.pg.cli;

import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.rale.agentkeys.Order;
import org.rale.client.output.Failure;

/** Reads an agent's reply to a check. A fact that a decision needs has no default. */
record Facts(String server, Order.Reply reply) {
  static Facts of(Map<String, Order.Reply> replies, String server) {
    return new Facts(server, Objects.requireNonNull(replies.get(server)));
  }

  Optional<String> optional(String name) {
    return Optional.of(reply.text(name)).filter(text -> !text.isEmpty());
  }

  String text(String name) throws Failure {
    return optional(name).orElseThrow(() -> missing(name));
  }

  long number(String name) throws Failure {
    if (reply.number(name) < 0) {
      throw missing(name);
    }
    return reply.number(name);
  }

  private Failure missing(String name) {
    return Failure.failed(
        "the reply of %s has no valid value for \"%s\"".formatted(server, name),
        "The database was not stopped or changed. Install the same release of RALE on all"
            + " machines.");
  }
}
