package org.rale.ralectrl.keys;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.ListElement;
import org.rale.client.connection.RangeCursor;
import org.rale.client.connection.RangePages;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.Quoted;
import org.rale.dstore.Compare;
import org.rale.dstore.Compare.Relation;
import org.rale.dstore.Compare.Target;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Origin;
import org.rale.dstore.StepResult.KeyItem;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.StoreLimits;
import org.rale.dstore.TxnOp;
import org.rale.ralectrl.keys.ExportFile.Entry;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Writes the keys of an {@link ExportFile}, in batches. Each batch is a transaction that requires
 * its keys to be missing, or as they were just read, so no value is replaced unseen.
 */
public final class Import {
  /** Well within the limits of a request, even in Base64. A longer item is a batch of its own. */
  private static final int BATCH_BYTES = 512 << 10;

  /** How often a batch is tried while other clients change its keys. */
  private static final int MAX_ATTEMPTS = 20;

  private final ClusterClient client;
  private final RangePages pages;
  private final boolean overwrite;

  private final List<Entry> batch = new ArrayList<>();
  private int batchBytes;
  private volatile int signal;

  /**
   * Whether all keys of the last batch were missing. Then the next is first tried without a read.
   */
  private boolean allMissing;

  private int written;
  private int unchanged;
  private int kept;
  private int leased;
  private int ofAgents;
  private @Nullable Bytes firstKept;
  private @Nullable Bytes lastDone;

  /**
   * What has become of the file's keys.
   *
   * @param unchanged those that had the value already
   * @param kept those that keep another value
   * @param leased those skipped because they were on a lease
   * @param ofAgents those skipped because they are {@link AgentKeys}
   * @param truncated whether the export had left keys out
   */
  public record Result(
      int written,
      int unchanged,
      int kept,
      @Nullable Bytes firstKept,
      int leased,
      int ofAgents,
      boolean truncated) {}

  /** A key of the batch as it is in the store. */
  private record Stored(long revision, long lease, boolean hasValue) {}

  /**
   * @param overwrite whether to replace other values
   */
  public Import(ClusterClient client, RangePages pages, boolean overwrite) {
    this.client = client;
    this.pages = pages;
    this.overwrite = overwrite;
  }

  /** Makes {@link #run} fail before its next batch. Any thread may call this. */
  public void interrupt(int signalNumber) {
    signal = signalNumber;
  }

  /**
   * @throws Failure whose details say what was written
   */
  public Result run(ExportFile file) throws Failure {
    try {
      check(file);
      file.read(this::add);
      flush();
    } catch (Failure e) {
      throw stopped(e);
    }
    return new Result(written, unchanged, kept, firstKept, leased, ofAgents, file.isTruncated());
  }

  /** Finds what only the whole file shows. */
  private final class Survey implements ExportFile.Visitor {
    private Bytes previous = Bytes.EMPTY;
    private boolean sorted = true;
    private @Nullable Entry longest;

    @Override
    public void visit(Entry entry) throws Failure {
      requireNoSignal();
      sorted &= previous.compareTo(entry.key()) < 0;
      previous = entry.key();
      boolean skipped = entry.leased() || AgentKeys.include(entry.key());
      if (!skipped && (longest == null || entry.value().length() > longest.value().length())) {
        longest = entry;
      }
    }
  }

  private void check(ExportFile file) throws Failure {
    Survey survey = new Survey();
    file.read(survey);
    // An export is sorted, so only an edited file needs the memory for all its keys.
    if (!survey.sorted) {
      Set<Bytes> seen = new HashSet<>();
      file.read(entry -> {
        if (!seen.add(entry.key())) {
          throw file.invalid("it has the key %s twice".formatted(Quoted.of(entry.key())));
        }
      });
    }
    Entry longest = survey.longest;
    if (longest != null) {
      // The server applies its max_value_size to a condition too, and this changes nothing.
      Compare probe = Compare.value(longest.key(), Relation.EQUAL, longest.value());
      transact(List.of(probe), List.of(new TxnOp.Get(longest.key())));
    }
  }

  private void add(Entry entry) throws Failure {
    if (AgentKeys.include(entry.key())) {
      ofAgents++;
      return;
    }
    if (entry.leased()) {
      leased++;
      return;
    }
    int bytes = 2 * entry.key().length() + entry.value().length();
    if (batch.size() == StoreLimits.MAX_TXN_PARTS || batchBytes + bytes > BATCH_BYTES) {
      flush();
    }
    batch.add(entry);
    batchBytes += bytes;
  }

  private void flush() throws Failure {
    if (batch.isEmpty()) {
      return;
    }
    boolean done = allMissing && writeUnread();
    for (int attempt = 0; !done && !write(read()); attempt++) {
      if (attempt == MAX_ATTEMPTS) {
        throw Failure.of(
            ExitCode.REVISION_MISMATCH,
            ErrorCode.REVISION_MISMATCH,
            "other clients keep changing the keys",
            List.of(),
            null);
      }
    }
    lastDone = batch.get(batch.size() - 1).key();
    batch.clear();
    batchBytes = 0;
  }

