package org.rale.raled.etcd.grpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Parses requests so that their length bounds their memory (S-17). grpc's own parser makes an
 * object of every two bytes that a list has, and several of each unknown field. This one drops
 * unknown fields, which no service reads, and counts the elements of lists before it creates any.
 */
final class BoundedParser<Q extends Message> implements MethodDescriptor.Marshaller<Q> {
  private final Parser<Q> parser;
  private final RequestShape shape;

  /** Stands for a request with too many elements. An exception would not reach the client. */
  private final Q refused;

  @SuppressWarnings("unchecked") // A message's parser and builder make messages of its own class.
  BoundedParser(Q prototype) {
    this.parser = DiscardUnknownFieldsParser.wrap((Parser<Q>) prototype.getParserForType());
    this.shape = RequestShape.of(prototype);
    this.refused = (Q) prototype.newBuilderForType().build();
  }

  /** Returns the same service, with such a parser for each method. */
  static ServerServiceDefinition install(ServerServiceDefinition service) {
    ServerServiceDefinition.Builder bounded =
        ServerServiceDefinition.builder(service.getServiceDescriptor().getName());
    service.getMethods().forEach(method -> bounded.addMethod(install(method)));
    return bounded.build();
  }

  @SuppressWarnings("unchecked") // The parser makes messages of the prototype's class.
  private static <Q, A> ServerMethodDefinition<Q, A> install(ServerMethodDefinition<Q, A> method) {
    MethodDescriptor<Q, A> descriptor = method.getMethodDescriptor();
    var usual = (PrototypeMarshaller<Q>) descriptor.getRequestMarshaller();
    var parser = new BoundedParser<>((Message) Objects.requireNonNull(usual.getMessagePrototype()));
    return ServerMethodDefinition.create(
        descriptor.toBuilder()
            .setRequestMarshaller((MethodDescriptor.Marshaller<Q>) parser)
            .build(),
        method.getServerCallHandler());
  }

  /** Returns the error for a request that was not parsed, or null for any other. */
  static @Nullable Status refusal(MethodDescriptor<?, ?> method, Object request) {
    return method.getRequestMarshaller() instanceof BoundedParser<?> parser
            && parser.isRefused(request)
        ? parser.shape.refusal()
        : null;
  }

  @SuppressWarnings("ReferenceEquality") // The marker equals an empty request.
  private boolean isRefused(Object request) {
    return request == refused;
  }

  /** The stream is in memory and uncompressed, so all of it is available. */
  @Override
  public Q parse(InputStream stream) {
    try {
      byte[] bytes = new byte[stream.available()];
      CodedInputStream input =
          CodedInputStream.newInstance(bytes, 0, stream.readNBytes(bytes, 0, bytes.length));
      if (shape.hasTooManyElements(bytes)) {
        return refused;
      }
      Q request = parser.parseFrom(input);
      input.checkLastTagWas(0);
      return request;
    } catch (IOException e) {
      throw Status.INTERNAL
          .withDescription("Invalid protobuf byte sequence")
          .withCause(e)
          .asRuntimeException();
    }
  }

  @Override
  public InputStream stream(Q request) {
    return request.toByteString().newInput();
  }
}
