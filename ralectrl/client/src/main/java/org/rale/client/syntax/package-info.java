/**
 * The command lines of ralectrl and rale-pg. A command declares its {@link
 * org.rale.client.syntax.Syntax}, from which come parsing ({@link
 * org.rale.client.syntax.ArgumentReader}), help, manual pages and completion.
 */
@NullMarked
package org.rale.client.syntax;

import org.jspecify.annotations.NullMarked;
