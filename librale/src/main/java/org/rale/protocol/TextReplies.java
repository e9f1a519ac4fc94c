package org.rale.protocol;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.StoreCommand;
import org.rale.request.ErrorCode;
import org.rale.request.PathInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Field;

/** Writes replies as plain text. */
final class TextReplies {
  private static final String OUTCOME_UNKNOWN = "outcome unknown: ";

  private static final byte[] OK = {'O', 'K', ':', ' '};

  private TextReplies() {}

  static Pieces render(@Nullable Request request, Response response) {
    return switch (response) {
      case Response.Value value -> value(request, value.value());
      case Response.Stored stored -> stored(request, stored);
      case Response.Failed failed -> text("ERROR: " + failure(failed));
      case Response.Deleted deleted -> text("OK: deleted " + deleted.count());
      case Response.Txn txn -> text("OK: " + txn.revision());
      case Response.Compacted(long revision) -> text("OK: " + revision);
      case Response.KeyList keys -> json(line -> JsonReplies.keys(line, keys));
      case Response.NestedTxn read -> json(line -> JsonReplies.range(line, read));
      case Response.Events events -> json(line -> JsonReplies.events(line, events));
      case Response.LeaseGranted granted -> text("OK: " + granted.lease());
      case Response.LeaseKept(long lease, long ttlMs) ->
          text("OK: lease " + lease + " lasts " + seconds(ttlMs) + " s");
      case Response.LeaseTime time ->
          text("OK: lease " + time.lease() + " ends in " + seconds(time.leftMs()) + " s");
      case Response.LeaseRevoked revoked -> text("OK: deleted " + revoked.deleted());
      case Response.LeaseList leases -> json(line -> JsonReplies.leases(line, leases));
      case Response.BackupBegun begun -> json(line -> JsonReplies.backup(line, begun));
      case Response.BackupPart part -> json(line -> JsonReplies.backup(line, part));
      case Response.Probed probed -> json(line -> JsonReplies.probed(line, probed));
      case Response.Pong _ -> text("OK: PONG");
      case Response.StatusReport status -> text(status(status));
      case Response.Leader leader -> text(leader(leader));
      case Response.Nodes nodes -> json(line -> JsonReplies.nodes(line, nodes, (_, _) -> {}));
      case Response.Added added ->
          text("OK: node " + added.id() + (added.already() ? " is already a member" : " added"));
      case Response.Removed(int id) -> text("OK: node " + id + " removed");
      case Response.Moved(int id) -> text("OK: node " + id + " moved");
      case Response.Transferred(int leaderId) -> text("OK: leader is node " + leaderId);
      case Response.Stopping _ -> text("OK: stopping");
    };
  }

  private static Pieces json(Consumer<JsonLine> members) {
    JsonLine line = new JsonLine(1024).open('{');
    members.accept(line);
    return line.close('}').pieces();
  }

  private static Pieces text(String reply) {
    return Pieces.of(Utf8.oneLine(reply).getBytes(StandardCharsets.UTF_8));
  }

  private static String seconds(long ms) {
    return ms % 1000 == 0 ? Long.toString(ms / 1000) : PathInfo.thousandths(ms);
  }

  /**
   * Makes every unknown outcome begin with the same words, by which scripts recognize it (S-15).
   */
  private static String failure(Response.Failed failed) {
    String text = failed.text();
    return failed.code() == ErrorCode.UNKNOWN_OUTCOME && !text.startsWith(OUTCOME_UNKNOWN)
        ? OUTCOME_UNKNOWN + text
        : text;
  }

  private static String leader(Response.Leader leader) {
    Response.Address address = leader.address();
    return String.format(
            Locale.ROOT, "LEADER: leader_id=%d, term=%d", leader.leaderId(), leader.term())
        + (address == null
            ? ""
            : String.format(
                Locale.ROOT,
                ", name=%s, ip=%s, rale_port=%d, dstore_port=%d",
                address.name(),
                address.host(),
                address.ralePort(),
                address.dstorePort()));
  }

  private static String status(Response.StatusReport status) {
    StringBuilder text = new StringBuilder("STATUS: ");
    String separator = "";
    for (Field field : status.fields()) {
      text.append(separator).append(field.name()).append('=').append(field.value());
      separator = ", ";
    }
    return text.toString();
  }

  /** Writes the reply to a change: the value for a PUT, the new revision for a CAS. */
  private static Pieces stored(@Nullable Request request, Response.Stored stored) {
    if (request instanceof Request.Change change
        && change.command() instanceof StoreCommand.Put put) {
      return value(request, put.value());
    }
    return text("OK: " + stored.revision());
  }

  private static Pieces value(@Nullable Request request, Bytes value) {
    byte[] bytes = value.shared();
    if (Utf8.firstNotOneLine(bytes, 0, bytes.length) < 0) {
      return new Pieces() {
        private int at = -OK.length;

        @Override
        public byte @Nullable [] next() {
          if (at == bytes.length) {
            return null;
          }
          int prefix = Math.max(0, -at);
          int from = at + prefix;
          at = Math.min(bytes.length, from + Pieces.DATA_BYTES);
          byte[] piece = Arrays.copyOf(OK, prefix + at - from);
          System.arraycopy(bytes, from, piece, prefix, at - from);
          return piece;
        }
      };
    }
    String key =
        request instanceof Request.Get get
            ? get.key().toText()
            : request instanceof Request.Wait wait ? wait.key().toText() : "the key";
    return text("ERROR: value of " + key + " is not one line of text: read it with the JSON form");
  }
}
