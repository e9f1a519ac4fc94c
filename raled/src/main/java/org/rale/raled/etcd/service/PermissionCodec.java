package org.rale.raled.etcd.service;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import org.rale.bytes.Bytes;
import org.rale.dstore.KeyRange;
import org.rale.raled.etcd.proto.Permission;
import org.rale.request.AccessRight;
import org.rale.request.AccessRight.Kind;

/** Turns permissions of etcd into rights, and back. */
final class PermissionCodec {
  private PermissionCodec() {}

  /**
   * Returns the keys that a permission names.
   *
   * @throws io.grpc.StatusRuntimeException if it names none
   */
  static KeyRange range(ByteString key, ByteString end) {
    if (end.equals(Ranges.ZERO) && (key.isEmpty() || key.equals(Ranges.ZERO))) {
      return KeyRange.ALL;
    }
    KeyRange range = Ranges.of(key, end);
    if (range.isEmpty()) {
      throw EtcdError.INVALID_PERMISSION.exception();
    }
    return range;
  }

  static List<AccessRight> both(KeyRange range) {
    return List.of(new AccessRight(Kind.READ, range), new AccessRight(Kind.WRITE, range));
  }

  static List<AccessRight> rights(Permission.Type type, KeyRange range) {
    return switch (type) {
      case READ -> both(range).subList(0, 1);
      case WRITE -> both(range).subList(1, 2);
      case READWRITE -> both(range);
      case UNRECOGNIZED ->
          throw Status.INVALID_ARGUMENT
              .withDescription("unknown type of permission")
              .asRuntimeException();
    };
  }

  /** Returns the permissions that etcd would have in place of these rights. */
  static List<Permission> of(List<AccessRight> rights) {
    List<Permission> permissions = new ArrayList<>();
    for (AccessRight right : rights) {
      boolean both = right.kind() == Kind.ADMIN || rights.containsAll(both(right.range()));
      if (both && right.kind() == Kind.WRITE) {
        continue;
      }
      Permission.Type type =
          both
              ? Permission.Type.READWRITE
              : right.kind() == Kind.READ ? Permission.Type.READ : Permission.Type.WRITE;
      Bytes from = right.range().from();
      Bytes end = right.isOnKey() ? Bytes.EMPTY : right.range().end();
      permissions.add(
          Permission.newBuilder()
              .setPermType(type)
              .setKey(from.isEmpty() ? Ranges.ZERO : KeyValues.string(from))
              .setRangeEnd(end == null ? Ranges.ZERO : KeyValues.string(end))
              .build());
    }
    return permissions;
  }
}
