/**
 * The decisions about two sites. {@link org.rale.pg.rules.sites.Sites} has those of an agent in
 * every role. {@link org.rale.pg.rules.sites.SiteSwitch}, {@link
 * org.rale.pg.rules.sites.DrillSwitch} and {@link org.rale.pg.rules.sites.SitePairing} have those
 * of the commands.
 */
@NullMarked
package org.rale.pg.rules.sites;

import org.jspecify.annotations.NullMarked;
