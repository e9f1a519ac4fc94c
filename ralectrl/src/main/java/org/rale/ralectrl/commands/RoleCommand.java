package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.rale.bytes.Bytes;
import org.rale.client.output.BoxTable;
import org.rale.client.output.Failure;
import org.rale.client.output.Quoted;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.AccessRight;
import org.rale.request.AccessRight.Kind;

final class RoleCommand implements Subcommand {
  private static final List<String> COLUMNS = List.of("role", "right", "prefix");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "ROLE",
        "add, change, remove or list roles",
        List.of(
            "ralectrl [GLOBAL OPTIONS] ROLE list",
            "       ralectrl [GLOBAL OPTIONS] ROLE add ROLE",
            "       ralectrl [GLOBAL OPTIONS] ROLE remove ROLE",
            "       ralectrl [GLOBAL OPTIONS] ROLE grant ROLE read|write|readwrite [PREFIX]",
            "       ralectrl [GLOBAL OPTIONS] ROLE revoke ROLE read|write|readwrite [PREFIX]"),
        List.of(
            "A role grants rights on all keys with a prefix, or on all keys if PREFIX is"
                + " omitted. The right read includes watching; write does not include read. USER"
                + " grant assigns a role to a user."),
        new Syntax.Positions("ROLE [RIGHT [PREFIX]]", "The role, the right, and the key prefix."),
        List.of());
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    List<String> words = arguments.positions();
    switch (words.isEmpty() ? "" : words.get(0).toLowerCase(Locale.ROOT)) {
      case "list" -> {
        CommandValues.afterSubcommand("ROLE", words, 0, 0, "nothing");
        context.show(
            new AccessRequest.ListRoles(),
            AccessResponse.Roles.class,
            roles -> context.output().line(BoxTable.plain(COLUMNS, rows(roles))));
      }
      case "add" -> context.change(new AccessRequest.AddRole(role(words)));
      case "remove" -> context.change(new AccessRequest.RemoveRole(role(words)));
      case "grant" -> {
        List<AccessRight> rights = rights(words);
        context.change(new AccessRequest.GrantRights(words.get(1), rights));
      }
      case "revoke" -> {
        List<AccessRight> rights = rights(words);
        context.change(new AccessRequest.RevokeRights(words.get(1), rights));
      }
      default ->
          throw CommandValues.usageError(
              "ROLE", "expected a subcommand: list, add, remove, grant or revoke");
    }
  }

  private static String role(List<String> words) throws Failure {
    return CommandValues.afterSubcommand("ROLE", words, 1, 1, "ROLE");
  }

  private static List<AccessRight> rights(List<String> words) throws Failure {
    CommandValues.afterSubcommand("ROLE", words, 2, 3, "ROLE RIGHT [PREFIX]");
    Bytes prefix = KeyArguments.prefix(words.size() > 3 ? words.get(3) : null);
    AccessRight read = new AccessRight(Kind.READ, prefix);
    AccessRight write = new AccessRight(Kind.WRITE, prefix);
    return switch (words.get(2).toLowerCase(Locale.ROOT)) {
      case "read" -> List.of(read);
      case "write" -> List.of(write);
      case "readwrite" -> List.of(read, write);
      default ->
          throw CommandValues.usageError(
              "ROLE",
              "unknown right \"%s\": expected read, write or readwrite".formatted(words.get(2)));
    };
  }

  private static List<List<String>> rows(AccessResponse.Roles roles) {
    List<List<String>> rows = new ArrayList<>();
    for (AccessResponse.Role role : roles.roles()) {
      if (role.rights().isEmpty()) {
        rows.add(List.of(role.name(), "none", "-"));
      }
      for (AccessRight right : role.rights()) {
        rows.add(List.of(role.name(), right.kind().name().toLowerCase(Locale.ROOT), keys(right)));
      }
    }
    return rows;
  }

  private static String keys(AccessRight right) {
    String from = Quoted.of(right.range().from());
    if (right.isOnPrefix()) {
      return right.prefix().isEmpty() ? "all keys" : from;
    }
    if (right.isOnKey()) {
      return "only the key " + from;
    }
    Bytes end = right.range().end();
    return "keys from " + from + (end == null ? " on" : " and below " + Quoted.of(end));
  }
}
