package org.rale.dstore;

/**
 * A lease, as clients see it.
 *
 * @param id chosen by the store; see {@link StoreCommand.SkipLeaseIds}
 * @param ttlMs how long it lasts if nobody keeps it alive, in milliseconds
 * @param keys how many keys are attached to it
 */
public record LeaseItem(long id, long ttlMs, int keys) {}
