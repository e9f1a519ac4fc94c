package org.rale.sim;

import java.util.EnumSet;
import java.util.Set;

/**
 * Restricts the plan that a seed generates, so that a failing run is shorter to read.
 *
 * @param noFaults the faults to omit
 * @param noOrders the operator actions to omit
 * @param clients the maximum number of clients
 * @param pipeline the maximum pipeline depth
 * @param keys the maximum number of keys
 * @param faultyMicros the maximum duration of the fault phase
 */
record ShrinkLimits(
    Set<Fault> noFaults,
    Set<OperatorAction> noOrders,
    int clients,
    int pipeline,
    int keys,
    long faultyMicros) {
  static final ShrinkLimits NONE =
      new ShrinkLimits(
          EnumSet.noneOf(Fault.class),
          EnumSet.noneOf(OperatorAction.class),
          Integer.MAX_VALUE,
          Integer.MAX_VALUE,
          Integer.MAX_VALUE,
          Long.MAX_VALUE);

  ShrinkLimits without(Fault fault) {
    Set<Fault> less = EnumSet.copyOf(noFaults);
    less.add(fault);
    return new ShrinkLimits(less, noOrders, clients, pipeline, keys, faultyMicros);
  }

  ShrinkLimits without(OperatorAction order) {
    Set<OperatorAction> less = EnumSet.copyOf(noOrders);
    less.add(order);
    return new ShrinkLimits(noFaults, less, clients, pipeline, keys, faultyMicros);
  }

  ShrinkLimits clients(int most) {
    return new ShrinkLimits(noFaults, noOrders, most, pipeline, keys, faultyMicros);
  }

  ShrinkLimits pipeline(int most) {
    return new ShrinkLimits(noFaults, noOrders, clients, most, keys, faultyMicros);
  }

  ShrinkLimits keys(int most) {
    return new ShrinkLimits(noFaults, noOrders, clients, pipeline, most, faultyMicros);
  }

  ShrinkLimits faultyMicros(long most) {
    return new ShrinkLimits(noFaults, noOrders, clients, pipeline, keys, most);
  }
}
