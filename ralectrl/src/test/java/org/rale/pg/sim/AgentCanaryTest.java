package org.rale.pg.sim;

import org.rale.canary.CanaryTest;

/** Demands that the judges find the known bugs in this module's src/test/resources/canary. */
final class AgentCanaryTest extends CanaryTest {}
