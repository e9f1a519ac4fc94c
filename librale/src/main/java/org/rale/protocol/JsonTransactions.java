package org.rale.protocol;

import static org.rale.protocol.RefusedException.badRequest;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.rale.dstore.Compare;
import org.rale.dstore.Compare.Relation;
import org.rale.dstore.Compare.Target;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.request.Response.Failed;

/**
 * Parses the lists of a TXN.
 *
 * <ul>
 *   <li>A condition is an object with a key, the value to compare with (one member of {@link
 *       #COMPARED}), and the operator {@code op}, which is "=" by default.
 *   <li>A step is a PUT, DELETE or GET, written like a request of its own.
 * </ul>
 */
final class JsonTransactions {
  private static final List<JsonMember> COMPARED =
      List.of(
          JsonMember.REVISION,
          JsonMember.CREATED_REVISION,
          JsonMember.VERSION,
          JsonMember.VALUE,
          JsonMember.VALUE_BASE64,
          JsonMember.EXISTS);

  private static final List<JsonMember> CONDITION_MEMBERS =
      Stream.concat(
              Stream.of(JsonMember.KEY, JsonMember.KEY_BASE64, JsonMember.OP), COMPARED.stream())
          .toList();

  private static final List<JsonMember> STEP_MEMBERS =
      List.of(JsonMember.COMMAND, JsonMember.KEY, JsonMember.KEY_BASE64);

  private static final List<JsonMember> PUT_MEMBERS =
      List.of(
          JsonMember.COMMAND,
          JsonMember.KEY,
          JsonMember.KEY_BASE64,
          JsonMember.VALUE,
          JsonMember.VALUE_BASE64,
          JsonMember.LEASE);

  /** Parses an element of a list. */
  private interface Reader<T> {
    T read(JsonFields element) throws RefusedException;
  }

  private final Arguments arguments;

  JsonTransactions(Arguments arguments) {
    this.arguments = arguments;
  }

  StoreCommand.Txn parse(Origin origin, JsonFields fields) throws RefusedException {
    StoreCommand.Txn txn =
        new StoreCommand.Txn(
            origin,
            each(JsonMember.COMPARE, fields, this::condition),
            each(JsonMember.THEN, fields, this::step),
            each(JsonMember.ELSE, fields, this::step));
    String fault = txn.fault();
    if (fault != null) {
      throw badRequest("the transaction has " + fault, "send several transactions");
    }
    if (txn.then().isEmpty() && txn.otherwise().isEmpty()) {
      throw badRequest("the transaction has no steps", "specify 'then', 'else' or both");
    }
    return txn;
  }

  private static <T> List<T> each(JsonMember member, JsonFields fields, Reader<T> reader)
      throws RefusedException {
    List<T> all = new ArrayList<>();
    for (JsonFields element : fields.elements(member)) {
      try {
        all.add(reader.read(element));
      } catch (RefusedException e) {
        Failed failed = e.failure();
        throw new RefusedException(
            new Failed(
                failed.code(),
                "'"
                    + member.jsonName()
                    + "', element "
                    + (all.size() + 1)
                    + ": "
                    + failed.message(),
                failed.detail(),
                failed.hint(),
                0));
      }
    }
    return all;
  }

  private Compare condition(JsonFields element) throws RefusedException {
    element.allowOnly("a condition", CONDITION_MEMBERS);
    List<JsonMember> compared = COMPARED.stream().filter(element::has).toList();
    if (compared.size() != 1) {
      throw badRequest(
          compared.isEmpty()
              ? "the condition compares nothing"
              : "the condition compares more than one field",
          "specify one of revision, created_revision, version, value, value_base64, exists");
    }
    JsonMember what = compared.getFirst();
    Relation relation = relation(element);
    Target target =
        what == JsonMember.VALUE_BASE64
            ? Target.VALUE
            : Target.valueOf(what.name().toUpperCase(Locale.ROOT));
    if (!target.isOrdered() && relation != Relation.EQUAL && relation != Relation.NOT_EQUAL) {
      throw badRequest("'" + what.jsonName() + "' cannot be compared with < or >", "use = or !=");
    }
    if (target == Target.VALUE) {
      return Compare.value(
          JsonRequests.key(element), relation, JsonRequests.value(arguments, element));
    }
    long number =
        target == Target.EXISTS
            ? element.flag(JsonMember.EXISTS) ? 1 : 0
            : element.requiredNumber(what);
    return Compare.number(JsonRequests.key(element), target, relation, number);
  }

  private static Relation relation(JsonFields element) throws RefusedException {
    if (!element.has(JsonMember.OP)) {
      return Relation.EQUAL;
    }
    String sign = element.requiredText(JsonMember.OP);
    for (Relation relation : Relation.values()) {
      if (relation.sign().equals(sign)) {
        return relation;
      }
    }
    throw badRequest(
        "unknown operator '" + Arguments.shown(sign) + "' in 'op'", "expected =, !=, < or >");
  }

  private TxnOp step(JsonFields element) throws RefusedException {
    element.throwFault();
    String word = element.requiredText(JsonMember.COMMAND);
    Verb verb = Verb.find(word);
    if (verb == Verb.PUT) {
      element.allowOnly("PUT in a transaction", PUT_MEMBERS);
      return new TxnOp.Put(
          JsonRequests.key(element),
          JsonRequests.value(arguments, element),
          JsonRequests.lease(element));
    }
    if (verb == Verb.DELETE) {
      element.allowOnly("DELETE in a transaction", STEP_MEMBERS);
      return new TxnOp.Delete(JsonRequests.key(element));
    }
    if (verb == Verb.GET) {
      element.allowOnly("GET in a transaction", STEP_MEMBERS);
      return new TxnOp.Get(JsonRequests.key(element));
    }
    throw badRequest(
        "'" + Arguments.shown(word) + "' is not allowed in a transaction",
        "expected PUT, DELETE or GET");
  }
}
