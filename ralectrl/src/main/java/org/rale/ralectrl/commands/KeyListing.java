package org.rale.ralectrl.commands;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.rale.bytes.Bytes;
import org.rale.dstore.Item;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Step;
import org.rale.dstore.StepResult;
import org.rale.dstore.StepResult.KeyItem;
import org.rale.protocol.JsonLine;
import org.rale.ralectrl.client.ClusterClient;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.output.Output;
import org.rale.ralectrl.output.Quoted;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Prints the keys of a range. All pages are fetched at the revision of the first page, so that
 * concurrent changes cause no key to be missed or listed twice.
 *
 * @param values whether to print the values too
 */
record KeyListing(ClusterClient client, Output output, boolean values) {

  /**
   * Prints the keys of the range.
   *
   * @param limit the maximum number of keys
   * @param revision the revision to read at; 0 for the latest
   */
  void print(KeyRange range, int limit, long revision) throws Failure, IOException {
    print(openJson(), 0, range, limit, revision);
  }

  /**
   * Prints the keys of the range.
   *
   * @param first the first keys of the range, as a reply to KEYS
   */
  void printFrom(Response.KeyList first, KeyRange range) throws Failure, IOException {
    JsonLine json = openJson();
    if (output.isJson()) {
      first.keys().forEach(key -> json.element("key", key));
    } else {
      printText(first.keys());
    }
    int count = first.keys().size();
    KeyRange rest = after(first.keys().get(count - 1), range);
    print(json, count, rest, Integer.MAX_VALUE - count, first.revision());
  }

  /**
   * Prints the remaining keys: as text page by page, or as JSON all at once at the end.
   *
   * @param before how many keys are already in {@code json} or printed
   */
  private void print(JsonLine json, int before, KeyRange range, int limit, long revision)
      throws Failure, IOException {
    KeyRange rest = range;
    long at = revision;
    int shown = 0;
    boolean more = !rest.isEmpty();
    while (more && shown < limit) {
      Response.NestedTxn reply = read(rest, Math.min(limit - shown, Limits.MAX_KEYS), at);
      StepResult.Found found = (StepResult.Found) reply.result().results().get(0);
      at = at == 0 ? reply.revision() : at;
      shown += found.items().size();
      more = found.items().size() < found.count();
      if (output.isJson()) {
        found.items().forEach(item -> add(json, item));
      } else {
        printPage(found.items());
      }
      if (more) {
        rest = after(found.items().get(found.items().size() - 1).key(), rest);
      }
    }
    if (output.isJson()) {
      json.close(']').field("count", before + shown).field("truncated", more);
      if (at != 0) {
        json.field("revision", at);
      }
      byte[] line = json.close('}').toByteArray();
      output.line(new String(line, StandardCharsets.UTF_8));
    } else {
      warnIfTruncated(more, shown);
    }
  }

  private static KeyRange after(Bytes key, KeyRange range) {
    return new KeyRange(Objects.requireNonNull(KeyRange.of(key).end()), range.end());
  }

  private Response.NestedTxn read(KeyRange range, int limit, long at) throws Failure {
    Step.Read step = new Step.Read(range, limit, at);
    try {
      return client
          .ask(new Request.Read(new Step.Branch(List.of(step)), /* local= */ false))
          .as(Response.NestedTxn.class);
    } catch (Failure e) {
      if (e.code() != ErrorCode.UNKNOWN_COMMAND && e.code() != ErrorCode.NOT_SUPPORTED) {
        throw e;
      }
      throw Failure.of(
          e.exitCode(),
          e.code(),
          "a node of an older version cannot list ranges or more than %d keys"
              .formatted(Limits.MAX_KEYS),
          List.of(e.text()),
          "Use a longer prefix, or update all nodes.");
    }
  }

  private void printPage(List<KeyItem> items) throws Failure, IOException {
    if (!values) {
      printText(items.stream().map(KeyItem::key).toList());
      return;
    }
    List<String> lines = new ArrayList<>();
    for (KeyItem each : items) {
      lines.add(Quoted.of(each.key()) + " = " + Quoted.of(each.item().value()));
    }
    printLines(lines);
  }

  void printText(List<Bytes> keys) throws Failure, IOException {
    List<String> lines = new ArrayList<>();
    for (Bytes key : keys) {
      lines.add(oneLine(key));
    }
    printLines(lines);
  }

  private void printLines(List<String> lines) throws IOException {
    if (!lines.isEmpty()) {
      output.line(String.join("\n", lines));
    }
  }

  void warnIfTruncated(boolean more, int shown) throws IOException {
    if (more) {
      output.warning("there are more keys than the %d shown".formatted(shown));
      output.hint("Use a longer prefix.");
    }
  }

  /** Returns the opening of a server's reply to KEYS or RANGE. */
  private JsonLine openJson() {
    return new JsonLine(1024)
        .open('{')
        .field("status", "ok")
        .name(values ? "items" : "keys")
        .open('[');
  }

  private void add(JsonLine json, KeyItem each) {
    if (!values) {
      json.element("key", each.key());
      return;
    }
    Item item = each.item();
    json.open('{').field("key", each.key()).field("value", item.value());
    json.field("revision", item.revision()).field("created_revision", item.createdRevision());
    json.field("version", item.version());
    if (item.lease() != 0) {
      json.field("lease", item.lease());
    }
    json.close('}');
  }

  /**
   * Returns the key as text. Refuses a key with line breaks, control characters or invalid UTF-8,
   * which could be mistaken for other keys or be invisible.
   */
  private static String oneLine(Bytes key) throws Failure {
    try {
      String text =
          StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(key.toByteArray())).toString();
      if (text.chars().noneMatch(Character::isISOControl)) {
        return text;
      }
    } catch (CharacterCodingException e) {
      throw notText(key);
    }
    throw notText(key);
  }

  private static Failure notText(Bytes key) {
    return Failure.of(
        ExitCode.FAILED,
        ErrorCode.BAD_REQUEST,
        "the key \"%s\" is not one line of text".formatted(key.toText()),
        List.of(),
        "List the keys with --output json.");
  }
}
