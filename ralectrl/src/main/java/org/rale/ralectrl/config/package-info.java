/**
 * Reads ralectrl.conf and password files, and finds this machine's node through its raled.conf.
 * Start with {@link org.rale.ralectrl.config.ConfigFile}.
 */
@NullMarked
package org.rale.ralectrl.config;

import org.jspecify.annotations.NullMarked;
