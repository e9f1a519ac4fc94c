package org.rale.raled.etcd.json;

import io.grpc.Status;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Objects;
import org.rale.protocol.JsonLine;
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
    return JsonLine.object()
        .name("error")
        .open('{')
        .field("grpc_code", status.getCode().value())
        .field("code", status.getCode().value())
        .field("http_code", http.code())
        .field("message", text(status))
        .field("http_status", http.reasonPhrase())
        .close('}')
        .end();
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
