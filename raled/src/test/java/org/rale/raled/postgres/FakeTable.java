package org.rale.raled.postgres;

import java.util.List;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.bytes.Bytes;
import org.rale.dstore.DStore;
import org.rale.dstore.Origin;
import org.rale.dstore.Outcome;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.protocol.JsonLine;
import org.rale.request.Request;
import org.rale.request.Response;

/** A node's table, with the keys that a test writes. */
public final class FakeTable {
  private final DStore table = new DStore();

  public FakeTable put(String key, String value) throws Exception {
    StoreCommand put = new StoreCommand.Put(Origin.NONE, Bytes.utf8(key), Bytes.utf8(value), 0);
    table.apply(table.appliedIndex() + 1, StoreCodec.encode(put));
    return this;
  }

  /** Writes the healthy cluster "main" of rale-pg, which has failed over from pg2 to pg1. */
  public FakeTable healthy() throws Exception {
    return put("pg/main/primary", "pg1 8a1 17")
        .put("pg/main/sync", "pg1 pg2")
        .put("pg/main/position", "3 5000")
        .put("pg/main/node/pg1", "state=primary tl=3 lsn=5000")
        .put("pg/main/node/pg2", "state=replica tl=3 streaming=1 replay=4000 lag=2 lead=on")
        .put("pg/main/server/pg1", "conn=10.0.0.1:5432")
        .put("pg/main/server/pg2", "conn=10.0.0.2:5432")
        .put(
            "pg/main/history/3",
            "at=1700000000500 tl=3 from=pg2 to=pg1 outage=11200 cause=the~lock~ended");
  }

  /** Writes the report of the primary pg1 as a current agent does. */
  public FakeTable reporting(Problem problem) throws Exception {
    String details =
        JsonLine.object()
            .field("version", 1)
            .field("state", "primary")
            .field("unarchived_seconds", 42)
            .field("freezes", 13)
            .field("challenges", 3)
            .field("last_near_miss", 1)
            .strings("warnings", List.of())
            .name("problem")
            .open('{')
            .field("code", problem.code().word())
            .field("severity", problem.severity().word())
            .field("message", problem.message())
            .field("hint", "")
            .close('}')
            .end();
    return reporting(details);
  }

  /** Writes the report of the primary pg1 with nothing but a warning for each code. */
  public FakeTable warning(ProblemCode... codes) throws Exception {
    JsonLine json = JsonLine.object().field("version", 1).field("state", "primary");
    json.name("warnings").open('[');
    for (ProblemCode code : codes) {
      json.open('{')
          .field("code", code.word())
          .field("severity", code.severity().word())
          .field("message", "a warning")
          .field("hint", "")
          .close('}');
    }
    return reporting(json.close(']').end());
  }

  /** Like {@link #reporting(Problem)}, for a primary with the slots of two other clients. */
  public FakeTable reportingSlots() throws Exception {
    return reporting(
        """
        {"version":1,"state":"primary","warnings":[],"unarchived_seconds":42,"freezes":13,\
        "challenges":3,"last_near_miss":1,"inventory":{"postgres":180000,\
        "physical_slots":["barman","far"],"logical_slots":[],"slot_positions":{"barman":1,"far":1},\
        "failover_slots":[],"invalid_slots":[],"slot_clients":["streaming 0","stalled 2048"]}}\
        """);
  }

  /** Writes the healthy cluster "NAME", whose server dr1 follows pg1 of another site. */
  public FakeTable following(String name) throws Exception {
    return put("pg/" + name + "/system", "7")
        .put("pg/" + name + "/site", "role=following number=2")
        .put("pg/" + name + "/other-site", "role=writing number=1 servers=pg1/10.0.0.1:5432")
        .reporting(
            name,
            "dr1",
            "state=replica tl=3 streaming=1 replay=4000 lag=2",
            """
            {"version":1,"state":"following","warnings":[],"site":{"marked":2,"loss_seconds":3,\
            "timeline":0,"lsn":0,"remote":[{"name":"pg1","condition":"primary","silence":"",\
            "timeline":3,"lsn":5000}]}}\
            """);
  }

  private FakeTable reporting(String details) throws Exception {
    return reporting("main", "pg1", "state=primary tl=3 lsn=5000", details);
  }

  private FakeTable reporting(String cluster, String server, String report, String details)
      throws Exception {
    List<TxnOp> puts =
        List.of(
            new TxnOp.Put(Bytes.utf8("pg/" + cluster + "/node/" + server), Bytes.utf8(report), 0),
            new TxnOp.Put(
                Bytes.utf8("pg/" + cluster + "/detail/node/" + server), Bytes.utf8(details), 0));
    table.apply(
        table.appliedIndex() + 1,
        StoreCodec.encode(new StoreCommand.Txn(Origin.NONE, List.of(), puts, List.of())));
    return this;
  }

  public Response read(Request request) {
    Outcome.NestedTxn done = (Outcome.NestedTxn) table.read(((Request.Read) request).txn());
    return new Response.NestedTxn(table.appliedIndex(), done.result());
  }

  /** Returns the first cluster. */
  public PostgresCluster cluster() {
    return PostgresKeys.find((request, timeoutMs, reply) -> reply.accept(read(request)))
        .clusters()
        .get(0);
  }
}
