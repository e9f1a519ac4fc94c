/**
 * The status page at {@code /} of {@code http_port}, for a DBA on call.
 *
 * <p>{@link org.rale.raled.page.Page} answers the requests. {@link org.rale.raled.page.Collector}
 * asks this node, the other members and the table, and makes one {@link
 * org.rale.raled.page.Overview} of it. {@link org.rale.raled.page.OverviewHtml} renders that, for
 * the page itself and for the script that keeps it up to date.
 */
@NullMarked
package org.rale.raled.page;

import org.jspecify.annotations.NullMarked;
