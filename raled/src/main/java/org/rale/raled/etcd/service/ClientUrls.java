package org.rale.raled.etcd.service;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.rale.raft.Member;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.members.NodeReport;
import org.rale.raled.security.SecurityContext;

/**
 * The URLs at which etcd's clients reach the members. Clients switch to these URLs after a member
 * list, so every member must have one. A member that has not reported its {@code http_port} is
 * assumed to use this node's.
 *
 * @param nodeId this node's id
 * @param httpIp this node's {@code http_ip}, if clients reach it there
 * @param httpPort this node's {@code http_port}
 * @param reports the latest report of another member, by node id
 * @param firstReports completes when a missing report is no longer worth waiting for
 */
public record ClientUrls(
    int nodeId,
    Optional<String> httpIp,
    int httpPort,
    IntFunction<Optional<NodeReport>> reports,
    Supplier<CompletableFuture<Void>> firstReports,
    SecurityContext security) {
  /**
   * Returns a URL such as {@code http://10.0.0.1:2379}.
   *
   * @param overTls whether the asking client uses TLS
   */
  String of(Member member, boolean overTls) {
    MemberAddress address =
        member.id() == nodeId
            ? new MemberAddress(httpIp.orElse(member.host()), httpPort)
            : reports
                .apply(member.id())
                .flatMap(report -> report.httpAddress(member.host()))
                .orElse(new MemberAddress(member.host(), httpPort));
    // With allow_plain, each client keeps the scheme that it uses.
    boolean secure = security.tls().isPresent() && (overTls || !security.settings().allowPlain());
    return (secure ? "https://" : "http://") + address;
  }
}
