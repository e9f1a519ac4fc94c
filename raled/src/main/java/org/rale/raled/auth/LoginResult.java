package org.rale.raled.auth;

import org.rale.request.Response.Failed;

/** The outcome of checking a password. */
public sealed interface LoginResult {
  /** The password is correct. */
  record Accepted(Caller.User caller) implements LoginResult {}

  /** The password is wrong (code FORBIDDEN), or this node can't check it at present. */
  record Refused(Failed failure) implements LoginResult {}
}
