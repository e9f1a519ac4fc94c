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
    if (response instanceof Response.Value value) {
      return value(request, value.value());
    } else if (response instanceof Response.Stored stored) {
      return stored(request, stored);
    } else if (response instanceof Response.KeyList keys) {
      return json(line -> JsonReplies.keys(line, keys));
    } else if (response instanceof Response.Events events) {
      return json(line -> JsonReplies.events(line, events));
    } else if (response instanceof Response.Nodes nodes) {
      return json(line -> JsonReplies.nodes(line, nodes, (text, node) -> {}));
    } else if (response instanceof Response.NestedTxn read) {
      return json(line -> JsonReplies.range(line, read));
    } else if (response instanceof Response.LeaseList leases) {
      return json(line -> JsonReplies.leases(line, leases));
    } else if (response instanceof Response.Probed probed) {
      return json(line -> JsonReplies.probed(line, probed));
    } else if (response instanceof Response.BackupBegun begun) {
      return json(line -> JsonReplies.backup(line, begun));
    } else if (response instanceof Response.BackupPart part) {
      return json(line -> JsonReplies.backup(line, part));
    }
    return text(words(response));
  }

  private static Pieces json(Consumer<JsonLine> members) {
    JsonLine line = new JsonLine(1024).open('{');
    members.accept(line);
    return line.close('}').pieces();
  }

  private static Pieces text(String reply) {
    return Pieces.of(Utf8.oneLine(reply).getBytes(StandardCharsets.UTF_8));
  }

  private static String words(Response response) {
    if (response instanceof Response.Failed failed) {
      return "ERROR: " + failure(failed);
    } else if (response instanceof Response.Deleted deleted) {
      return "OK: deleted " + deleted.count();
    } else if (response instanceof Response.Pong) {
      return "OK: PONG";
    } else if (response instanceof Response.StatusReport status) {
      return status(status);
    } else if (response instanceof Response.Added added) {
      return "OK: node " + added.id() + (added.already() ? " is already a member" : " added");
    } else if (response instanceof Response.Removed removed) {
      return "OK: node " + removed.id() + " removed";
    } else if (response instanceof Response.Moved moved) {
      return "OK: node " + moved.id() + " moved";
    } else if (response instanceof Response.Transferred transferred) {
      return "OK: leader is node " + transferred.leaderId();
    } else if (response instanceof Response.Leader leader) {
      return leader(leader);
    } else if (response instanceof Response.Txn txn) {
      return "OK: " + txn.revision();
    } else if (response instanceof Response.LeaseGranted granted) {
      return "OK: " + granted.lease();
    } else if (response instanceof Response.LeaseKept kept) {
      return "OK: lease " + kept.lease() + " lasts " + seconds(kept.ttlMs()) + " s";
    } else if (response instanceof Response.LeaseTime time) {
      return "OK: lease " + time.lease() + " ends in " + seconds(time.leftMs()) + " s";
    } else if (response instanceof Response.Compacted compacted) {
      return "OK: " + compacted.revision();
    } else if (response instanceof Response.LeaseRevoked revoked) {
      return "OK: deleted " + revoked.deleted();
    } else if (response instanceof Response.Stopping) {
      return "OK: stopping";
    }
    throw new IllegalStateException("no text reply for " + response);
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
