package org.rale.agentkeys;

import org.jspecify.annotations.Nullable;
import org.rale.protocol.MessageWord;

/**
 * An unanswered request to one agent, in {@link Key#REQUEST}.
 *
 * @param lease that of the waiting command; {@link Text#UNKNOWN} if it is malformed
 */
public record ServerRequest(Verb verb, String node, long lease) {
  private static final String ANSWERED = "done";

  /** What is requested. The names are stored. */
  public enum Verb {
    RELOAD,
    RESTART,
    /** The agent has begun the restart. */
    RESTARTS,
    /** A request of a later release. */
    UNKNOWN;

    public String word() {
      return Text.word(this);
    }
  }

  static @Nullable ServerRequest parse(StoredValue entry) {
    return entry.value().isEmpty() || entry.word(0).equals(ANSWERED)
        ? null
        : new ServerRequest(
            Text.constant(entry.word(0), Verb.UNKNOWN), entry.word(1), Text.number(entry.word(2)));
  }

  /** Returns the update that stores this request, unless the key has changed since the state. */
  public Update submit(ClusterState state) {
    return put(state, verb.word() + " " + node + " " + lease);
  }

  /** Returns the update by which the agent records that the restart has begun. */
  public Update beginRestart(ClusterState state) {
    return new ServerRequest(Verb.RESTARTS, node, lease).submit(state);
  }

  /** Returns the update that replaces this request by its answer. */
  public Update answer(ClusterState state, Answer answer) {
    return put(state, answerPrefix() + MessageWord.encode(answer.message()))
        .put(Details.path(Key.REQUEST.path()), Details.encode(answer), lease);
  }

  /** Returns whether the agent has yet to answer this request. */
  public boolean isPendingIn(ClusterState state) {
    ServerRequest current = state.request();
    return current != null && current.node.equals(node) && current.lease == lease;
  }

  /** Returns the answer of this request's agent, if the state has one. */
  public @Nullable Answer answerIn(ClusterState state) {
    String value = state.get(Key.REQUEST).value();
    String details = state.details(Key.REQUEST.path());
    if (!value.startsWith(answerPrefix()) || details.isEmpty()) {
      return null;
    }
    // An outcome that can't be read must not pass for success.
    String message = MessageWord.decode(value.substring(answerPrefix().length()));
    return Details.answer(details, new Answer(Answer.Outcome.FAILED, message));
  }

  private String answerPrefix() {
    return ANSWERED + " " + node + " ";
  }

  private Update put(ClusterState state, String value) {
    return Update.NONE.ifUnchanged(state, Key.REQUEST).put(Key.REQUEST.path(), value, lease);
  }
}
