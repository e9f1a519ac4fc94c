package org.rale.protocol;

import java.util.OptionalInt;
import org.rale.request.AccessRequest;
import org.rale.request.Request;
import org.rale.request.Response;

/** The result of parsing a request line. */
public sealed interface ParsedLine {

  /** Returns the form that the reply must have. */
  Form form();

  /**
   * A request to carry out.
   *
   * @param timeoutMs how long the client will wait, in milliseconds; empty if it did not say
   */
  record Parsed(Request request, Form form, OptionalInt timeoutMs) implements ParsedLine {}

  /**
   * A request about users, roles or logging in.
   *
   * @param timeoutMs as in {@link Parsed}
   */
  record Access(AccessRequest request, Form form, OptionalInt timeoutMs) implements ParsedLine {}

  /**
   * A line that logs in first. If that fails and clients must log in, send the failure in the form
   * of the line, and don't carry the line out.
   */
  record WithLogin(AccessRequest.Login login, ParsedLine line) implements ParsedLine {
    @Override
    public Form form() {
      return line.form();
    }
  }

  /**
   * The client sends nothing more. Send the replies that are due, none to this line, and close the
   * connection.
   */
  record Quit(Form form) implements ParsedLine {}

  /**
   * The later requests of this connection may use what is kept for rale-pg.
   *
   * @param ok the reply
   */
  record Reserve(Answered ok) implements ParsedLine {
    @Override
    public Form form() {
      return ok.form();
    }
  }

  /** An invalid line. Send the failure in this form, and continue with the next line. */
  record Rejected(Response.Failed failure, Form form) implements ParsedLine {}

  /**
   * A request that needs no node, such as HELP. Just send the reply.
   *
   * @param reply a line without its line end
   */
  record Answered(String reply, Form form) implements ParsedLine {}
}
