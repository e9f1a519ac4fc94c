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

/** Turns permissions of etcd, which are about ranges, into rights, which are about prefixes. */
final class PermissionCodec {
  private PermissionCodec() {}

  /**
   * Returns the prefix that all keys of the range, and no others, have.
   *
   * @throws io.grpc.StatusRuntimeException if there is none
   */
  static Bytes prefix(ByteString key, ByteString end) {
    if (end.equals(Ranges.ZERO) && (key.isEmpty() || key.equals(Ranges.ZERO))) {
      return Bytes.EMPTY;
    }
    KeyRange range = Ranges.of(key, end);
    if (!range.equals(KeyRange.startingWith(range.from()))) {
      throw Status.INVALID_ARGUMENT
          .withDescription(
              "this cluster grants rights on all keys with a prefix, not on a single key or another"
                  + " range: use \"etcdctl role grant-permission --prefix=true\"")
          .asRuntimeException();
    }
    return range.from();
  }

  static List<AccessRight> both(Bytes prefix) {
    return List.of(new AccessRight(Kind.READ, prefix), new AccessRight(Kind.WRITE, prefix));
  }

  static List<AccessRight> rights(Permission.Type type, Bytes prefix) {
    return switch (type) {
      case READ -> both(prefix).subList(0, 1);
      case WRITE -> both(prefix).subList(1, 2);
      case READWRITE -> both(prefix);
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
      boolean both = right.kind() == Kind.ADMIN || rights.containsAll(both(right.prefix()));
      if (both && right.kind() == Kind.WRITE) {
        continue;
      }
      Permission.Type type =
          both
              ? Permission.Type.READWRITE
              : right.kind() == Kind.READ ? Permission.Type.READ : Permission.Type.WRITE;
      Bytes end = KeyRange.startingWith(right.prefix()).end();
      permissions.add(
          Permission.newBuilder()
              .setPermType(type)
              .setKey(right.prefix().isEmpty() ? Ranges.ZERO : KeyValues.string(right.prefix()))
              .setRangeEnd(end == null ? Ranges.ZERO : KeyValues.string(end))
              .build());
    }
    return permissions;
  }
}
