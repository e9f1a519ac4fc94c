package org.rale.pg.store;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.rale.agentkeys.StoredValue;
import org.rale.bytes.Bytes;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.dstore.TxnResult;
import org.rale.request.Request;
import org.rale.request.Response;

/** Answers as raled does, for listings and for transactions that compare revisions. */
public final class MemoryStore {
  public final Map<String, StoredValue> entries = new HashMap<>();
  private long revision;

  public Response answer(Request request) {
    if (request instanceof Request.Keys list) {
      String prefix = list.prefix().toText();
      return new Response.KeyList(
          entries.keySet().stream().filter(key -> key.startsWith(prefix)).map(Bytes::utf8).toList(),
          false,
          revision);
    }
    StoreCommand.Txn txn = (StoreCommand.Txn) ((Request.Change) request).command();
    if (txn.compares().stream().anyMatch(each -> get(each.key()).revision() != each.number())) {
      return new Response.Txn(false, revision, List.of());
    }
    List<TxnResult> results = new ArrayList<>();
    for (TxnOp step : txn.then()) {
      if (step instanceof TxnOp.Put put) {
        entries.put(put.key().toText(), new StoredValue(++revision, put.value().toText()));
      } else if (step instanceof TxnOp.Delete) {
        entries.remove(step.key().toText());
      }
      StoredValue entry = get(step.key());
      Bytes value = entry.exists() ? Bytes.utf8(entry.value()) : null;
      results.add(new TxnResult.Got(entry.revision(), 0, 0, value));
    }
    return new Response.Txn(true, revision, results);
  }

  private StoredValue get(Bytes key) {
    return entries.getOrDefault(key.toText(), StoredValue.ABSENT);
  }
}
