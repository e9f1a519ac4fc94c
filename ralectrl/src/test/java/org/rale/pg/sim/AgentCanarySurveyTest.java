package org.rale.pg.sim;

import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.rale.canary.CanarySurveyTest;

/** Counts the seeds that find each of the agent's canaries. */
@EnabledIfSystemProperty(named = "rale.canary.seeds", matches = "\\d+")
final class AgentCanarySurveyTest extends CanarySurveyTest {}
