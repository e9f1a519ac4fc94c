import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Properties;

/** Writes through the URL in a properties file until it is killed, and prints each commit. */
public final class JdbcWriter {
  private static final long WRITE_PAUSE_MS = 20;
  private static final long RECONNECT_PAUSE_MS = 50;

  private JdbcWriter() {}

  public static void main(String[] args) throws IOException, InterruptedException {
    Properties properties = new Properties();
    try (Reader reader = Files.newBufferedReader(Path.of(args[0]))) {
      properties.load(reader);
    }
    String url = properties.getProperty("url");
    while (true) {
      try (Connection connection = DriverManager.getConnection(url, "postgres", "");
          Statement statement = connection.createStatement()) {
        while (true) {
          try (ResultSet rows = statement.executeQuery("select put('jdbc')")) {
            while (rows.next()) {
              System.out.println(rows.getString(1));
            }
          }
          Thread.sleep(WRITE_PAUSE_MS);
        }
      } catch (SQLException e) {
        System.err.println(e.getMessage());
        Thread.sleep(RECONNECT_PAUSE_MS);
      }
    }
  }
}