  /** Returns false if a key exists, or if a refusal may concern a key that needs no write. */
  private boolean writeUnread() throws Failure {
    try {
      return write(Map.of());
    } catch (Failure e) {
      if (e.code() == ErrorCode.FORBIDDEN || e.code() == ErrorCode.STORE_FULL) {
        return false;
      }
      throw e;
    }
  }

  private Map<Bytes, Stored> read() throws Failure {
    Map<Bytes, Bytes> wanted = new HashMap<>();
    batch.forEach(entry -> wanted.put(entry.key(), entry.value()));
    List<Bytes> keys = wanted.keySet().stream().sorted().toList();
    Map<Bytes, Stored> stored = new HashMap<>();
    KeyRange span = new KeyRange(keys.get(0), KeyRange.of(keys.get(keys.size() - 1)).end());
    try {
      if (read(span, wanted, stored)) {
        return stored;
      }
    } catch (Failure e) {
      if (e.code() != ErrorCode.FORBIDDEN) {
        throw e;
      }
    }
    // Between the keys are many others, or some that the user may not read.
    for (Bytes key : keys) {
      read(KeyRange.of(key), wanted, stored);
    }
    return stored;
  }

  /** Returns false if the range has too many keys to read them all. */
  private boolean read(KeyRange range, Map<Bytes, Bytes> wanted, Map<Bytes, Stored> stored)
      throws Failure {
    RangeCursor cursor = new RangeCursor(pages, range, /* values= */ true, 2 * wanted.size(), 0);
    for (ListElement each = cursor.next(); each != null; each = cursor.next()) {
      KeyItem found = each.decode();
      boolean same = Objects.equals(found.item().value(), wanted.get(found.key()));
      stored.put(found.key(), new Stored(found.item().revision(), found.item().lease(), same));
    }
    return !cursor.isTruncated();
  }

  /** Returns false if a key has changed since it was read. */
  private boolean write(Map<Bytes, Stored> stored) throws Failure {
    requireNoSignal();
    List<Compare> conditions = new ArrayList<>();
    List<TxnOp> puts = new ArrayList<>();
    List<Bytes> others = new ArrayList<>();
    for (Entry entry : batch) {
      Stored now = stored.getOrDefault(entry.key(), new Stored(0, 0, false));
      if (now.revision() == 0 || (overwrite && !now.hasValue())) {
        conditions.add(
            Compare.number(entry.key(), Target.REVISION, Relation.EQUAL, now.revision()));
        // Without its lease, the key would become permanent.
        puts.add(new TxnOp.Put(entry.key(), entry.value(), now.lease()));
      } else if (!now.hasValue()) {
        others.add(entry.key());
      }
    }
    if (!puts.isEmpty() && !transact(conditions, puts)) {
      return false;
    }
    allMissing = stored.isEmpty();
    written += puts.size();
    kept += others.size();
    unchanged += batch.size() - puts.size() - others.size();
    firstKept = firstKept == null && !others.isEmpty() ? others.get(0) : firstKept;
    return true;
  }

  private boolean transact(List<Compare> conditions, List<TxnOp> steps) throws Failure {
    StoreCommand txn = new StoreCommand.Txn(Origin.NONE, conditions, steps, List.of());
    return client.ask(new Request.Change(txn)).as(Response.Txn.class).succeeded();
  }

  private void requireNoSignal() throws Failure {
    if (signal != 0) {
      throw Failure.of(
          ExitCode.SIGNAL_BASE + signal,
          ErrorCode.INTERNAL,
          "the import was interrupted",
          List.of(),
          null);
    }
  }

  /** Adds what was written. The server's own JSON would not have that. */
  private Failure stopped(Failure cause) {
    List<String> details = new ArrayList<>(cause.details());
    boolean unknown = cause.code() == ErrorCode.UNKNOWN_OUTCOME;
    if (lastDone != null) {
      details.add(
          "Keys written: %d. The file was imported up to and including the key %s."
              .formatted(written, Quoted.of(lastDone)));
    }
    if (unknown && !batch.isEmpty()) {
      details.add(
          "The keys from %s to %s may have been written."
              .formatted(
                  Quoted.of(batch.get(0).key()), Quoted.of(batch.get(batch.size() - 1).key())));
    } else if (lastDone == null) {
      details.add("Nothing was written.");
    }
    String hint =
        unknown || cause.hint() == null
            ? "Repeat the command; it skips the keys that have their value already."
            : cause.hint();
    return Failure.of(cause.exitCode(), cause.code(), cause.text(), details, hint);
  }
}
