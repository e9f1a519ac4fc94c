package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.client.config.Passwords;
import org.rale.client.output.BoxTable;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.Secret;
import org.rale.settings.Invisible;

final class UserCommand implements Subcommand {
  private static final Option PASSWORD_FILE =
      Option.text(
          "FILE", "Read the password from this file; - for standard input.", "--password-file");
  private static final Option NO_PASSWORD =
      Option.flag("add: set no password; the user logs in with a certificate.", "--no-password");
  private static final Option ROLE = Option.text("ROLE", "add: the user's first role.", "--role");
  private static final Option KEEP =
      Option.flag("password: keep the old password valid until the next change.", "--keep");
  private static final Option FORCE =
      Option.flag("remove, revoke: even the last administrator (control socket only).", "--force");
  private static final List<String> COLUMNS = List.of("user", "password", "roles");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "USER",
        "add, change, remove or list users",
        List.of(
            "ralectrl [GLOBAL OPTIONS] USER list",
            "       ralectrl [GLOBAL OPTIONS] USER add NAME [--role ROLE] [--no-password]",
            "       ralectrl [GLOBAL OPTIONS] USER password NAME [--keep]",
            "       ralectrl [GLOBAL OPTIONS] USER remove NAME [--force]",
            "       ralectrl [GLOBAL OPTIONS] USER grant NAME ROLE",
            "       ralectrl [GLOBAL OPTIONS] USER revoke NAME ROLE [--force]"),
        List.of(
            "Users log in with a password, or with a certificate issued to their name. Their"
                + " roles determine their rights. The role admin allows everything.",
            "ralectrl prompts for a new password, or reads it from standard input or"
                + " --password-file."),
        new Syntax.Positions("NAME [ROLE]", "The user, and a role."),
        List.of(PASSWORD_FILE, NO_PASSWORD, ROLE, KEEP, FORCE));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    List<String> words = arguments.positions();
    String verb = words.isEmpty() ? "" : words.get(0).toLowerCase(Locale.ROOT);
    boolean force = arguments.has(FORCE);
    switch (verb) {
      case "list" -> {
        expect(words, 0, "nothing");
        context.show(
            new AccessRequest.ListUsers(),
            AccessResponse.Users.class,
            users -> context.output().line(BoxTable.plain(COLUMNS, rows(users))));
      }
      case "add" -> {
        String name = expect(words, 1, "NAME");
        Secret password = arguments.has(NO_PASSWORD) ? null : password(name, arguments, context);
        context.change(new AccessRequest.AddUser(name, password, arguments.text(ROLE)));
      }
      case "password" -> {
        String name = expect(words, 1, "NAME");
        Secret password = password(name, arguments, context);
        context.change(new AccessRequest.SetPassword(name, password, arguments.has(KEEP)));
      }
      case "remove" ->
          context.change(new AccessRequest.RemoveUser(expect(words, 1, "NAME"), force));
      case "grant" ->
          context.change(new AccessRequest.GrantRole(expect(words, 2, "NAME ROLE"), words.get(2)));
      case "revoke" ->
          context.change(
              new AccessRequest.RevokeRole(expect(words, 2, "NAME ROLE"), words.get(2), force));
      default ->
          throw CommandValues.usageError(
              "USER", "expected a subcommand: list, add, password, remove, grant or revoke");
    }
  }

  /** Checks the number of words after the subcommand, and returns the first. */
  private static String expect(List<String> words, int count, String what) throws Failure {
    return CommandValues.afterSubcommand("USER", words, count, count, what);
  }

  private static Secret password(String user, ParsedArguments arguments, CommandContext context)
      throws Failure, IOException {
    @Nullable String file = arguments.text(PASSWORD_FILE);
    String password =
        file == null || file.equals("-")
            ? Passwords.ask(user, context.input())
            : Passwords.in(ValueParser.path("--password-file", file));
    Optional<String> invisible = Invisible.in(password);
    if (invisible.isPresent()) {
      context.output().warning("the password contains " + invisible.get());
    }
    return new Secret(password);
  }

  private static List<List<String>> rows(AccessResponse.Users users) {
    return users.users().stream()
        .map(user ->
            List.of(
                user.name(),
                user.password() ? "yes" : "no",
                user.roles().isEmpty() ? "-" : String.join(", ", user.roles())))
        .toList();
  }
}
