package org.rale.raled.etcd.json;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.JsonLine;
import org.rale.raled.auth.Caller;
import org.rale.raled.etcd.service.Authentication;
import org.rale.raled.etcd.service.EtcdError;
import org.rale.raled.etcd.service.MaintenanceService;
import org.rale.raled.http.HttpPort;
import org.rale.raled.http.HttpResponder;
import org.rale.raled.http.Route;
import org.rale.raled.limits.AnonymousConnections;

/** Answers requests for the paths of etcd's JSON interface. */
public final class JsonRoutes {
  /** More than the longest transaction has. */
  private static final int MAX_VALUES = 50_000;

  /** The approximate memory of a parsed value, whose text may have two characters. */
  private static final long VALUE_BYTES = 80;

  /** So many values are counted with their connection, so a short request is never refused. */
  private static final int FREE_VALUES = 64;

  /** The prefix of etcd 3.3, which later releases serve too. */
  private static final String FORMER_PREFIX = "/v3beta/";

  private final Map<String, ServerMethodDefinition<?, ?>> methods;

  public JsonRoutes(List<ServerServiceDefinition> services) {
    this.methods = JsonPaths.of(services);
  }

  /** Refuses longer requests in etcd's words. */
  public static HttpPort.BodyLimit bodyLimit(int maxBytes) {
    Status status = EtcdError.TOO_LARGE.status();
    return new HttpPort.BodyLimit(
        maxBytes, JsonErrors.httpStatus(status), () -> JsonErrors.error(status));
  }

  /** Returns the route of a path, or null. */
  public @Nullable Route route(String path) {
    if (path.equals("/version")) {
      String version =
          JsonLine.object()
              .field("etcdserver", MaintenanceService.ETCD_VERSION)
              .field("etcdcluster", MaintenanceService.ETCD_VERSION)
              .end();
      return Route.get(
          (_, answer) -> answer.whole(HttpResponseStatus.OK, HttpResponder.JSON, version));
    }
    ServerMethodDefinition<?, ?> method =
        methods.get(
            path.startsWith(FORMER_PREFIX)
                ? "/v3/" + path.substring(FORMER_PREFIX.length())
                : path);
    return method == null ? null : Route.post((request, answer) -> call(method, request, answer));
  }

  private static void call(
      ServerMethodDefinition<?, ?> method, FullHttpRequest request, HttpResponder answer) {
    String token = request.headers().get(HttpHeaderNames.AUTHORIZATION);
    if (request.content().readableBytes() > AnonymousConnections.MAX_MESSAGE_BYTES
        && answer.session().isAnonymous()) {
      refuse(
          answer,
          token == null
              ? EtcdError.of(answer.session().authenticator().refusalWithoutLogin())
              : EtcdError.INVALID_TOKEN.status());
      return;
    }
    int values = countValues(request.content());
    if (values > MAX_VALUES) {
      refuse(answer, EtcdError.TOO_LARGE.status());
      return;
    }
    JsonCall<?, ?> call = new JsonCall<>(method, answer);
    if (!call.hold(Math.max(0, values - FREE_VALUES) * VALUE_BYTES)) {
      return;
    }
    var marshaller = (PrototypeMarshaller<?>) method.getMethodDescriptor().getRequestMarshaller();
    Message prototype = (Message) Objects.requireNonNull(marshaller.getMessagePrototype());
    List<Message> messages;
    try {
      Reader text =
          new InputStreamReader(
              new ByteBufInputStream(request.content().duplicate()), StandardCharsets.UTF_8);
      messages =
          method.getMethodDescriptor().getType().clientSendsOneMessage()
              ? List.of(JsonReading.one(text, prototype))
              : JsonReading.all(text, prototype);
    } catch (InvalidProtocolBufferException e) {
      call.release();
      refuse(answer, Status.INVALID_ARGUMENT.withDescription(e.getMessage()));
      return;
    }
    Metadata headers = new Metadata();
    if (token != null && answer.caller().equals(Caller.NOBODY)) {
      // The service decides whether an invalid token is an error.
      headers.put(Authentication.TOKEN, token);
    }
    call.start(messages, headers);
  }

  /** Counts without parsing. Keys and values are in Base64, which has none of these characters. */
  private static int countValues(ByteBuf body) {
    int[] values = {0};
    body.forEachByte(sign ->
        (sign != ',' && sign != ';' && sign != '{' && sign != '[') || ++values[0] <= MAX_VALUES);
    return values[0];
  }

  private static void refuse(HttpResponder answer, Status status) {
    answer.whole(JsonErrors.httpStatus(status), HttpResponder.JSON, JsonErrors.error(status));
  }
}
