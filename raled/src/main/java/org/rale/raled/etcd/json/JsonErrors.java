package org.rale.raled.etcd.json;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.grpc.Status;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Objects;
import org.rale.raled.http.Unavailable;

/** Errors in the JSON of etcd. */
final class JsonErrors {
  private JsonErrors() {}

  /** The error of a request with one answer. */
  static String error(Status status) {
    return Unavailable.json(status.getCode().value(), text(status));
  }

  /** The error of a stream. Clients read the code under either name. */
  static String streamError(Status status) {
    HttpResponseStatus http = httpStatus(status);
    ObjectNode line = JsonNodeFactory.instance.objectNode();
    line.putObject("error")
        .put("grpc_code", status.getCode().value())
        .put("code", status.getCode().value())
        .put("http_code", http.code())
        .put("message", text(status))
        .put("http_status", http.reasonPhrase());
    return line.toString();
  }

  private static String text(Status status) {
    return Objects.requireNonNullElse(status.getDescription(), status.getCode().toString());
  }

  static HttpResponseStatus httpStatus(Status status) {
    return switch (status.getCode()) {
      case OK -> HttpResponseStatus.OK;
      case INVALID_ARGUMENT, OUT_OF_RANGE -> HttpResponseStatus.BAD_REQUEST;
      case UNAUTHENTICATED -> HttpResponseStatus.UNAUTHORIZED;
      case PERMISSION_DENIED -> HttpResponseStatus.FORBIDDEN;
      case NOT_FOUND -> HttpResponseStatus.NOT_FOUND;
      case FAILED_PRECONDITION -> HttpResponseStatus.PRECONDITION_FAILED;
      case RESOURCE_EXHAUSTED -> HttpResponseStatus.TOO_MANY_REQUESTS;
      case UNIMPLEMENTED -> HttpResponseStatus.NOT_IMPLEMENTED;
      case UNAVAILABLE -> HttpResponseStatus.SERVICE_UNAVAILABLE;
      default -> HttpResponseStatus.INTERNAL_SERVER_ERROR;
    };
  }
}
