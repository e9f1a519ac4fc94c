/** Child processes, systemd and start-up, for both ralectrl and rale-pg. */
@NullMarked
package org.rale.client.os;

import org.jspecify.annotations.NullMarked;
