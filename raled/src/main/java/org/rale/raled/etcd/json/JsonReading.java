package org.rale.raled.etcd.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.MalformedException;
import org.rale.raled.http.JsonInput;

/**
 * Reads requests by protobuf's JSON mapping, as etcd does: unknown fields are ignored, but unknown
 * enum values are errors. {@link JsonInput} bounds depth and size.
 */
final class JsonReading {
  private static final BigDecimal TWO_TO_THE_64 = new BigDecimal(BigInteger.ONE.shiftLeft(64));

  /** Longer numbers are not parsed, and longer values are not repeated in an error. */
  private static final int MAX_SHORT_CHARS = 100;

  private JsonReading() {}

  /**
   * Reads a request. An empty text is an empty message.
   *
   * @param prototype any message of the type
   * @throws InvalidProtocolBufferException with a message for the client
   */
  static Message one(String text, Message prototype) throws InvalidProtocolBufferException {
    List<Message> first = read(text, 1, prototype);
    return first.isEmpty() ? prototype.getDefaultInstanceForType() : first.get(0);
  }

  /** Reads the messages of a stream, which follow each other in the text. */
  static List<Message> all(String text, Message prototype) throws InvalidProtocolBufferException {
    return read(text, Integer.MAX_VALUE, prototype);
  }

  private static List<Message> read(String text, int max, Message prototype)
      throws InvalidProtocolBufferException {
    try {
      List<Message> messages = new ArrayList<>();
      for (JsonNode value : JsonInput.values(text, max)) {
        messages.add(message(value, prototype.newBuilderForType()));
      }
      return messages;
    } catch (MalformedException e) {
      throw new InvalidProtocolBufferException("the request can't be read: " + e.getMessage());
    }
  }

  private static Message message(JsonNode json, Message.Builder builder) throws MalformedException {
    if (!json.isObject()) {
      throw invalid(json, builder.getDescriptorForType().getName());
    }
    for (FieldDescriptor field : builder.getDescriptorForType().getFields()) {
      JsonNode value = member(json, field);
      if (value == null) {
        continue;
      }
      OneofDescriptor oneof = field.getContainingOneof();
      if (oneof != null && builder.hasOneof(oneof)) {
        throw new MalformedException(
            builder.getOneofFieldDescriptor(oneof).getName()
                + " and "
                + field.getName()
                + " exclude each other");
      }
      if (!field.isRepeated()) {
        builder.setField(field, value(value, field, builder));
      } else if (value.isArray()) {
        for (JsonNode element : value) {
          builder.addRepeatedField(field, value(element, field, builder));
        }
      } else {
        throw new MalformedException(field.getName() + " must be an array");
      }
    }
    return builder.build();
  }

  /** A field may be written as {@code range_end} or as {@code rangeEnd}. Null counts as absent. */
  private static @Nullable JsonNode member(JsonNode json, FieldDescriptor field)
      throws MalformedException {
    String name = field.getName();
    String camelCase = field.getJsonName();
    if (!json.hasNonNull(name)) {
      return json.hasNonNull(camelCase) ? json.get(camelCase) : null;
    }
    if (!name.equals(camelCase) && json.hasNonNull(camelCase)) {
      throw new MalformedException(name + " is given twice");
    }
    return json.get(name);
  }

  private static Object value(JsonNode json, FieldDescriptor field, Message.Builder parent)
      throws MalformedException {
    if (field.getType() == FieldDescriptor.Type.MESSAGE) {
      return message(json, parent.newBuilderForField(field));
    }
    if (json.isContainerNode() || json.isNull()) {
      throw invalid(json, field.getName());
    }
    String text = json.asText();
    try {
      return switch (field.getType()) {
        case STRING -> text;
        case BYTES -> bytes(text);
        case BOOL -> flag(text);
        case INT64 -> number(text).longValueExact();
        case UINT64 -> unsigned(number(text));
        case ENUM -> constant(text, field.getEnumType());
        default -> throw new IllegalStateException("no request of etcd has a " + field.getType());
      };
    } catch (IllegalArgumentException | ArithmeticException e) {
      throw invalid(json, field.getName());
    }
  }

  /** Both alphabets of Base64 are allowed, and the padding is optional. */
  private static ByteString bytes(String base64) {
    int end = base64.length();
    while (end > 0 && base64.charAt(end - 1) == '=') {
      end--;
    }
    String standard = base64.substring(0, end).replace('-', '+').replace('_', '/');
    return UnsafeByteOperations.unsafeWrap(Base64.getDecoder().decode(standard));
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

  private static MalformedException invalid(JsonNode value, String name) {
    boolean isShort = value.isValueNode() && value.asText().length() <= MAX_SHORT_CHARS;
    return new MalformedException("invalid value " + (isShort ? value + " " : "") + "for " + name);
  }
}
