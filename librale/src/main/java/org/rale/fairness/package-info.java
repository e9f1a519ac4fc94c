/** The rule that keeps a flooding client from delaying others, shared by the node and raled. */
@NullMarked
package org.rale.fairness;

import org.jspecify.annotations.NullMarked;
