package org.rale.raled.text;

import java.util.function.Consumer;
import org.rale.protocol.ParsedLine;
import org.rale.protocol.ReplyRenderer;
import org.rale.raled.io.RequestHandler;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;

/** Begins lines that log in, or are about users. Each runs alone on its connection. */
record Submission(RequestHandler requests, int defaultTimeoutMs) {
  void begin(ParsedLine line, ReplyQueue.Entry entry) {
    if (line instanceof ParsedLine.WithLogin withLogin && !requests.needsLogin()) {
      // A wrong password neither refuses nor delays what everybody may do.
      submit(withLogin.login(), defaultTimeoutMs, reply -> {});
      begin(withLogin.line(), entry);
    } else if (line instanceof ParsedLine.WithLogin withLogin) {
      submit(
          withLogin.login(),
          defaultTimeoutMs,
          reply -> {
            if (reply instanceof AccessResponse.Refused) {
              entry.accept(reply);
            } else {
              begin(withLogin.line(), entry);
            }
          });
    } else if (line instanceof ParsedLine.Access access) {
      submit(access.request(), access.timeoutMs().orElse(defaultTimeoutMs), entry::accept);
    } else if (line instanceof ParsedLine.Parsed parsed) {
      requests.submit(parsed.request(), parsed.timeoutMs().orElse(defaultTimeoutMs), entry);
    } else if (line instanceof ParsedLine.Answered answered) {
      entry.complete(() -> ReplyRenderer.render(answered));
    } else {
      throw new IllegalStateException("this line was answered before: " + line.form());
    }
  }

  private void submit(AccessRequest request, int timeoutMs, Consumer<AccessResponse> reply) {
    requests.submit(request, timeoutMs, reply);
  }

  /** What is carried out in the end. */
  static ParsedLine last(ParsedLine line) {
    return line instanceof ParsedLine.WithLogin withLogin ? last(withLogin.line()) : line;
  }
}
