import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Set;
import org.pitest.bytecode.analysis.ClassTree;
import org.pitest.mutationtest.build.InterceptorParameters;
import org.pitest.mutationtest.build.InterceptorType;
import org.pitest.mutationtest.build.MutationInterceptor;
import org.pitest.mutationtest.build.MutationInterceptorFactory;
import org.pitest.mutationtest.engine.Mutater;
import org.pitest.mutationtest.engine.MutationDetails;
import org.pitest.plugin.Feature;

/**
 * A plugin for PIT, which can itself select only whole classes. It keeps the mutants whose lines
 * are listed, each as org/rale/Name.java:LINE, in the file that the property rale.lines names.
 */
public final class ChosenLines implements MutationInterceptorFactory {
  @Override
  public String description() {
    return "Mutates only the listed lines";
  }

  @Override
  public Feature provides() {
    return Feature.named("lines").withDescription(description()).withOnByDefault(false);
  }

  @Override
  public MutationInterceptor createInterceptor(InterceptorParameters parameters) {
    try {
      return new Filter(Set.copyOf(Files.readAllLines(Path.of(System.getProperty("rale.lines")))));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private record Filter(Set<String> lines) implements MutationInterceptor {
    @Override
    public InterceptorType type() {
      return InterceptorType.FILTER;
    }

    @Override
    public void begin(ClassTree type) {}

    @Override
    public Collection<MutationDetails> intercept(Collection<MutationDetails> all, Mutater mutater) {
      return all.stream().filter(mutant -> lines.contains(place(mutant))).toList();
    }

    @Override
    public void end() {}

    private static String place(MutationDetails mutant) {
      String directory = mutant.getClassName().getPackage().asInternalName();
      return directory + "/" + mutant.getFilename() + ":" + mutant.getLineNumber();
    }
  }
}
