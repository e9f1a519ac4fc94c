package org.rale.pg.rules.model;

/**
 * What an agent takes over from its predecessor, whose guard and PostgreSQL still run.
 *
 * @param lease the predecessor's lease; 0 if unknown
 * @param deadline the last {@link Action.Deadline}
 * @param shortLease whether the guard is on an {@link Action.ShortLease}
 * @param syncObeyed the predecessor's last {@link Action.RememberSync}
 * @param confinement with which PostgreSQL was started
 */
public record Inheritance(
    long lease, long deadline, boolean shortLease, boolean syncObeyed, Confinement confinement) {}
