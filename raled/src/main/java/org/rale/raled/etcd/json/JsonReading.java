package org.rale.raled.etcd.json;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import java.io.Reader;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.MalformedException;
import org.rale.raled.http.JsonInput;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Reads requests by protobuf's JSON mapping, as etcd does: unknown fields are ignored, but unknown
 * enum values are errors. {@link JsonInput} bounds depth and size. Null counts as absent.
 *
 * <p>Neither the text nor a tree of it is held, since each would be another copy of a long value.
 */
final class JsonReading {
  private static final BigDecimal TWO_TO_THE_64 = new BigDecimal(BigInteger.ONE.shiftLeft(64));

  /** Longer numbers are not parsed, and longer values are not repeated in an error. */
  private static final int MAX_SHORT_CHARS = 100;

  /** The longest name, password or URL. Keys and values are bytes. */
  private static final int MAX_TEXT_CHARS = 64 << 10;

  private JsonReading() {}

  /**
   * Reads a request. An empty text is an empty message.
   *
   * @param prototype any message of the type
   * @throws InvalidProtocolBufferException with a message for the client
   */
  static Message one(Reader text, Message prototype) throws InvalidProtocolBufferException {
    List<Message> first = read(text, 1, prototype);
    return first.isEmpty() ? prototype.getDefaultInstanceForType() : first.getFirst();
  }

  /** Reads the messages of a stream, which follow each other in the text. */
  static List<Message> all(Reader text, Message prototype) throws InvalidProtocolBufferException {
    return read(text, Integer.MAX_VALUE, prototype);
  }

  private static List<Message> read(Reader text, int max, Message prototype)
      throws InvalidProtocolBufferException {
    try {
      return JsonInput.values(text, max, json -> message(json, prototype.newBuilderForType()));
    } catch (MalformedException e) {
      throw new InvalidProtocolBufferException("the request can't be read: " + e.getMessage());
    }
  }

  private static Message message(JsonParser json, Message.Builder builder)
      throws MalformedException {
    Descriptor type = builder.getDescriptorForType();
    if (!json.isExpectedStartObjectToken()) {
      throw invalid(json, type.getName());
    }
    String[] spellings = new String[type.getFields().size()];
    for (String name = json.nextName(); name != null; name = json.nextName()) {
      FieldDescriptor field = field(type, name);
      if (json.nextToken() == JsonToken.VALUE_NULL || field == null) {
        json.skipChildren();
        continue;
      }
      String earlier = spellings[field.getIndex()];
      if (earlier != null && !earlier.equals(name)) {
        throw new MalformedException(field.getName() + " is given twice");
      }
      spellings[field.getIndex()] = name;
      set(json, field, builder.clearField(field));
    }
    return builder.build();
  }

  /** A field may be written as {@code range_end} or as {@code rangeEnd}. */
  private static @Nullable FieldDescriptor field(Descriptor type, String name) {
    for (FieldDescriptor field : type.getFields()) {
      if (name.equals(field.getName()) || name.equals(field.getJsonName())) {
        return field;
      }
    }
    return null;
  }

  private static void set(JsonParser json, FieldDescriptor field, Message.Builder builder)
      throws MalformedException {
    OneofDescriptor oneof = field.getContainingOneof();
    if (oneof != null && builder.hasOneof(oneof)) {
      throw new MalformedException(
          builder.getOneofFieldDescriptor(oneof).getName()
              + " and "
              + field.getName()
              + " exclude each other");
    }
    if (!field.isRepeated()) {
      builder.setField(field, value(json, field, builder));
    } else if (json.isExpectedStartArrayToken()) {
      while (json.nextToken() != JsonToken.END_ARRAY) {
        builder.addRepeatedField(field, value(json, field, builder));
      }
    } else {
      throw new MalformedException(field.getName() + " must be an array");
    }
  }

  private static Object value(JsonParser json, FieldDescriptor field, Message.Builder parent)
      throws MalformedException {
    if (field.getType() == FieldDescriptor.Type.MESSAGE) {
      return message(json, parent.newBuilderForField(field));
    }
    if (json.currentToken().isStructStart() || json.hasToken(JsonToken.VALUE_NULL)) {
      throw invalid(json, field.getName());
    }
    try {
      return switch (field.getType()) {
        case STRING -> text(json);
        case BYTES -> Base64Sink.decode(json);
        case BOOL -> flag(text(json));
        case INT64 -> number(text(json)).longValueExact();
        case UINT64 -> unsigned(number(text(json)));
        case ENUM -> constant(text(json), field.getEnumType());
        default -> throw new IllegalStateException("no request of etcd has a " + field.getType());
      };
    } catch (IllegalArgumentException | ArithmeticException _) {
      throw invalid(json, field.getName());
    }
  }

  private static String text(JsonParser json) {
    if (json.getStringLength() > MAX_TEXT_CHARS) {
      throw new IllegalArgumentException();
    }
    return json.getString();
  }

  private static boolean flag(String text) {
    if (!text.equals("true") && !text.equals("false")) {
      throw new IllegalArgumentException();
    }
    return text.equals("true");
  }

  private static BigDecimal number(String text) {
    if (text.length() > MAX_SHORT_CHARS) {
      throw new IllegalArgumentException();
    }
    return new BigDecimal(text);
  }

  private static long unsigned(BigDecimal number) {
    if (number.signum() < 0 || number.compareTo(TWO_TO_THE_64) >= 0) {
      throw new IllegalArgumentException();
    }
    boolean fits = number.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) <= 0;
    return (fits ? number : number.subtract(TWO_TO_THE_64)).longValueExact();
  }

  private static EnumValueDescriptor constant(String text, EnumDescriptor type) {
    EnumValueDescriptor named = type.findValueByName(text);
    return named != null
        ? named
        : type.findValueByNumberCreatingIfUnknown(number(text).intValueExact());
  }

  private static MalformedException invalid(JsonParser json, String name) {
    boolean isShort =
        json.currentToken().isScalarValue() && json.getStringLength() <= MAX_SHORT_CHARS;
    String quote = json.hasToken(JsonToken.VALUE_STRING) ? "\"" : "";
    return new MalformedException(
        "invalid value " + (isShort ? quote + json.getString() + quote + " " : "") + "for " + name);
  }
}
