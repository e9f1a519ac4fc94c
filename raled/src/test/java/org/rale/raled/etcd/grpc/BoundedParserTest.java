package org.rale.raled.etcd.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import com.sun.management.ThreadMXBean;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Status;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.rale.raled.etcd.proto.AuthGrpc;
import org.rale.raled.etcd.proto.ClusterGrpc;
import org.rale.raled.etcd.proto.Compare;
import org.rale.raled.etcd.proto.ElectionGrpc;
import org.rale.raled.etcd.proto.HealthGrpc;
import org.rale.raled.etcd.proto.KVGrpc;
import org.rale.raled.etcd.proto.LeaseGrpc;
import org.rale.raled.etcd.proto.LockGrpc;
import org.rale.raled.etcd.proto.MaintenanceGrpc;
import org.rale.raled.etcd.proto.PutRequest;
import org.rale.raled.etcd.proto.RequestOp;
import org.rale.raled.etcd.proto.TxnRequest;
import org.rale.raled.etcd.proto.WatchGrpc;

class BoundedParserTest {
  private static final int MANY = 20_000;

  /** A message within a request, with the fields that lead to it. */
  private record Part(Message request, List<Integer> path, Descriptor type) {
    /** Returns a request in which this message has the given encoding. */
    ByteString with(ByteString contents) throws IOException {
      ByteString encoded = contents;
      for (int field : path.reversed()) {
        encoded = field(field, encoded);
      }
      return encoded;
    }
  }

  /** Returns the messages of every method, down to those of a nested transaction. */
  private static List<Part> parts() {
    List<Part> parts = new ArrayList<>();
    Stream.of(
            KVGrpc.getServiceDescriptor(),
            WatchGrpc.getServiceDescriptor(),
            LeaseGrpc.getServiceDescriptor(),
            ClusterGrpc.getServiceDescriptor(),
            MaintenanceGrpc.getServiceDescriptor(),
            AuthGrpc.getServiceDescriptor(),
            LockGrpc.getServiceDescriptor(),
            ElectionGrpc.getServiceDescriptor(),
            HealthGrpc.getServiceDescriptor())
        .flatMap(service -> service.getMethods().stream())
        .map(method -> (PrototypeMarshaller<?>) method.getRequestMarshaller())
        .map(marshaller -> (Message) marshaller.getMessagePrototype())
        .forEach(
            request -> parts.add(new Part(request, List.of(), request.getDescriptorForType())));
    for (int i = 0; i < parts.size(); i++) {
      Part outer = parts.get(i);
      for (FieldDescriptor field : outer.type().getFields()) {
        if (field.getType() == FieldDescriptor.Type.MESSAGE && outer.path().size() < 4) {
          List<Integer> path = new ArrayList<>(outer.path());
          path.add(field.getNumber());
          parts.add(new Part(outer.request(), path, field.getMessageType()));
        }
      }
    }
    return parts;
  }

  private static ByteString field(int number, ByteString contents) throws IOException {
    ByteString.Output bytes = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    out.writeBytes(number, contents);
    out.flush();
    return bytes.toByteString();
  }

  private static ByteString bytes(int... values) {
    ByteString.Output bytes = ByteString.newOutput();
    for (int value : values) {
      bytes.write(value);
    }
    return bytes.toByteString();
  }

  private static ByteString repeated(ByteString element, int times) throws IOException {
    ByteString.Output bytes = ByteString.newOutput();
    for (int i = 0; i < times; i++) {
      element.writeTo(bytes);
    }
    return bytes.toByteString();
  }

  private static Status refusal(Message prototype, ByteString request) {
    BoundedParser<Message> parser = new BoundedParser<>(prototype);
    MethodDescriptor<Message, Message> method =
        MethodDescriptor.newBuilder(parser, parser)
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName("a/b")
            .build();
    return BoundedParser.refusal(method, parser.parse(request.newInput()));
  }

