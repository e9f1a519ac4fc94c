package org.rale.raled.etcd.service;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import org.rale.bytes.Bytes;
import org.rale.dstore.Item;
import org.rale.dstore.StepResult.KeyItem;
import org.rale.raled.etcd.proto.KeyValue;

/** Keys with their values and revisions, as etcd shows them. */
final class KeyValues {
  private KeyValues() {}

  static KeyValue of(KeyItem each) {
    return of(each.key(), each.item());
  }

  static KeyValue of(Bytes key, Item item) {
    return builder(key, item).setValue(string(item.value())).build();
  }

  static KeyValue withoutValue(Bytes key, Item item) {
    return builder(key, item).build();
  }

  private static KeyValue.Builder builder(Bytes key, Item item) {
    return KeyValue.newBuilder()
        .setKey(string(key))
        .setCreateRevision(item.createdRevision())
        .setModRevision(item.revision())
        .setVersion(item.version())
        .setLease(item.lease());
  }

  /** Shares the bytes, which are immutable. */
  static ByteString string(Bytes bytes) {
    return UnsafeByteOperations.unsafeWrap(bytes.shared());
  }
}
