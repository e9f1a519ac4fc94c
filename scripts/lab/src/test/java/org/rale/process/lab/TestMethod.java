package org.rale.process.lab;

import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.Optional;

/** A test of the laboratory. An annotation of the method replaces that of its class. */
@Versions
record TestMethod(Method method) {
  String name() {
    return method.getDeclaringClass().getSimpleName() + "#" + method.getName();
  }

  WithCluster cluster() {
    return find(WithCluster.class).orElse(ClusterSpec.DEFAULTS);
  }

  Versions versions() {
    // This record is annotated only to supply the defaults.
    return find(Versions.class).orElse(TestMethod.class.getAnnotation(Versions.class));
  }

  boolean runsAlone() {
    return find(Alone.class).isPresent();
  }

  private <A extends Annotation> Optional<A> find(Class<A> type) {
    return Optional.ofNullable(method.getAnnotation(type))
        .or(() -> Optional.ofNullable(method.getDeclaringClass().getAnnotation(type)));
  }
}