  @Test
  void S_17_everyListOfEveryRequestIsBounded() throws IOException {
    int lists = 0;
    for (Part part : parts()) {
      for (FieldDescriptor list : part.type().getFields()) {
        if (list.isRepeated()) {
          lists++;
          int number = list.getNumber();
          List<ByteString> encodings =
              list.isPackable()
                  ? List.of(
                      field(number, repeated(bytes(0), MANY)),
                      repeated(bytes(number << 3, 0), MANY))
                  : List.of(repeated(field(number, ByteString.EMPTY), MANY));
          for (ByteString elements : encodings) {
            assertThat(refusal(part.request(), part.with(elements)))
                .as("%s at %s", list.getFullName(), part.path())
                .extracting(Status::getCode)
                .isEqualTo(Status.Code.INVALID_ARGUMENT);
          }
        }
      }
    }
    assertThat(lists).isGreaterThanOrEqualTo(4);
  }

  @Test
  void S_17_unknownFieldsTakeNoMemoryInAnyMessage() throws IOException {
    ByteString.Output unknown = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(unknown);
    for (int number = 100; number < MANY; number += 2) {
      out.writeBool(number, true);
      out.writeTag(number + 1, WireFormat.WIRETYPE_START_GROUP);
      out.writeTag(number + 1, WireFormat.WIRETYPE_END_GROUP);
    }
    out.flush();
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    for (Part part : parts()) {
      BoundedParser<Message> parser = new BoundedParser<>(part.request());
      // This also loads the classes.
      Message expected = parser.parse(part.with(ByteString.EMPTY).newInput());
      ByteString request = part.with(unknown.toByteString());
      long before = threads.getCurrentThreadAllocatedBytes();
      Message parsed = parser.parse(request.newInput());
      assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(4L * request.size());
      assertThat(parsed).isEqualTo(expected);
      assertThat(refusal(part.request(), request)).isNull();
    }
  }

  @Test
  void S_17_shortListsAreCountedTogether() {
    TxnRequest.Builder inner = TxnRequest.newBuilder();
    TxnRequest.Builder outer = TxnRequest.newBuilder();
    for (int i = 0; i < 100; i++) {
      inner.addCompare(Compare.getDefaultInstance());
    }
    for (int i = 0; i < 100; i++) {
      outer.addSuccess(RequestOp.newBuilder().setRequestTxn(inner));
    }
    assertThat(refusal(TxnRequest.getDefaultInstance(), outer.build().toByteString()))
        .extracting(Status::getDescription)
        .isEqualTo("etcdserver: too many operations in txn request");
  }

  @Test
  void S_17_deepNestingIsRefused() throws IOException {
    ByteString request = field(99, repeated(bytes(0), MANY));
    for (int i = 0; i < 200; i++) {
      request = field(2, field(4, request));
    }
    assertThat(refusal(TxnRequest.getDefaultInstance(), request)).isNotNull();
  }

  @Test
  void valuesThatLookLikeListsAreNotCounted() throws IOException {
    ByteString value = repeated(field(1, ByteString.EMPTY), MANY);
    TxnRequest request =
        TxnRequest.newBuilder()
            .addCompare(Compare.newBuilder().setKey(value).setValue(value))
            .addSuccess(
                RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setValue(value)))
            .build();
    BoundedParser<TxnRequest> parser = new BoundedParser<>(TxnRequest.getDefaultInstance());
    assertThat(parser.parse(parser.stream(request))).isEqualTo(request);
    assertThat(refusal(request, ByteString.EMPTY)).isNull();
  }

  @Test
  void S_17_malformedRequestsFail() throws IOException {
    ByteString padding = field(99, repeated(bytes(0), MANY));
    for (ByteString end :
        List.of(
            bytes(0x12, 9, 1),
            bytes(0x12, 0xff, 0xff, 0xff, 0xff, 0x0f),
            bytes(0x0c),
            bytes(0),
            repeated(bytes(0x7b), MANY))) {
      for (ByteString request : List.of(end, padding.concat(end))) {
        assertThatThrownBy(() -> refusal(TxnRequest.getDefaultInstance(), request))
            .hasMessage("INTERNAL: Invalid protobuf byte sequence");
      }
    }
  }
}
