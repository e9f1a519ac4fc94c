/**
 * Records promotions, outages and incidents, for {@code rale-pg history}. Begin with {@link
 * org.rale.pg.rules.history.PromotionHistory}.
 */
@NullMarked
package org.rale.pg.rules.history;

import org.jspecify.annotations.NullMarked;
