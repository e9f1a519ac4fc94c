package org.rale.dstore;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * What the store remembers of one client: the outcomes of its latest changes, so that a retry is
 * not applied twice (S-15).
 *
 * <p>The outcomes of all its changes with a sequence above {@link #floor} are kept. At or below the
 * floor, a change may or may not have been applied.
 *
 * <p>A session may be modified only while its epoch is that of {@link Sessions}; an older one
 * belongs to a frozen image.
 */
final class Session {
  /** The size of a session in an image without its outcomes: five numbers and a count. */
  static final int HEADER_BYTES = 5 * 8 + 4;

  /** The size of the sequence that precedes each outcome in an image. */
  static final int SEQUENCE_BYTES = 8;

  private static final int FIRST_CAPACITY = 1;

  private final long epoch;
  private final ClientId client;
  private final long forgottenBefore;
  private long lastUsed;
  private long floor;

  /**
   * The sequences of the remembered changes, ascending; {@link #size} of them from {@link #head}
   * on. Their outcomes and digests have the same positions in the next two arrays.
   */
  private long[] sequences;

  private @Nullable Outcome[] outcomes;
  private long[] digests;
  private int head;
  private int size;

  /** The sum of the outcomes' units, see {@link StoreLimits#OUTCOME_UNIT_BYTES}. */
  private int units;

  private long outcomesDigest;
  private int outcomesBytes;

  /** The last result of {@link #digest()}, or 0 if it must be computed again. */
  private long digest;

  /**
   * @param forgottenBefore the value of {@link Sessions#forgottenThrough} when this session began:
   *     an earlier session of this client may have been forgotten by then
   * @param lastUsed the index of the client's last command
   * @param floor the highest sequence whose outcome may be gone
   */
  Session(long epoch, ClientId client, long forgottenBefore, long lastUsed, long floor) {
    this.epoch = epoch;
    this.client = client;
    this.forgottenBefore = forgottenBefore;
    this.lastUsed = lastUsed;
    this.floor = floor;
    this.sequences = new long[FIRST_CAPACITY];
    this.outcomes = new Outcome[FIRST_CAPACITY];
    this.digests = new long[FIRST_CAPACITY];
  }

  Session copy(long newEpoch) {
    Session copy = new Session(newEpoch, client, forgottenBefore, lastUsed, floor);
    copy.sequences = Arrays.copyOfRange(sequences, head, head + Math.max(size, FIRST_CAPACITY));
    copy.outcomes = Arrays.copyOfRange(outcomes, head, head + Math.max(size, FIRST_CAPACITY));
    copy.digests = Arrays.copyOfRange(digests, head, head + Math.max(size, FIRST_CAPACITY));
    copy.size = size;
    copy.units = units;
    copy.outcomesDigest = outcomesDigest;
    copy.outcomesBytes = outcomesBytes;
    copy.digest = digest;
    return copy;
  }

  long epoch() {
    return epoch;
  }

  ClientId client() {
    return client;
  }

  long forgottenBefore() {
    return forgottenBefore;
  }

  long lastUsed() {
    return lastUsed;
  }

  long floor() {
    return floor;
  }

  int size() {
    return size;
  }

  int units() {
    return units;
  }

  long sequence(int position) {
    return sequences[head + position];
  }

  Outcome outcome(int position) {
    return present(outcomes[head + position]);
  }

  /**
   * Returns the outcome of a command that must not be applied, or null if it must be applied. The
   * outcome is that of the first application, or {@link Outcome.Forgotten} if it is unknown whether
   * there was one.
   */
  @Nullable Outcome recall(Origin origin) {
    int at = search(origin.sequence());
    if (at >= 0) {
      return outcomes[at];
    }
    boolean mayHaveBeenApplied =
        origin.sequence() <= floor || (origin.retry() && forgottenBefore > origin.since());
    return mayHaveBeenApplied ? new Outcome.Forgotten() : null;
  }

  void use(long index) {
    lastUsed = index;
    digest = 0;
  }

  /**
   * Remembers the outcome of a change. If the units exceed {@code bound}, the outcomes of the
   * lowest sequences are forgotten, but the last one always stays.
   *
   * @param sequence above the floor
   */
  void remember(long sequence, Outcome outcome, int bound) {
    int found = search(sequence);
    if (found >= 0 || sequence <= floor) {
      throw new IllegalStateException("sequence " + sequence + " was applied before");
    }
    int position = -(found + 1) - head;
    reserve();
    int at = head + position;
    System.arraycopy(sequences, at, sequences, at + 1, size - position);
    System.arraycopy(outcomes, at, outcomes, at + 1, size - position);
    System.arraycopy(digests, at, digests, at + 1, size - position);
    sequences[at] = sequence;
    outcomes[at] = outcome;
    digests[at] = digest(sequence, outcome);
    size++;
    units += OutcomeCodec.units(outcome);
    outcomesDigest += digests[at];
    digest = 0;
    outcomesBytes += SEQUENCE_BYTES + OutcomeCodec.bytes(outcome);
    while (units > bound && size > 1) {
      acknowledge(sequences[head]);
    }
  }

  /** Forgets the outcomes up to this sequence. */
  void acknowledge(long sequence) {
    while (size > 0 && sequences[head] <= sequence) {
      Outcome outcome = present(outcomes[head]);
      outcomesDigest -= digests[head];
      outcomesBytes -= SEQUENCE_BYTES + OutcomeCodec.bytes(outcome);
      units -= OutcomeCodec.units(outcome);
      outcomes[head] = null;
      head++;
      size--;
    }
    floor = Math.max(floor, sequence);
    digest = 0;
    // The limits count outcomes, so the arrays must not keep the size of an earlier burst.
    if (sequences.length > 8 * (size + 1)) {
      resize(2 * size + 1);
    }
  }

  /** Returns the size of the session in an image, in bytes. */
  int liveBytes() {
    return HEADER_BYTES + outcomesBytes;
  }

  /**
   * Returns the session's part of the state hash. It is cached, because each change of the session
   * first subtracts the former digest.
   */
  long digest() {
    if (digest == 0) {
      digest =
          outcomesDigest
              + new SipHash()
                  .add(client.high())
                  .add(client.low())
                  .add(forgottenBefore)
                  .add(lastUsed)
                  .add(floor)
                  .finish();
    }
    return digest;
  }

  private long digest(long sequence, Outcome outcome) {
    SipHash hash = new SipHash().add(client.high()).add(client.low()).add(sequence);
    OutcomeCodec.digest(outcome, hash);
    return hash.finish();
  }

  private int search(long sequence) {
    return Arrays.binarySearch(sequences, head, head + size, sequence);
  }

  /** Makes room for one more outcome after the last one. */
  private void reserve() {
    if (head + size < sequences.length) {
      return;
    }
    resize(head > size ? sequences.length : sequences.length * 2);
  }

  private void resize(int capacity) {
    long[] newSequences = new long[capacity];
    @Nullable Outcome[] newOutcomes = new Outcome[capacity];
    long[] newDigests = new long[capacity];
    System.arraycopy(sequences, head, newSequences, 0, size);
    System.arraycopy(outcomes, head, newOutcomes, 0, size);
    System.arraycopy(digests, head, newDigests, 0, size);
    sequences = newSequences;
    outcomes = newOutcomes;
    digests = newDigests;
    head = 0;
  }

  private static Outcome present(@Nullable Outcome outcome) {
    if (outcome == null) {
      throw new IllegalStateException("a sequence without its outcome");
    }
    return outcome;
  }
}
