/** The client for the other members of the cluster. */
@NullMarked
package org.rale.raled.members;

import org.jspecify.annotations.NullMarked;
