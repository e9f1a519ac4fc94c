package org.rale.raled.etcd.json;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.io.ByteArrayOutputStream;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.Pieces;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.core.util.JsonRecyclerPools;

/**
 * Writes a protobuf message in etcd's JSON, piece by piece. As in etcd, 64-bit numbers are strings
 * and zero values are left out: Patroni takes {@code "succeeded":false} for success.
 */
final class MessagePieces implements Pieces {
  private static final JsonFactory JSON =
      JsonFactory.builder()
          // The default pool would keep the buffers of all replies that were ever written at once.
          .recyclerPool(JsonRecyclerPools.threadLocalPool())
          .disable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8)
          .build();

  private final ByteArrayOutputStream out = new ByteArrayOutputStream(256);
  private final JsonGenerator json;
  private final boolean measuring;

  /** The rest of the work, the innermost part on top. */
  private final Deque<Runnable> steps = new ArrayDeque<>();

  private long skippedBytes;

  private MessagePieces(Message message, boolean inStream, boolean measuring) {
    this.measuring = measuring;
    json = JSON.createGenerator(ObjectWriteContext.empty(), out);
    // This also ends the object around a stream's message.
    steps.push(json::close);
    if (inStream) {
      json.writeStartObject();
      json.writeName("result");
    }
    object(message);
  }

  /** A message in JSON, and its length in bytes. */
  record Rendered(Pieces pieces, long length) {}

  /**
   * @param inStream whether the message is a line of a stream, where it is the member "result"
   */
  static Rendered of(Message message, boolean inStream) {
    Pieces pieces = new MessagePieces(message, inStream, /* measuring= */ false);
    if (message.getSerializedSize() <= DATA_BYTES) {
      byte[] whole = pieces.toByteArray();
      return new Rendered(Pieces.of(whole), whole.length);
    }
    MessagePieces dryRun = new MessagePieces(message, inStream, /* measuring= */ true);
    long length = 0;
    for (byte[] piece = dryRun.next(); piece != null; piece = dryRun.next()) {
      length += piece.length;
    }
    return new Rendered(pieces, length + dryRun.skippedBytes);
  }

  @Override
  public byte @Nullable [] next() {
    while (!steps.isEmpty() && out.size() < DATA_BYTES) {
      steps.pop().run();
    }
    byte[] piece = out.toByteArray();
    out.reset();
    return piece.length == 0 ? null : piece;
  }

  private void object(Message message) {
    json.writeStartObject();
    steps.push(json::writeEndObject);
    each(
        message.getAllFields().entrySet().iterator(),
        field -> member(field.getKey(), field.getValue()));
  }

  private <T> void each(Iterator<T> items, Consumer<T> writer) {
    if (items.hasNext()) {
      steps.push(() -> each(items, writer));
      writer.accept(items.next());
    }
  }

  private void member(FieldDescriptor field, Object value) {
    json.writeName(field.getName());
    if (value instanceof List<?> elements) {
      json.writeStartArray();
      steps.push(json::writeEndArray);
      each(elements.iterator(), element -> value(field, element));
    } else {
      value(field, value);
    }
  }

  private void value(FieldDescriptor field, Object value) {
    switch (field.getType()) {
      case MESSAGE -> object((Message) value);
      case BYTES -> {
        json.writeRawValue("\"");
        base64((ByteString) value);
      }
      case BOOL -> json.writeBoolean((Boolean) value);
      case INT32 -> json.writeNumber((Integer) value);
      case UINT32 -> json.writeNumber(Integer.toUnsignedLong((Integer) value));
      case UINT64 -> json.writeString(Long.toUnsignedString((Long) value));
      case INT64, STRING -> json.writeString(value.toString());
      case ENUM -> json.writeString(((EnumValueDescriptor) value).getName());
      default -> throw new IllegalArgumentException("etcd's API has no field like " + field);
    }
  }

  /** A piece is a multiple of three bytes, so only the last one is padded. */
  private void base64(ByteString bytes) {
    int length = measuring ? bytes.size() : Math.min(bytes.size(), DATA_BYTES);
    if (measuring) {
      skippedBytes += (length + 2L) / 3 * 4;
    } else {
      json.flush();
      out.writeBytes(Base64.getEncoder().encode(bytes.substring(0, length).toByteArray()));
    }
    if (length < bytes.size()) {
      steps.push(() -> base64(bytes.substring(length)));
    } else {
      json.writeRaw('"');
    }
  }
}
