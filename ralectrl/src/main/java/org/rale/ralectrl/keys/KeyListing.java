package org.rale.ralectrl.keys;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.client.connection.ListElement;
import org.rale.client.connection.RangeCursor;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.client.output.Quoted;
import org.rale.dstore.StepResult.KeyItem;
import org.rale.protocol.JsonLine;
import org.rale.request.ErrorCode;

/** Prints keys while they arrive, as lines of text or as one JSON object. */
public final class KeyListing {
  private static final Bytes EQUALS = Bytes.utf8(" = ");

  /** Leaves room for one more line of the usual length, so that the lines fit one block. */
  private static final int FULL_BYTES = Spool.BLOCK_BYTES - 2048;

  private final Output output;
  private final Spool spool;
  private final boolean values;
  private final ByteWriter text = new ByteWriter(Spool.BLOCK_BYTES);
  private int shown;

  /**
   * @param values whether to print the values too
   */
  public KeyListing(Output output, Spool spool, boolean values) {
    this.output = output;
    this.spool = spool;
    this.values = values;
  }

  /** Prints all keys of the cursor. If it fails, text ends with a whole line, and JSON unclosed. */
  public void print(RangeCursor keys) throws Failure, IOException {
    boolean json = output.isJson();
    if (json) {
      append(values ? "{\"status\":\"ok\",\"items\":[" : "{\"status\":\"ok\",\"keys\":[");
    }
    try {
      for (ListElement each = keys.next(); each != null; each = keys.next()) {
        add(each, json);
      }
    } catch (Failure e) {
      throw incomplete(e);
    }
    if (json) {
      append("],\"count\":");
      text.decimal(shown);
      append(keys.isTruncated() ? ",\"truncated\":true" : ",\"truncated\":false");
      if (keys.revision() != 0) {
        append(",\"revision\":");
        text.decimal(keys.revision());
      }
      append("}\n");
    }
    spool.finish(text.array(), text.size());
    if (!json && keys.isTruncated()) {
      output.warning("there are more keys than the %d shown".formatted(shown));
      output.hint("Use a longer prefix.");
    }
  }

  private Failure incomplete(Failure cause) throws IOException {
    // A reader of JSON notices the failure by the missing end, but a reader of lines can't.
    if (!spool.hasBegun() && (shown == 0 || !output.isJson())) {
      return cause;
    }
    spool.finish(text.array(), text.size());
    List<String> details = new ArrayList<>();
    details.add("The listing is incomplete: it ends after %d keys.".formatted(shown));
    String obstacle = spool.obstacle();
    if (obstacle != null) {
      details.add(obstacle);
    }
    return cause.with(details);
  }

  private void add(ListElement element, boolean json) throws Failure, IOException {
    if (json) {
      addJson(element);
    } else {
      addLine(element);
    }
    shown++;
    if (text.size() >= FULL_BYTES) {
      spool.write(text.array(), text.size());
      text.clear();
    }
  }

  private void addJson(ListElement element) throws Failure {
    if (shown > 0) {
      text.u8(',');
    }
    if (values) {
      element.copyJson(text);
    } else if (element.hasPlainKey()) {
      element.copyQuotedKey(text);
    } else {
      text.raw(Bytes.wrap(new JsonLine(64).element("key", element.decode().key()).toByteArray()));
    }
  }

  private void addLine(ListElement element) throws Failure {
    if (!values && element.hasPlainKey()) {
      element.copyKey(text);
    } else if (!values) {
      text.raw(oneLine(element.decode().key()));
    } else if (element.hasPlainKey() && element.hasPlainValue()) {
      element.copyQuotedKey(text);
      element.copyQuotedValue(text.raw(EQUALS));
    } else {
      KeyItem each = element.decode();
      append(Quoted.of(each.key()));
      text.raw(EQUALS);
      append(Quoted.of(each.item().value()));
    }
    text.u8('\n');
  }

  private void append(String more) {
    text.raw(Bytes.utf8(more));
  }

  /**
   * Refuses a key with line breaks, control characters or invalid UTF-8, which could be mistaken
   * for other keys or be invisible.
   */
  private static Bytes oneLine(Bytes key) throws Failure {
    try {
      CharSequence text = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(key.shared()));
      if (text.chars().noneMatch(Character::isISOControl)) {
        return key;
      }
    } catch (CharacterCodingException _) {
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
